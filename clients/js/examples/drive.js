/**
 * Serves orders to drive a robot ahead, and reports their progress:
 *
 *     node drive.js ws://127.0.0.1:8800/ws r0
 *     callboard request r0/drive '{"metres": 1.5}' --progress
 */
import { Client } from "../callboard.js";

const place = { x: "position.x", y: "position.y" };
const [broker, robot] = process.argv.slice(2);
const client = await Client.dial({ brokers: [broker], exitOnInterrupt: true });

client.serve(`${robot}/drive`, async (task) => {
  const start = await client.read(robot, place);
  let driven = 0;
  try {
    await client.velocity(robot, { forward: 0.4 });
    for await (const match of client.watch("position.time >= 0", { robot, select: place, keep: "latest", signal: task.signal })) {
      const { x, y } = match.values();
      driven = Math.hypot(x - start.x, y - start.y);
      task.progress({ driven });
      if (driven >= task.body.metres) break;
    }
  } finally { // also if the order is cancelled
    await client.stop(robot);
  }
  return { driven };
});
console.log(`serves ${robot}/drive`);
