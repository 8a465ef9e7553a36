/**
 * The JavaScript client library for Callboard, for browsers and Node. Drive
 * robots, and wait for conditions on their sensor readings.
 *
 *     import { Client } from "./callboard.js";
 *
 *     using client = await Client.dial({ brokers: ["ws://127.0.0.1:8800/ws"] });
 *     await client.velocity("r0", { forward: 0.3 });
 *     await client.waitUntil("laser.front < 0.5", { robot: "r0", timeout: 30 });
 *     await client.stop("r0");
 *     console.log(await client.read("r0", "position.x"));
 *
 * The library handles the handshake, acknowledgements and heartbeats. After a
 * lost connection it resumes the session, on another broker if necessary. See
 * callboard.d.ts for the API.
 */
import { Delivery } from "./delivery.js";
import { CallboardError } from "./errors.js";
import { Emitter } from "./emitter.js";
import { hasPattern, requireConfirmed, requireLockedOut } from "./hold.js";
import { exitOnInterrupt } from "./interrupt.js";
import { Lockstep } from "./lockstep.js";
import { checkArguments, checkSurplus, checked, shapes } from "./options.js";
import { Queue } from "./queue.js";
import { Roamer } from "./roam.js";
import { Roster, brokerURL } from "./roster.js";
import { Session } from "./session.js";
import { Waits } from "./waits.js";

export { CallboardError, brokerURL };
export { decodeBytes, encodeBytes } from "./bytes.js";

const localBroker = "ws://127.0.0.1:8800/ws";

const defaults = {
  client: "", anonymous: false, token: "", resume: null, store: null, choose: null, sides: true, cbor: false, window: 0, linger: 0,
  connectTimeout: 10_000, backoff: [100, 5000], ackCount: 64, ackBytes: 256 << 10, ackDelay: 100,
  queueCount: 1 << 16, queueBytes: 64 << 20, exitOnInterrupt: false, selfPaced: false,
};

export class Client extends Emitter {
  #session;
  #roster;
  #roamer;
  #queue;
  #lockstep;
  #delivery;
  #waits;
  #exitsOnInterrupt;
  #ignoreInterrupt = null; // undoes exitOnInterrupt
  #status = { name: "closed" };

  constructor(config = {}, ...surplus) {
    super();
    const given = checked(shapes.config, config, surplus);
    const whole = { ...defaults, WebSocket: globalThis.WebSocket, ...given };
    if (!whole.brokers?.length && globalThis.process?.versions?.node) whole.brokers = [globalThis.process.env.CALLBOARD_URL || localBroker];
    if (!whole.brokers?.length) throw new TypeError("callboard: no broker URL given; a browser needs the option brokers");
    if (whole.anonymous && (whole.client || whole.store || whole.resume)) throw new TypeError("callboard: an anonymous client cannot have an id or a store");
    if (!whole.WebSocket) throw new TypeError("callboard: WebSocket is not available: use Node 26 or later, or config.WebSocket");
    whole.brokers = whole.brokers.map(brokerURL);
    this.#session = new Session(whole);
    this.#roster = new Roster(whole);
    if (typeof whole.token === "function") Object.defineProperty(whole, "token", { get: whole.token });
    const limits = { count: whole.queueCount, bytes: whole.queueBytes };
    this.#delivery = new Delivery(this.#session, (type) => Emitter.handlersOf(this, type), limits);
    this.#queue = new Queue({ ...limits, delivery: this.#delivery });
    this.#session.queue = this.#queue;
    this.#lockstep = new Lockstep(this.#session, this.#queue);
    this.#waits = new Waits(this.#session);
    this.#exitsOnInterrupt = whole.exitOnInterrupt;
    this.#roamer = new Roamer({ config: whole, session: this.#session, roster: this.#roster, queue: this.#queue, status: (s) => this.#told(s) });
  }

  static async dial(config, ...surplus) {
    const client = new Client(config, ...surplus);
    const first = client.#roamer.first();
    client.connect();
    try {
      await first;
    } catch (error) {
      client.close();
      throw error;
    }
    return client;
  }

