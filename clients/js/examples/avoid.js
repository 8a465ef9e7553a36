/**
 * Steers every robot around obstacles, in a lockstep simulation or live:
 *
 *     callboard run warehouse --duration 60 --controller 'node avoid.js'
 *     CALLBOARD_URL=ws://127.0.0.1:8800/ws node avoid.js
 */
import { Client } from "../callboard.js";

using client = await Client.dial({ exitOnInterrupt: true });
// Without select, each notification has the whole scan, which takes longer to decode.
await client.subscribe({ id: "scan", condition: "laser.count > 0", select: { front: "laser.front", left: "laser.left", right: "laser.right" } });
const turns = new Map(); // a robot keeps its direction of turn until the path is clear
for await (const step of client.steps()) {
  for (const n of step.notifications) {
    const { robot } = n;
    const scan = n.values();
    if (scan.front > 0.8) {
      turns.delete(robot);
      step.velocity(robot, 0.5, 0, 0);
    } else {
      if (!turns.has(robot)) turns.set(robot, scan.left > scan.right ? 1 : -1);
      step.velocity(robot, 0, 0, turns.get(robot));
    }
  }
}
