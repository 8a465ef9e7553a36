// A controller that prints its steps, and does what its notifications' values say.
import { once } from "node:events";
import { Client } from "../callboard.js";

const client = await Client.dial();
await client.subscribe({ id: "near", condition: "true" });
await client.subscribe({ id: "edge", condition: "true", trigger: "rising" });

async function obey() {
  for await (const step of client.steps()) {
    console.log(["step", ...step.notifications.map((n) => n.seq), "skipped", step.skipped].join(" "));
    if (step.done) console.log("done");
    for (const [robot, rules] of step.limitedBy) console.log("limited", robot, rules[0]);
    for (const [robot, why] of step.interrupted) console.log("interrupted", robot, why);
    for (const { robot, subscriptions } of step.notifications) {
      const { do: name, args } = subscriptions[0].values ?? {};
      if (name === "leave") return "<nil>";
      if (name === "hang") await once(process.stdin, "data");
      else if (name === "time") console.log("time", step.time);
      else if (name) step.command({ robot, name, args });
    }
  }
  return "<nil>";
}

console.log("left", await obey().catch((error) => error.message));
client.close();
process.stdin.destroy();
