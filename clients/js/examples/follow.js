/**
 * Makes a robot follow another one, whichever brokers read them. It continues at
 * another broker when its own is lost.
 *
 *     node follow.js r0 r1 ws://127.0.0.1:8800/ws ws://127.0.0.1:8900/ws
 */
import { Client } from "../callboard.js";

const distance = 1; // m, to stay behind the leader
const pose = { x: "position.x", y: "position.y", yaw: "position.yaw" };
const [leader, follower, ...brokers] = process.argv.slice(2);
using client = await Client.dial({ brokers, exitOnInterrupt: true });
client.on("attached", ({ broker }) => console.log(`attached to ${broker}`));

let printedAt = 0;
// A watch of the follower would end when a lost connection interrupts its velocity.
for await (const match of client.watch("position.time >= 0", { robot: leader, select: pose, min_interval: 0.1, keep: "latest" })) {
  const there = match.values();
  const here = await client.read(follower, pose);
  const [dx, dy] = [there.x - here.x, there.y - here.y];
  const ahead = Math.hypot(dx, dy);
  const angle = Math.atan2(dy, dx) - here.yaw;
  const turn = Math.atan2(Math.sin(angle), Math.cos(angle));
  const speed = Math.max(0, Math.min(0.6, ahead - distance)) * Math.cos(Math.min(Math.abs(turn), Math.PI / 2));
  try {
    await client.velocity(follower, { forward: speed, turn: Math.max(-1, Math.min(1, 2 * turn)) });
  } catch (error) {
    if (client.status.name === "closed") throw error;
    console.error(error.message); // the next one may get through
  }
  if (Date.now() - printedAt > 1000) {
    printedAt = Date.now();
    console.log(`${leader} is ${ahead.toFixed(1)} m ahead`);
  }
}
