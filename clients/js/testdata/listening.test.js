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
    close(status, reason) {
      this.readyState = 3;
      this.reason = reason;
    }
  }
  const client = new Client({ brokers: ["b"], client: "me", WebSocket: Socket, ackCount: 1, ...config });
  t.after(() => client.close());
  client.connect();
  while (!socket) await settle();
  socket.onopen();
  await settle();
  let seq = config.resume?.num.s1 ?? 0;
  const broker = {
    say: (message) => socket.onmessage({ data: JSON.stringify(message) }),
    sent,
    closeReason: () => socket.reason,
    acked: () => sent.findLast((m) => m.op === "ack")?.num ?? 0,
    notify(count, ids = ["near"]) {
      for (let n = 0; n < count; n++) {
        seq++;
        broker.say({ op: "notify", source: "s1", seq, robot: "r0", subscriptions: ids.map((id) => ({ id })) });
      }
    },
    /** Answers the first step of a loop as a broker with live robots does. */
    async beLive() {
      broker.say({ op: "error", code: "bad_message", message: 'unknown op "step"' });
      await settle();
      broker.say({ op: "reply", id: sent.findLast((m) => m.what === "replay").id, ok: true, result: { state: "live" } });
    },
    subscribe(spec, handlers) {
      const result = client.subscribe({ condition: "true", ...spec }, handlers);
      broker.say({ op: "subscribed", id: spec.id, sources: ["s1"], robots: 1 });
      return result;
    },
  };
  broker.say({ op: "welcome", protocol: 2, broker: "b1", session: "one", attachment: 1, heartbeat: 3600, window: 8, brokers: [] });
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

for (const [keep, acked] of [["all", 1], ["latest", 2]]) {
  test(`a handler that throws holds back the state while the broker can resend: ${keep}`, async (t) => {
    const logged = t.mock.method(console, "error", () => {});
    const { client, broker } = await attach(t);
    const notify = t.mock.fn((n) => assert.notEqual(n.seq, 2));
    await broker.subscribe({ id: "near", keep }, { notify });
    broker.notify(2);
    assert.equal(client.state().num.s1, 1);
    assert.equal(broker.acked(), acked);
    broker.notify(6);
    assert.equal(client.state().num.s1, keep === "all" ? 1 : 8);
    broker.notify(2);
    assert.equal(notify.mock.callCount(), 10);
    assert.equal(logged.mock.callCount(), 1);
    assert.equal(client.state().num.s1, 10);
    assert.equal(broker.acked(), 10);
  });
}