  get status() { return this.#status; }
  get id() { return this.#session.identity.client; }
  get session() { return this.#session.identity.session; }
  get attachment() { return this.#session.identity.attachment; }
  get welcome() { return this.#session.welcome; }
  get subscriptions() { return new Map(this.#session.subscriptions); }
  get known() { return this.#roster.known(); }

  state() { return this.#session.state(); }

  connect() {
    if (this.#exitsOnInterrupt) this.#ignoreInterrupt ??= exitOnInterrupt(() => this.close());
    this.#session.reopen();
    this.#roamer.start();
  }

  [Symbol.dispose]() { this.close(); }

  close() {
    this.#ignoreInterrupt?.();
    this.#ignoreInterrupt = null;
    this.#roamer.stop();
    this.#session.end(new CallboardError({ code: "closed", message: "the client is closed" }));
    this.#told({ name: "closed" });
  }

  on(name, handler, ...surplus) {
    checked(shapes.on, { type: name, handler }, surplus);
    if (name !== "status") this.#queue.listenerAdded();
    return super.on(name, handler);
  }

  events() { return this.#events({ waiting: null, next: null, ended: false, left: false }); }

  async *#events(reader) {
    if (this.#delivery.reader) throw new TypeError("callboard: the event stream already has a reader");
    reader.ended = this.#ended;
    this.#delivery.reader = reader;
    this.#queue.listenerAdded();
    try {
      for (;;) {
        while (!reader.next && !reader.ended && !reader.left) await new Promise((resolve) => { reader.waiting = resolve; });
        if (!reader.next) break;
        yield reader.next.event;
        const last = reader.left;
        const { done } = reader.next;
        reader.next = null;
        done(true);
        if (last) break;
      }
    } finally {
      this.#delivery.reader = null;
      reader.next?.done(false);
    }
    if (this.#status.error) throw this.#status.error;
  }

  steps(...surplus) {
    checkSurplus(shapes.steps, surplus);
    const reader = { waiting: null, next: null, ended: false, left: false, isSteps: true };
    return this.#lockstep.steps(this.#events(reader), () => {
      reader.left = true;
      reader.waiting?.();
    });
  }

  async velocity(robot, options, ...surplus) {
    const { forward = 0, sideways = 0, turn = 0, duration, detach, signal } = checked(shapes.drive, options, surplus);
    const args = duration === undefined ? [forward, sideways, turn] : [forward, sideways, turn, duration];
    return this.#moveRobots({ robot, name: "velocity", args, detach }, { signal });
  }

  async stop(robot, ...options) { await this.#moveRobots({ robot, name: "stop" }, ...options); }

  async #moveRobots(command, ...options) {
    const result = await this.command(command, ...options);
    return hasPattern(command) ? requireConfirmed(result) : result;
  }

  async read(robot, expression, options = {}, ...surplus) {
    checkArguments(shapes.read, { robot, expression });
    return this.#waits.read(robot, expression, checked(shapes.read, options, surplus).signal);
  }

  async waitUntil(condition, options = {}, ...surplus) {
    checkArguments(shapes.waitUntil, { condition });
    return this.#waits.until({ condition, ...checked(shapes.waitUntil, options, surplus) });
  }

  watch(condition, options = {}, ...surplus) {
    checkArguments(shapes.watch, { condition });
    return this.#waits.watch({ condition, ...checked(shapes.watch, options, surplus) });
  }

  async sleep(seconds, options = {}, ...surplus) {
    checkArguments(shapes.sleep, { seconds });
    return this.#waits.sleep({ timeout: seconds, ...checked(shapes.sleep, options, surplus) });
  }

  async subscribe(spec, handlers = {}, ...surplus) {
    spec = checked(shapes.subscribe, spec, surplus);
    checked(shapes.handlers, handlers);
    return this.#session.subscribe({ ...spec, id: spec.id ?? this.#freeId() }, handlers);
  }

  async command(command, options = {}, ...surplus) {
    command = checked(shapes.command, command, surplus);
    const { signal } = checked(shapes.commandOptions, options);
    return this.#session.request({ op: "command", ...command }, signal);
  }

  async hold(robot, options = {}, ...surplus) {
    const { reason, signal } = checked(shapes.holdOptions, options, surplus);
    if (reason === "") throw new CallboardError({ code: "bad_message", message: "a lock-out needs a reason" });
    const result = requireConfirmed(await this.command({ robot, name: "hold", reason }, { signal }));
    return reason === undefined ? result : requireLockedOut(result);
  }

  async take(robot, ...options) { return requireConfirmed(await this.command({ robot, name: "take" }, ...options)); }
  async release(robot, ...options) { return requireConfirmed(await this.command({ robot, name: "release" }, ...options)); }
  async reset(robot, ...options) { return requireConfirmed(await this.command({ robot, name: "reset" }, ...options)); }

  async publish(reading, options = {}, ...surplus) {
    const { confirmed } = await this.#session.publisher.start(reading, () => {
      const valid = checked(shapes.publishOptions, options);
      return { ...valid, copy: checked(shapes.publish, reading, surplus) };
    });
    await confirmed;
  }

  async startPublish(reading, options = {}, ...surplus) {
    return this.#session.publisher.start(reading, () => {
      const valid = checked(shapes.startPublishOptions, options);
      return { ...valid, copy: checked(shapes.publish, reading, surplus) };
    });
  }

  async request(queue, body, options = {}, ...surplus) {
    const { key, ...others } = checked(shapes.request, options, surplus);
    this.#session.requireOpen();
    return this.#session.tasks.ask({ op: "request", queue, body: body ?? null, key }, others);
  }

  serve(queue, handler, options = {}, ...surplus) {
    this.#session.requireOpen();
    return this.#session.servers.serve(queue, handler, checked(shapes.serve, options, surplus));
  }

  async list(what, options = {}, ...surplus) { return (await this.listPartial(what, options, ...surplus)).items; }
  async listPartial(what, options = {}, ...surplus) { return this.#session.request({ op: "list", what }, checked(shapes.list, options, surplus).signal); }
  move(url) { return this.#roamer.move(url); }

  #freeId() {
    let n = 1;
    while (this.#session.subscriptions.has(`s${n}`)) n++;
    return `s${n}`;
  }

  get #ended() { return ["closed", "taken-over", "refused"].includes(this.#status.name); }

  #told(status) {
    this.#status = status;
    this.emit("status", status);
    if (!this.#delivery.reader) return;
    this.#delivery.reader.ended = this.#ended;
    this.#delivery.reader.waiting?.();
  }
}
