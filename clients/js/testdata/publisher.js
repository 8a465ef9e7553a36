// A controller that drives r0, and publishes values of r0 and of a door.
import { Client } from "../callboard.js";

const client = await Client.dial();
await client.subscribe({ id: "own", condition: "custom.step > 0" });
let heard = 0;
for await (const step of client.steps()) {
  heard += step.notifications.length;
  await client.publish({ robot: "r0", reading: { heard, slow: step.number >= 10, step: step.number } });
  await client.publish({ robot: "door", reading: { open: step.number >= 15 } }, { confirm: false });
  step.velocity("r0", 0.5, 0, 0);
}
client.close();
