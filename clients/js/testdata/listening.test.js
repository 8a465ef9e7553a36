/** The ways to listen that only JavaScript has. Run by js_test.go. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Client } from "../callboard.js";

const settle = () => new Promise(setImmediate);

/** Returns a client, and a broker that the test plays. */
async function attach(t, config = {}) {
  let socket = null;
  const sent = [];
  class Socket {
    readyState = 1;
    protocol = "callboard.v1";
    constructor() { socket = this; }
    send(text) { sent.push(JSON.parse(text)); }
    close() { this.readyState = 3; }
  }
  const client = new Client({ brokers: ["b"], client: "me", WebSocket: Socket, ackCount: 1, ...config });
  t.after(() => client.close());
  client.connect();
  while (!socket) await settle();
  socket.onopen();
  await settle();
  let seq = 0;
  const broker = {
    say: (message) => socket.onmessage({ data: JSON.stringify(message) }),
    acked: () => sent.findLast((m) => m.op === "ack")?.num ?? 0,
    notify(count, ids = ["near"]) {
      for (let n = 0; n < count; n++) {
        seq++;
        broker.say({ op: "notify", source: "s1", seq, robot: "r0", subscriptions: ids.map((id) => ({ id })) });
      }
    },
    subscribe(spec, handlers) {
      const result = client.subscribe({ condition: "true", ...spec }, handlers);
      broker.say({ op: "subscribed", id: spec.id, sources: ["s1"], robots: 1 });
      return result;
    },
  };
  broker.say({ op: "welcome", broker: "b1", session: "one", attachment: 1, heartbeat: 3600, window: 8, brokers: [] });
  return { client, broker };
}

async function take(client, count) {
  const seqs = [];
  for await (const event of client.events()) {
    if (event.type === "notification") seqs.push(event.seq);
    if (seqs.length === count) break;
  }
  return seqs;
}

test("another event's handler and a pause between loops lose nothing", { timeout: 30_000 }, async (t) => {
  const { client, broker } = await attach(t);
  client.on("detached", () => {});
  await broker.subscribe({ id: "near" });
  broker.notify(6);
  await settle();
  assert.deepEqual(await take(client, 2), [1, 2]);
  await settle();
  assert.deepEqual(await take(client, 4), [3, 4, 5, 6]);
});

test("handlers of other events overtake a full queue", async (t) => {
  const { client, broker } = await attach(t, { queueCount: 2 });
  const seen = [];
  for (const type of ["attached", "robot", "gap", "detached"]) client.on(type, () => seen.push(type));
  broker.notify(16);
  broker.say({ op: "robot", robot: "r0", source: "s1", state: "away", since: 1 });
  broker.say({ op: "gap", source: "s1", from: 17, to: 18, why: "overflow" });
  assert.deepEqual(seen, ["attached", "robot", "gap"]);
  assert.equal(broker.acked(), 16);
  assert.equal(client.state().num.s1, 0);
});

test("one subscription's handler does not consume another's matches", { timeout: 30_000 }, async (t) => {
  const { client, broker } = await attach(t);
  const seen = [];
  await broker.subscribe({ id: "near" });
  await broker.subscribe({ id: "far" }, { notify: (n) => seen.push(n.seq) });
  for (const ids of [["far"], ["near"], ["far", "near"], ["far"]]) broker.notify(1, ids);
  assert.equal(client.state().num.s1, 1);
  assert.deepEqual(await take(client, 2), [2, 3]);
  client.events().next();
  await settle();
  assert.deepEqual(seen, [1, 3, 4]);
  assert.equal(client.state().num.s1, 4);
});

for (const [keep, acked] of [["all", 9], ["latest", 10]]) {
  test(`a handler that throws holds back the state, but not the broker: ${keep}`, async (t) => {
    const logged = t.mock.method(console, "error", () => {});
    const { client, broker } = await attach(t);
    const notify = t.mock.fn((n) => assert.notEqual(n.seq, 2));
    await broker.subscribe({ id: "near", keep }, { notify });
    broker.notify(10);
    assert.equal(notify.mock.callCount(), 10);
    assert.equal(logged.mock.callCount(), 1);
    assert.equal(client.state().num.s1, 1);
    assert.equal(broker.acked(), acked);
  });
}

for (const trigger of ["every", "rising"]) {
  test(`a live steps loop resumes after an overflow, unless it missed transitions: ${trigger}`, async (t) => {
    const { client, broker } = await attach(t, { queueCount: 2 });
    await broker.subscribe({ id: "near", trigger });
    const first = client.steps();
    first.next();
    broker.say({ op: "error", code: "bad_message", message: 'unknown op "step"' });
    await first.return();
    broker.notify(5);
    const second = client.steps();
    if (trigger === "rising") return assert.rejects(second.next(), { code: "lost" });
    const { value: step } = await second.next();
    assert.deepEqual(step.notifications, []);
    assert.equal(step.skipped, 5);
    return second.return();
  });
}

test("closing inside a loop counts its last notification, and no later one", async (t) => {
  const { client, broker } = await attach(t);
  broker.notify(3);
  for await (const event of client.events()) if (event.seq === 2) client.close();
  assert.equal(client.state().num.s1, 2);
  await settle();
  assert.equal(client.state().num.s1, 2);
});
