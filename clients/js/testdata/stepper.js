// A controller with a tiny queue, which leaves its loop after every step and stalls in the first.
import { Client } from "../callboard.js";

const client = await Client.dial({ queueCount: 2 });
for (let done = false; !done;) {
  for await (const step of client.steps()) {
    console.log(step.number, step.time, step.notifications.length);
    for (const [robot, rules] of step.limitedBy) console.log(robot, "is limited by", rules[0]);
    step.velocity("r0", step.number, 0, -1);
    step.command({ robot: "r1", name: "stop", interface: "position2d", index: 0 });
    if (step.number === 1) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1000 * Number(process.argv[2]));
    done = step.done;
    break;
  }
}
client.close();
