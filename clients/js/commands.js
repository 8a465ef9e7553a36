import { CallboardError, unavailable } from "./errors.js";
import { cancelledBy, cancels, endsMotions, isHalt, shareRobot } from "./halts.js";
import { hasPattern } from "./hold.js";
import { after } from "./tasks.js";

const maxInFlight = 56; // a broker accepts 64, but may still count some that it has just answered
const maxQueued = 65536;
const maxYield = 1; // s
const defaultTTL = 2; // s, of a command without a key
const resetTTL = 10; // s
const drift = 200e-6; // the assumed limit on how much clock rates differ
const keepClock = 30; // s that a reading is preferred to newer ones

/**
 * @typedef {{op: string, id: string, key?: string, robot?: string, name?: string, interface?: string, index?: number,
 *   args?: unknown[], ttl?: number, issued?: number, untimed?: boolean, detach?: boolean}} Message
 */
/**
 * A command or list.
 * @typedef {object} Call
 * @property {Message} message
 * @property {(error: CallboardError) => void} fail
 * @property {number} number
 * @property {number} issued
 * @property {boolean} isStreamed a steps loop's velocity
 * @property {number} queuedAt of the first of the calls that it has replaced
 * @property {boolean} wasSent on any connection
 * @property {ReturnType<typeof setTimeout>} [timer] of its expiry in the queue
 */

/** @returns {number} local time in s */
function now() { return performance.now() / 1000; }

/**
 * @param {Message} m
 * @returns {number} the duration of a timed velocity in s, and otherwise Infinity
 */
function duration(m) {
  const seconds = m.name === "velocity" ? m.args?.[3] : undefined;
  return typeof seconds === "number" && seconds > 0 ? seconds : Infinity;
}

/**
 * @param {Call} call
 * @returns {number} for how many more s it may start
 */
function remaining({ message: m, issued }) {
  if (m.op !== "command" || ((m.name === "stop" || m.name === "hold") && !m.ttl)) return Infinity;
  return Math.min(m.ttl || (m.name === "reset" ? resetTTL : defaultTTL), duration(m)) - (now() - issued);
}

/**
 * @param {Call} call
 * @returns {boolean} whether it is a steps loop's velocity of 0
 */
function parks(call) { return call.isStreamed && isHalt(call.message); }

/**
 * @param {{code: string, message: string}} error
 * @returns {boolean} whether a command was dropped in favour of a later one
 */
export function isSuperseded({ code, message }) { return code === "unavailable" && message.includes("a later command of the same client"); }

/**
 * @param {{code: string, message: string}} error
 * @returns {boolean} whether a broker dropped or interrupted a command for a later one
 */
export function isOvertaken(error) { return isSuperseded(error) || (error.code === "unavailable" && error.message.includes("of the same client interrupted it")); }

/** Sends commands and lists in the order issued, and queues those that the broker would refuse. */
export class Commands {
  #send;
  #counter = 0;
  /** @type {{seconds: number, received: number} | null} */
  #clock = null;
  #isAttached = false;
  #isPaused = false;
  /** @type {Set<Call>} */
  #queue = new Set();
  /** @type {Map<string, string | undefined>} keys by ID, also of calls that were aborted */
  #inFlight = new Map();
  /** @type {Map<string | undefined, Call>} by robot: its latest command, if that is a steps loop's velocity of 0 */
  #parked = new Map();