for (const trigger of ["every", "rising"]) {
  test(`a live steps loop resumes after an overflow, unless it missed transitions: ${trigger}`, async (t) => {
    const { client, broker } = await attach(t, { queueCount: 2 });
    await broker.subscribe({ id: "near", trigger });
    const first = client.steps();
    first.next();
    await broker.beLive();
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

test("notifications of ended subscriptions do not hold back a program with handlers", async (t) => {
  const { client, broker } = await attach(t);
  await broker.subscribe({ id: "near" }, { notify() {} });
  broker.notify(1, ["removed"]);
  assert.equal(client.state().num.s1, 1);
  const far = await broker.subscribe({ id: "far" });
  broker.notify(2, ["far"]);
  broker.notify(1);
  assert.equal(client.state().num.s1, 1);
  far.unsubscribe();
  broker.say({ op: "reply", id: "far", ok: true });
  await settle();
  assert.equal(client.state().num.s1, 4);
});

const resume = { client: "me", session: "one", attachment: 1, num: { s1: 2 } };

test("a resumed backlog stays at the broker until the first loop has left", async (t) => {
  const { client, broker } = await attach(t, { resume, queueCount: 2 });
  const onRobot = t.mock.fn();
  client.on("robot", onRobot);
  broker.notify(8);
  broker.say({ op: "robot", robot: "r0", source: "s1", state: "away", since: 1 });
  assert.equal(onRobot.mock.callCount(), 1);
  assert.equal(broker.acked(), 0);
  assert.deepEqual(await take(client, 1), [3]);
  await settle();
  assert.equal(broker.acked(), 10);
  assert.deepEqual(await take(client, 7), [4, 5, 6, 7, 8, 9, 10]);
});

test("a resumed backlog does not stall another subscription's handler", async (t) => {
  const { client, broker } = await attach(t, { resume });
  await broker.subscribe({ id: "near" });
  broker.notify(8);
  assert.equal(broker.acked(), 0);
  await broker.subscribe({ id: "far" }, { notify() {} });
  assert.equal(broker.acked(), 10);
  assert.equal(client.state().num.s1, 2);
});

test("a later loop gets no state whose successor was consumed", async (t) => {
  const { client, broker } = await attach(t);
  broker.say({ op: "robot", robot: "r0", source: "s1", state: "away", since: 1 });
  await broker.subscribe({ id: "near" }, { notify() {} });
  const far = await broker.subscribe({ id: "far" });
  broker.say({ op: "blind", ids: ["near"], causes: [{ cause: "away" }] });
  far.unsubscribe();
  broker.say({ op: "reply", id: "far", ok: true });
  broker.say({ op: "robot", robot: "r0", source: "s1", state: "up", since: 2 });
  broker.say({ op: "blind", ids: ["near"], causes: [] });
  assert.deepEqual(client.state().away, []);
  const detached = new Promise((resolve) => { client.on("detached", resolve); });
  broker.say({ op: "error", code: "conflict", message: "an older connection", attachment: 1 });
  await detached;
  assert.equal(await Promise.race([client.events().next(), settle().then(() => "none")]), "none");
});

test("a second live steps loop skips old readings, but no transitions", async (t) => {
  const { client, broker } = await attach(t);
  await broker.subscribe({ id: "near" });
  await broker.subscribe({ id: "edge", trigger: "rising" });
  const first = client.steps();
  const started = first.next();
  await broker.beLive();
  await started;
  broker.notify(1); // during the loop's body
  await settle();
  await first.return();
  broker.notify(2);
  broker.notify(1, ["edge"]);
  const second = client.steps();
  const { value: step } = await second.next();
  assert.deepEqual(step.notifications.map((n) => n.seq), [4]);
  assert.equal(step.skipped, 3);
  broker.notify(1);
  assert.equal((await second.next()).value.notifications[0].seq, 5);
  await second.return();
});

test("an event does not look at every subscription", async (t) => {
  const { broker } = await attach(t);
  let looks = 0;
  const handlers = {
    get notify() {
      looks++;
      return () => {};
    },
  };
  for (let n = 0; n < 100; n++) await broker.subscribe({ id: `s${n}` }, handlers);
  await broker.subscribe({ id: "unread" });
  await settle();
  looks = 0;
  broker.notify(1, ["unread"]);
  broker.notify(1, ["s0"]);
  await settle();
  assert.ok(looks > 0 && looks < 10, `${looks} looks at the handlers`);
});

test("a message renews the lease if the timer is late", async (t) => {
  const { client, broker } = await attach(t);
  let time = performance.now();
  t.mock.method(performance, "now", () => time);
  client.command({ robot: "r0", name: "velocity", args: [0.5] }).catch(() => {});
  const renewalsAfter = (ms) => {
    time += ms;
    broker.say({ op: "heartbeat" });
    return broker.sent.filter((m) => m.op === "renew").length;
  };
  assert.deepEqual([400, 200, 400, 200].map(renewalsAfter), [0, 1, 1, 2]);
});

test("a suspended page gives up its lease and its connection", { timeout: 30_000 }, async (t) => {
  globalThis.document = new EventTarget();
  t.after(() => delete globalThis.document);
  const { client, broker } = await attach(t);
  client.command({ robot: "r0", name: "velocity", args: [0.5] }).catch(() => {});
  globalThis.document.dispatchEvent(new Event("freeze"));
  assert.deepEqual(broker.sent.at(-1), { op: "renew", end: true });
  assert.equal(broker.closeReason(), "lost");
});

for (const [selfPaced, want] of [[false, [3]], [true, [1, 2, 3]]]) {
  test(`a waiting latest notification is replaced, unless the client paces itself: ${selfPaced}`, async (t) => {
    const { client, broker } = await attach(t, { selfPaced });
    await broker.subscribe({ id: "near", keep: "latest" });
    broker.notify(3);
    const seqs = [];
    client.on("notification", (n) => seqs.push(n.seq));
    await settle();
    assert.deepEqual(seqs, want);
    assert.equal(client.state().num.s1, 3);
  });
}

test("a handler can read, and gets a typed reading", async (t) => {
  const { client, broker } = await attach(t);
  const seen = new Promise((resolve) => {
    client.on("notification", async (n) => resolve([n.laser?.min, n.sonar, n.values(), await client.read("r0", { x: "position.x" })]));
  });
  broker.say({ op: "notify", source: "s1", seq: 1, interface: "ranger", subscriptions: [{ id: "near" }], reading: { min: 1, angle_min: 0 } });
  broker.say({ op: "reply", id: broker.sent.at(-1).id, ok: true, result: { values: { x: 2 } } });
  assert.deepEqual(await seen, [1, undefined, {}, { x: 2 }]);
});

test("a signal ends a watch while the loop's body runs", async (t) => {
  const { client, broker } = await attach(t);
  const abort = new AbortController();
  const watch = client.watch("true", { signal: abort.signal });
  const first = watch.next();
  const matches = [1, 2].map((seq) => ({ source: "w", seq }));
  broker.say({ op: "reply", id: broker.sent.at(-1).id, ok: true, result: { cursor: "c1", matches } });
  await first;
  abort.abort();
  assert.partialDeepStrictEqual(broker.sent.at(-1), { op: "wait", cursor: "c1", end: true });
  await assert.rejects(watch.next(), { name: "AbortError" });
  assert.equal(broker.sent.filter((m) => m.end).length, 1);
});

test("a malformed result fails its call", async (t) => {
  const { client, broker } = await attach(t);
  const match = client.waitUntil("true");
  broker.say({ op: "reply", id: broker.sent.at(-1).id, ok: true, result: { cursor: "c1", matches: [7] } });
  await assert.rejects(match, { code: "bad_message", message: /violated the protocol/ });
});
