/**
 * Steers every robot around obstacles, in a lockstep simulation or live:
 *
 *     callboard run warehouse --duration 60 --controller 'node avoid.js'
 *     CALLBOARD_URL=ws://127.0.0.1:8800/ws node avoid.js
 */
import { Client } from "../callboard.js";

const client = await Client.dial();
let interrupted = false;
process.once("SIGINT", () => { interrupted = true; });
// Without select, each notification has the whole scan, which takes longer to decode.
await client.subscribe({ id: "scan", condition: "laser.count > 0", select: { front: "laser.front", left: "laser.left", right: "laser.right" } });
const turns = new Map(); // a robot keeps its direction of turn until the path is clear
for await (const step of client.steps()) {
  if (interrupted) break; // leaving the loop stops the robots
  for (const { robot, subscriptions } of step.notifications) {
    const scan = /** @type {Record<string, number>} */ (subscriptions[0].values);
    if (scan.front > 0.8) {
      turns.delete(robot);
      step.velocity(robot, 0.5, 0, 0);
    } else {
      if (!turns.has(robot)) turns.set(robot, scan.left > scan.right ? 1 : -1);
      step.velocity(robot, 0, 0, turns.get(robot));
    }
  }
}
client.close();