  /** @param {(message: Message) => void} send */
  constructor(send) { this.#send = send; }

  get isBacklogged() { return this.#queue.size > 0; }

  /**
   * Sends a message, or queues it.
   * @param {Message & {streamed?: boolean}} request streamed is not sent
   * @param {Call["fail"]} fail is called if it is never sent
   * @returns {Call}
   * @throws if the queue is full
   */
  add({ streamed = false, ...message }, fail) {
    const issued = now();
    /** @type {Call} */
    const call = { message, fail, number: ++this.#counter, issued, isStreamed: streamed, queuedAt: issued, wasSent: false };
    const halts = isHalt(message);
    if (endsMotions(message)) this.#cancelMotions(message);
    const isUrgent = halts && !this.#repeatsZero(call);
    this.#noteParking(call);
    const isNext = this.#queue.size === 0 && this.#inFlight.size < maxInFlight;
    if (this.#isAttached && (isUrgent || isNext)) {
      this.#transmit(call);
      return call;
    }
    if (this.#queue.size >= maxQueued) throw new CallboardError({ code: "overloaded", message: `${maxQueued} commands and lists are already queued` });
    if (message.args) call.message = { ...message, args: [...message.args] }; // the program may reuse its array
    this.#enqueue(call);
    const left = remaining(call);
    if (left < Infinity) call.timer = after(Math.max(left, 0), () => this.#expire(call));
    return call;
  }

  /** @param {Call} call was sent before, and is queued for the next connection */
  repeat(call) { this.#queue.add(call); }

  /** @param {Call} call */
  withdraw(call) {
    this.#queue.delete(call);
    clearTimeout(call.timer);
  }

  /** @param {{id?: string, key?: string}} answer a reply, an error or an accepted, which may make room */
  answered({ id, key }) {
    this.#inFlight.delete(id ?? "");
    for (const [other, itsKey] of key ? this.#inFlight : []) if (itsKey === key) this.#inFlight.delete(other);
    this.#drain();
  }

  /**
   * Ends a robot's parking if a steps loop's velocity of 0 has failed, because the robot may still move.
   * A repetition that is queued goes at once.
   * @param {Call} call
   * @param {unknown} error
   */
  failed(call, error) {
    if (!parks(call) || (error instanceof CallboardError && isSuperseded(error))) return;
    const { robot } = call.message;
    this.#parked.delete(robot);
    for (const queued of this.#queue) if (this.#isAttached && parks(queued) && queued.message.robot === robot) this.#dequeue(queued);
  }

  /** Keeps the queue off a connection that is about to be replaced. */
  pause() { this.#isPaused = true; }

  resume() {
    this.#isPaused = false;
    this.#drain();
  }

  /** @param {unknown} seconds the first reading of a new connection's clock */
  setClock(seconds) {
    this.#clock = null;
    this.observe(seconds);
  }

  /**
   * Adds the connection's time for a local one.
   * @template {object} M
   * @param {M} message
   * @param {number} issued
   * @returns {M}
   */
  date(message, issued = now()) { return this.#clock ? { ...message, issued: clockAt(this.#clock, issued) } : message; }

  attached() {
    this.#isAttached = true;
    this.#parked.clear();
    this.#queue = new Set([...this.#queue].sort((a, b) => a.number - b.number));
    this.resume();
    for (const call of this.#queue) if (isHalt(call.message)) this.#dequeue(call);
  }

  detached() {
    this.#isAttached = false;
    this.#inFlight.clear();
  }

  /**
   * Takes a reading of the clock, unless a recent one was delayed less.
   * @param {unknown} seconds
   */
  observe(seconds) {
    if (typeof seconds !== "number" || !(seconds > 0 && seconds < Infinity)) return;
    const received = now();
    const old = this.#clock;
    if (!old || received - old.received > keepClock || seconds > clockAt(old, received)) this.#clock = { seconds, received };
  }

  /**
   * Reports whether a halt only renews a steps loop's velocity of 0 that still lasts.
   * If those bypassed the queue, parked robots could take all the room.
   * @param {Call} halt
   */
  #repeatsZero(halt) {
    const last = halt.isStreamed ? this.#parked.get(halt.message.robot) : undefined;
    return last !== undefined && last.message.index === halt.message.index && remaining(last) > 0;
  }

  /** @param {Call} call */
  #noteParking(call) {
    const m = call.message;
    if (m.op !== "command") return;
    if (hasPattern({ robot: m.robot ?? "", name: m.name ?? "" })) this.#parked.clear();
    else if (parks(call)) this.#parked.set(m.robot, call);
    else this.#parked.delete(m.robot);
  }

  /**
   * A steps loop's velocity takes the place of its last one, which would be stale when its turn came.
   * Only a velocity of 0 replaces one of 0, and for maxYield it lets other calls go first.
   * @param {Call} call
   */
  #enqueue(call) {
    const m = call.message;
    const last = call.isStreamed ? [...this.#queue].filter((other) => shareRobot(m, other.message)).at(-1) : undefined;
    if (!last?.isStreamed || last.message.index !== m.index || (isHalt(last.message) && !isHalt(m))) {
      this.#queue.add(call);
      return;
    }
    call.queuedAt = last.queuedAt;
    if (isHalt(m) && call.issued - call.queuedAt < maxYield) {
      this.#queue.add(call);
    } else {
      call.number = last.number;
      this.#queue = new Set([...this.#queue].map((other) => (other === last ? call : other)));
    }
    this.withdraw(last);
    last.fail(unavailable("the velocity was dropped because a later command of the same client replaced it"));
  }

  /** @param {Message} halt */
  #cancelMotions(halt) {
    for (const call of this.#queue) {
      if (call.wasSent || !cancels(halt, call.message)) continue;
      this.withdraw(call);
      call.fail(cancelledBy(halt));
    }
  }

  /** @param {Call} call */
  #expire(call) {
    this.withdraw(call);
    call.fail(unavailable(`the command expired while waiting ${this.#isAttached ? "behind earlier commands" : "for a broker"} and was dropped`));
  }

  #drain() {
    for (const call of this.#queue) {
      if (!this.#isAttached || this.#isPaused || this.#inFlight.size >= maxInFlight) return;
      this.#dequeue(call);
    }
  }

  /** @param {Call} call */
  #dequeue(call) {
    this.withdraw(call);
    if (!call.wasSent && remaining(call) <= 0) this.#expire(call);
    else this.#transmit(call);
  }

  /** @param {Call} call */
  #transmit(call) {
    const m = call.message;
    call.wasSent = true;
    this.#inFlight.set(m.id, m.key);
    this.#send(m.op === "command" ? this.date(m, call.issued) : m);
  }
}

/**
 * @param {{seconds: number, received: number}} reading
 * @param {number} time local
 * @returns {number} a lower bound on what the connection's clock showed then
 */
function clockAt({ seconds, received }, time) { return seconds + (time - received) - Math.abs(time - received) * drift; }
