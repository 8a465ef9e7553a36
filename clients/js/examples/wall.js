/**
 * Drives r0 to a wall, turns, prints where it is, and then reports each robot that comes near an obstacle:
 *
 *     CALLBOARD_URL=ws://127.0.0.1:8800/ws node wall.js
 *     callboard run cave --controller 'node wall.js'
 */
import { Client } from "../callboard.js";

using client = await Client.dial({ exitOnInterrupt: true });
await client.velocity("r0", { forward: 0.3 });
await client.waitUntil("laser.front < 0.5", { robot: "r0", timeout: 30 });
await client.velocity("r0", { turn: 0.5 });
await client.sleep(2, { robot: "r0" });
await client.stop("r0");
console.log(await client.read("r0", "position.x"));
for await (const match of client.watch("sonar.min < 0.4", { trigger: "rising", select: { near: "sonar.min" } })) {
  console.log(match.robot, match.values().near);
}
