/** Wrong options are errors before anything is sent. Run by js_test.go. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Client } from "../callboard.js";

/** Returns a client of a broker that accepts everything, and the messages after its hello. */
async function dial(t) {
  const sent = [];
  class Socket {
    readyState = 1;
    protocol = "callboard.v1";
    bufferedAmount = 0;
    constructor() { setImmediate(() => this.onopen()); }
    close() { this.readyState = 3; }
    send(text) {
      const m = JSON.parse(text);
      if (m.op !== "hello") sent.push(m);
      const answer = {
        hello: { op: "welcome", protocol: 2, broker: "b1", session: "s", attachment: 1, heartbeat: 3600 },
        subscribe: { op: "subscribed" }, update: { op: "subscribed" }, step: { op: "stepped", step: 1, time: 0.1 },
      }[m.op] ?? { op: "reply", ok: true, key: m.key };
      if (m.op !== "ack") setImmediate(() => this.onmessage?.({ data: JSON.stringify({ id: m.id, ...answer }) }));
    }
  }
  const client = await Client.dial({ brokers: ["b"], WebSocket: Socket });
  t.after(() => client.close());
  return { client, sent };
}

const velocity = { robot: "r0", name: "velocity", args: [0.5] };
const spec = { condition: "true" };
const reading = { robot: "oven", reading: { heat: 1 } };

test("calls refuse wrong options", async (t) => {
  const { client: c, sent } = await dial(t);
  const s = await c.subscribe({ ...spec, id: "a" });
  sent.length = 0;
  for (const [call, message] of [
    [() => c.command({ ...velocity, duration: 1 }), /unknown option "duration"; expected one of robot, .*fourth argument/],
    [() => c.command({ ...velocity, tll: 1 }), /"tll"; did you mean "ttl"\?/],
    [() => c.velocity("r0", 0.3), /got 0.3; expected a plain object/],
    [() => c.velocity("r0", { foward: 0.3 }), /did you mean "forward"/],
    [() => c.stop("r0", { ttl: 1 }), /unknown option "ttl"/],
    [() => c.read("r0", ["position.x"]), /expression is an array/],
    [() => c.read("r0", { x: 1 }), /expression.x is 1/],
    [() => c.waitUntil({ condition: "true" }), /condition is an object/],
    [() => c.waitUntil("true", { allowBlind: true }), /did you mean "allow_blind"/],
    [() => c.sleep(NaN), /seconds is NaN/],
    [() => c.command({ ...velocity, op: "list" }), /unknown option "op"/],
    [() => c.command({ ...velocity, constructor: 1 }), /unknown option "constructor"/],
    [() => c.command({ name: "stop" }), /robot is undefined/],
    [() => c.command(velocity, { ttl: 1 }), /command options: unknown option "ttl"/],
    [() => c.command(velocity, 1), /got 1; expected a plain object/],
    [() => c.command(velocity, {}, 1), /too many arguments/],
    [() => c.command(velocity, { signal: new AbortController() }), /expected an AbortSignal/],
    ...[NaN, null, Infinity, "1", -1].map((ttl) => [() => c.command({ ...velocity, ttl }), /ttl is .*; expected a number of seconds/]),
    ...[NaN, null, undefined, Infinity, 1n].map((v) => [() => c.command({ ...velocity, args: [0.5, 0, 0, v] }), /args\[3\] is .*; expected a finite number/]),
    [() => c.command({ ...velocity, args: new Array(1) }), /args\[0\] is undefined/],
    [() => c.hold("r0", { reson: "x" }), /did you mean "reason"\?/],
    [() => c.hold("r0", { reason: 1 }), /reason is 1; expected a string/],
    [() => c.hold("r0", {}, 1), /too many arguments/],
    [() => c.release("r0", { reason: "x" }), /unknown option "reason"/],
    [() => c.subscribe({ ...spec, minInterval: 1 }), /"minInterval"; did you mean "min_interval"\?/],
    [() => c.subscribe({ ...spec, trigger: "risng" }), /trigger is "risng"; did you mean "rising"\?/],
    [() => c.subscribe({ ...spec, for: NaN }), /for is NaN/],
    [() => c.subscribe({ ...spec, select: new Map([["x", "time"]]) }), /select is an object; expected a plain object/],
    [() => c.subscribe({ ...spec, select: { x: undefined } }), /select.x is undefined/],
    [() => c.subscribe(spec, { notfy() {} }), /did you mean "notify"\?/],
    [() => c.subscribe(spec, () => {}), /got a function/],
    [() => s.update({ robot: ["r0"] }), /did you mean "robots"\?/],
    [() => s.update({ id: "b" }), /an id cannot change/],
    [() => c.publish({ ...reading, tiem: 1 }), /did you mean "time"\?/],
    [() => c.publish({ ...reading, time: NaN }), /time is NaN/],
    [() => c.publish(reading, { confirmed: false }), /did you mean "confirm"\?/],
    [() => c.startPublish(reading, { confirm: false }), /unknown option "confirm"/],
    [() => c.request("docks", 1, { progres() {} }), /did you mean "progress"\?/],
    [() => c.list("robots", { singal: null }), /did you mean "signal"\?/],
  ]) await assert.rejects(call, { name: "CallboardError", code: "bad_message", message }, String(call));
  for (const [call, message] of [
    [() => new Client({ brokers: ["b"], tokn: "x" }), /did you mean "token"\?/],
    [() => new Client({ brokers: ["b"], connectTimeout: NaN }), /connectTimeout is NaN/],
    [() => new Client({ brokers: ["b"], backoff: [1] }), /backoff has length 1/],
    [() => new Client("ws://b/ws"), /expected a plain object/],
    [() => c.serve("docks", () => {}, { at_once: 2 }), /did you mean "atOnce"\?/],
    [() => c.on("notifcation", () => {}), /did you mean "notification"\?/],
    [() => c.steps({ count: 1 }), /too many arguments/],
  ]) assert.throws(call, { name: "TypeError", message }, String(call));
  await assert.rejects(c.command(velocity, { signal: AbortSignal.abort() }), { name: "AbortError" });
  await assert.rejects(c.hold("r0", { signal: AbortSignal.abort() }), { name: "AbortError" });
  assert.deepEqual(sent, []);
});

test("a step refuses wrong commands", async (t) => {
  const { client, sent } = await dial(t);
  const steps = client.steps();
  const { value: step } = await steps.next();
  assert.throws(() => step.command({ ...velocity, ttl: 1 }), /unknown option "ttl"/);
  assert.throws(() => step.velocity("r0", 0.5, 0, 0, 1), /too many arguments/);
  assert.throws(() => step.velocity("r0", 0.5), /sideways is undefined/);
  assert.throws(() => step.velocity("r0", 0.5, 0, NaN), /turn is NaN/);
  step.command(velocity);
  await steps.next();
  assert.deepEqual(sent.at(-1).commands, [velocity]);
});

test("valid options pass", async (t) => {
  const { client, sent } = await dial(t);
  const handlers = new (class { count = 0; notify() {} })();
  const s = await client.subscribe({ ...spec, id: undefined, for: 1, messages: true }, handlers);
  await s.update({ ...s.spec, min_interval: 2, for: undefined });
  assert.deepEqual(s.spec, { id: "s1", condition: "true", for: 1, min_interval: 2, messages: true });
  await client.command({ ...velocity, ttl: undefined }, { signal: undefined });
  assert.deepEqual(sent.at(-1), { op: "command", id: "~1", ...velocity });
});
