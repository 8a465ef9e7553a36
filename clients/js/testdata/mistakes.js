// Mistakes are reported, and nothing hangs. Run by mistakes_test.go.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Client } from "../callboard.js";

const [broker, untrusted, down] = process.argv.slice(2);

for (const cbor of [false, true]) {
  test(`an unsendable answer fails only its task, cbor ${cbor}`, async (t) => {
    const logged = t.mock.method(console, "error", () => {});
    const client = await Client.dial({ brokers: [broker], cbor });
    t.after(() => client.close());
    const handlers = [
      () => { throw new Error("no dock"); },
      () => { throw new Error(); },
      () => { throw Object.create(null); },
      () => 1n,
      () => Math.abs,
      () => "x".repeat(1 << 20),
    ];
    if (cbor) handlers.push(() => Array(150_000).fill(0.5), () => JSON.parse("[".repeat(70) + "]".repeat(70)));
    const queue = `docks-${cbor}`;
    client.serve(queue, (task) => task.body === null ? [Infinity, 1] : handlers[task.body]());
    for (const i of handlers.keys()) {
      await assert.rejects(client.request(queue, i), { code: "failed" });
      assert.equal(logged.mock.calls.filter((call) => call.arguments.includes(queue)).length, i + 1);
    }
    assert.deepEqual(await client.request(queue), [null, 1]);
  });
}

test("a rejected certificate differs from a broker that is down", { timeout: 60_000 }, async (t) => {
  await assert.rejects(Client.dial({ brokers: [down] }), { code: "unavailable" });
  await assert.rejects(Client.dial({ brokers: [down, untrusted] }), { code: "bad_certificate", message: /self.signed/ });
  const logged = new Promise((resolve) => { t.mock.method(console, "error", resolve); });
  const client = new Client({ brokers: [untrusted] });
  t.after(() => client.close());
  client.connect();
  assert.match(await logged, /certificate was rejected/);
});

test("a hold's result has locked_out", async (t) => {
  const client = await Client.dial({ brokers: [broker] });
  t.after(() => client.close());
  assert.equal((await client.hold("*")).locked_out, false);
  assert.equal((await client.hold("*", { reason: "wheel off" })).locked_out, true);
});
