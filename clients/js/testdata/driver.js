/** The driver of clients/conformance: one client, told line by line what to do. */
import { createInterface } from "node:readline";
import { Client } from "../callboard.js";

const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const read = async () => {
  const { value, done } = await lines.next();
  return done ? null : JSON.parse(value);
};
const print = (value) => process.stdout.write(JSON.stringify(value) + "\n");

const given = await read();
const ms = (s) => (s === undefined ? undefined : s * 1000);
const client = new Client({
  brokers: given.brokers, client: given.client, anonymous: given.anonymous, token: given.token, resume: given.resume,
  backoff: given.backoff.map(ms), connectTimeout: ms(given.connect_timeout),
  ackCount: given.ack_count, ackDelay: given.ack_delay === undefined ? undefined : Math.min(ms(given.ack_delay), 2 ** 31 - 1), queueCount: given.queue_count,
  cbor: given.cbor, choose: given.choose && (() => given.choose),
});

let held = null; // {promise, release}
const names = ["notification", "gap", "robot", "blind", "goal", "interrupted", "failure", "fault", "resubscribed", "attached", "stayed", "detached"];
const printEvent = ({ type, error, trial, ...fields }) => print({ event: type, ...fields, trial: trial || undefined });
const isNumbered = ({ type }) => type === "notification" || type === "gap";

async function listen() {
  for (const name of names) {
    client.on(name, (event) => {
      printEvent(event);
      return held?.promise;
    });
  }
}
if (given.listen === false) client.on("stayed", () => {}); // an unrelated handler must consume nothing
else listen();

const mistake = "a deliberate mistake";

async function takeInLoop(count, way) {
  for await (const event of client.events()) {
    printEvent(event);
    if (isNumbered(event)) count--;
    if (count > 0) continue;
    if (way === "throw") throw mistake;
    break;
  }
}

function takeInHandlers(count, way) {
  return new Promise((resolve) => {
    const removers = names.map((name) => client.on(name, (event) => {
      printEvent(event);
      if (isNumbered(event)) count--;
      if (count > 0) return undefined;
      for (const remove of removers) remove();
      resolve();
      if (way === "handler-throw") throw mistake;
      return way === "handler-async-throw" ? Promise.reject(mistake) : undefined;
    }));
  });
}

async function take({ count, way }) {
  try {
    await (way.startsWith("handler") ? takeInHandlers : takeInLoop)(count, way);
  } catch (error) {
    if (error !== mistake) throw error;
  }
}

const calls = new Set();
client.on("status", async ({ name, error }) => {
  if (!["closed", "taken-over", "refused"].includes(name)) return;
  await Promise.all(calls);
  process.stdout.write(JSON.stringify({ end: error?.code ?? "" }) + "\n", () => setTimeout(() => process.exit(), 50));
});

const servers = new Map(); // by queue
const inHand = new Map(); // word → {resolve, reject, task}
const asked = new Map(); // tag → AbortController

/** Has a task done by what the driver is told to do. */
function work(task) {
  const { name, queue, from, body, again } = task;
  print({ event: "task", task: name, queue, from, body, again });
  return new Promise((resolve, reject) => {
    inHand.set(name, { resolve, reject, task });
    task.signal.addEventListener("abort", () => {
      print({ event: "cancelled", task: name });
      reject(task.signal.reason);
    });
  });
}

/** Returns a signal that the action cancel aborts. */
function signalOf(tag) {
  asked.set(tag, new AbortController());
  return asked.get(tag).signal;
}

const shownMatch = (match) => ({ robot: match.robot, time: match.time, values: match.values() });

const actions = {
  listen,
  take,
  request: ({ queue, body, ...options }, tag) => {
    return client.request(queue, body, {
      ...options, signal: signalOf(tag),
      accepted: (ahead) => print({ event: "accepted", ahead }), progress: (progress) => print({ event: "progress", progress }),
    });
  },
  read: ({ robot, expression, select }) => client.read(robot, expression ?? select),
  wait_until: async ({ condition, ...options }, tag) => shownMatch(await client.waitUntil(condition, { ...options, signal: signalOf(tag) })),
  watch: async ({ condition, count, ...options }, tag) => {
    const matches = [];
    for await (const match of client.watch(condition, { ...options, signal: signalOf(tag) })) {
      matches.push(shownMatch(match));
      if (matches.length === count) break;
    }
    return matches;
  },
  sleep: ({ seconds, ...options }) => client.sleep(seconds, options),
  velocity: ({ robot, ...options }) => client.velocity(robot, options),
  stop_robot: ({ robot }) => client.stop(robot),
  cancel: async ({ tag }) => asked.get(tag).abort(Object.assign(new Error("a test"), { code: "aborted" })),
  serve: async ({ queue, at_once: atOnce, echo }) => {
    const s = client.serve(queue, echo ? ({ body }) => body : work, { atOnce });
    servers.set(queue, s);
    s.ended.then(({ code }) => code === "closed" || print({ event: "unserved", queue, code }));
  },
  stop: ({ queue }) => servers.get(queue).stop(),
  answer: async ({ task, body, error }) => (error ? inHand.get(task).reject(new Error(error)) : inHand.get(task).resolve(body)),
  progress: async ({ task, progress }) => inHand.get(task).task.progress(progress),
  subscribe: async (a) => shown(await client.subscribe(a)),
  update: async ({ id, ...changes }) => {
    const s = client.subscriptions.get(id);
    if (!s) throw Object.assign(new Error(`no subscription ${id}`), { code: "not_found" });
    return shown(await s.update(changes));
  },
  unsubscribe: async ({ id }) => {
    const s = client.subscriptions.get(id);
    if (!s) throw Object.assign(new Error(`no subscription ${id}`), { code: "not_found" });
    await s.unsubscribe();
  },
  change_hold: ({ name, robot }) => client[name](robot),
  lock_out: ({ robot, reason }) => client.hold(robot, { reason }),
  command: (a, tag) => client.command(a, { signal: signalOf(tag) }),
  publish: ({ confirm, ranges, ...r }) => client.publish(ranges ? { ...r, reading: { ranges: Float32Array.from(ranges) } } : r, { confirm }),
  stream: async ({ count, confirm = true, ...r }) => {
    const results = [];
    for (r.time = 1; r.time <= count; r.time++) {
      if (confirm) results.push((await client.startPublish(r)).confirmed);
      else await client.publish(r, { confirm });
    }
    await Promise.all(results);
  },
  list: ({ what }) => client.list(what),
  list_partial: ({ what }) => client.listPartial(what),
  move: ({ url }) => client.move(url),
  state: async () => client.state(),
  hold: async () => {
    let release;
    held = { promise: new Promise((resolve) => { release = resolve; }) };
    held.release = release;
  },
  release: async () => {
    held.release();
    held = null;
  },
  close: async () => client.close(),
  after_close: async ({ calls: later }) => {
    await null; // so that the end waits for this call
    client.close();
    for (const one of later) await call(one);
  },
  block: () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0),
};
const shown = ({ id, sources, robots, warning }) => ({ id, sources, robots, warning: warning || undefined });

async function call({ tag, do: name, args }) {
  try {
    print({ result: tag, value: (await actions[name](args, tag)) ?? null });
  } catch (error) {
    print({ result: tag, error: { code: error.code ?? "unavailable", message: error.message, position: error.position } });
  }
}

process.once("SIGINT", () => client.close());
client.connect();
for (let m = await read(); m; m = await read()) {
  const done = call(m);
  calls.add(done);
  done.then(() => calls.delete(done));
}
