import { CallboardError } from "./errors.js";
import { checkSize } from "./messages.js";

const prefix = "~p";
const noticeId = prefix + "0"; // of a publish without a reading, whose refusal ends the device's last event
const interfaces = ["custom", "laser", "sonar", "position", "power"];
const maxPending = 256; // readings that are kept for resending
const maxPendingBytes = 4 << 20;
const maxUnwritten = 256 << 10; // bytes in the socket, above which unconfirmed readings wait
const maxWaitingBytes = 16 << 20; // of a program that does not await its calls
const completeMark = "~all"; // ends the list of last readings
const maxLastIds = 256; // devices whose last readings a hello names
const maxBurst = 1024; // unconfirmed readings before the event loop gets a turn

/**
 * @typedef {import("./connection.js").Connection} Connection
 * @typedef {PromiseWithResolvers<void>} Outcome
 * @typedef {{notice: Record<string, any>, sent: number, rejected: number, isOvertaken: boolean}} Device with the numbers of its
 *   latest such calls, and whether an earlier reading was resent without the one sent last
 * @typedef {{message: Record<string, any>, device: Device, call: number, size: number, admitted: Outcome, confirmed: Outcome}} Publication
 */

/** Sends readings in call order, and resends those that await replies. */
export class Publisher {
  #name;
  #counter = 0;
  /** @type {Connection | null} */
  #connection = null;
  /** @type {Map<string, Publication>} in the order sent */
  #pending = new Map();
  #pendingBytes = 0;
  /** @type {Map<string, string>} by device */
  #lastIds = new Map();
  /** @type {Map<string, Device>} */
  #devices = new Map();
  #calls = 0;
  /** @type {Set<Publication>} not yet admitted, in call order */
  #waiting = new Set();
  #waitingBytes = 0;
  #burst = 0;
  #polling = false;
  /** @type {Error | null} why the client has ended */
  #ended = null;

  /** @param {string} name random; the scope of the ids */
  constructor(name) { this.#name = name; }

  /**
   * Resolves once there is room for the reading.
   * @param {import("./callboard.js").Publication} reading
   * @param {() => {copy: any, confirm?: boolean, signal?: AbortSignal}} check returns the checked reading and options
   * @returns {Promise<{confirmed: Promise<void>}>}
   */
  async start(reading, check) {
    const call = ++this.#calls;
    const key = deviceKey(reading);
    try {
      const { copy, confirm = true, signal } = check();
      const p = this.#enqueue(copy, call, confirm, signal);
      await p.admitted.promise;
      return { confirmed: p.confirmed.promise };
    } catch (error) {
      for (const one of key ? [key] : this.#devices.keys()) this.#outdate(one, call);
      throw error;
    }
  }

  /**
   * Ends a device's last event, because the reading of a call was not sent.
   * @param {string} key
   * @param {number} call
   */
  #outdate(key, call) {
    const device = this.#devices.get(key);
    if (!device || device.sent > call) return;
    const wasOutdated = device.rejected > device.sent;
    device.rejected = Math.max(device.rejected, call);
    this.#lastIds.delete(key);
    if (!wasOutdated) this.#reportIfOutdated(device);
  }

  /** @param {Device} device */
  #reportIfOutdated(device) {
    if (device.rejected > device.sent) this.#connection?.send(device.notice);
  }

  /**
   * @param {import("./callboard.js").Publication} reading
   * @param {number} call
   * @param {boolean} confirm
   * @param {AbortSignal} [signal]
   * @returns {Publication}
   */
  #enqueue(reading, call, confirm, signal) {
    const key = deviceKey(reading);
    this.#lastIds.delete(key); // even if this reading is never sent
    if (!key) this.#lastIds.clear(); // its refusal ends all events
    signal?.throwIfAborted();
    if (this.#ended) throw this.#ended;
    const message = JSON.parse(JSON.stringify({ // a copy, because the caller may reuse its buffers
      ...reading, op: "publish", interface: reading.interface ?? "custom",
      id: confirm ? prefix + ++this.#counter : undefined, publisher: confirm ? this.#name : undefined,
    }, publishable));
    if (confirm && this.#lastIds.size < maxLastIds) this.#lastIds.set(key, message.id);
    const size = checkSize(message);
    const notice = { op: "publish", id: noticeId, robot: message.robot, interface: message.interface, index: message.index };
    const device = this.#devices.get(key) ?? { notice, sent: 0, rejected: 0, isOvertaken: false };
    if (key) this.#devices.set(key, device);
    const p = { message, device, call, size, admitted: outcome(), confirmed: outcome() };
    if (this.#waitingBytes + p.size > maxWaitingBytes) throw new CallboardError({ code: "overloaded", message: "too many readings are waiting; await each call" });
    if (signal) this.#abortOn(signal, p);
    this.#waiting.add(p);
    this.#waitingBytes += p.size;
    this.#admit();
    return p;
  }

  /**
   * @param {AbortSignal} signal
   * @param {Publication} p
   */
  #abortOn(signal, p) {
    const abort = () => {
      if (this.#waiting.delete(p)) this.#waitingBytes -= p.size;
      fail(p, signal.reason);
      this.#admit();
    };
    const forget = () => signal.removeEventListener("abort", abort);
    signal.addEventListener("abort", abort);
    p.confirmed.promise.then(forget, forget);
  }

  #admit() {
    for (const p of this.#waiting) {
      if (p.message.id) {
        if (this.#pending.size >= maxPending || this.#pendingBytes + p.size > maxPendingBytes) return;
        this.#pending.set(p.message.id, p);
        this.#pendingBytes += p.size;
      } else {
        if (!this.#writable()) return;
        p.confirmed.resolve();
      }
      this.#waiting.delete(p);
      this.#waitingBytes -= p.size;
      this.#connection?.send(p.message);
      p.device.sent = p.call;
      p.device.isOvertaken = false;
      this.#reportIfOutdated(p.device);
      p.admitted.resolve();
    }
  }

  /** @returns {boolean} whether an unconfirmed reading can be sent. A WebSocket has no drain event, so this polls. */
  #writable() {
    if (!this.#connection || this.#polling) return false;
    if (this.#connection.unwritten < maxUnwritten && this.#burst++ < maxBurst) return true;
    this.#polling = true;
    setTimeout(() => {
      this.#polling = false;
      this.#burst = 0;
      this.#admit();
    }, 2);
    return false;
  }

  /** @returns {{published?: string[], publisher?: string}} the fields of a hello that name each device's last reading */
  hello() {
    if (this.#lastIds.size === 0 && this.#devices.size === 0) return {};
    return { published: [...this.#lastIds.values(), completeMark], publisher: this.#name };
  }

  /** @param {Connection} connection one that has been welcomed */
  attached(connection) {
    this.#connection = connection;
    for (const p of this.#pending.values()) connection.send(p.message);
    const lastResent = new Map([...this.#pending.values()].map((p) => [p.device, p.call]));
    for (const device of this.#devices.values()) {
      device.isOvertaken ||= (lastResent.get(device) ?? device.sent) < device.sent;
      if (device.isOvertaken) connection.send(device.notice);
      else this.#reportIfOutdated(device);
    }
    this.#admit();
  }

  detached() { this.#connection = null; }

  /** Accepts readings again after end. */
  reopen() { this.#ended = null; }

  /** @param {Error} error */
  end(error) {
    this.#ended = error;
    for (const p of [...this.#pending.values(), ...this.#waiting]) fail(p, error);
    this.#pending.clear();
    this.#waiting.clear();
    this.#pendingBytes = this.#waitingBytes = 0;
  }

  /**
   * @param {{id: string, ok: boolean, error?: object}} reply
   * @returns {boolean} whether it answers a reading
   */
  replied({ id, ok, error }) {
    const p = this.#pending.get(id);
    if (!p) return false;
    this.#pending.delete(id);
    this.#pendingBytes -= p.size;
    if (ok) p.confirmed.resolve();
    else fail(p, new CallboardError({ message: "the broker gave no reason", ...error, id }));
    this.#admit();
    return true;
  }

  /**
   * @param {CallboardError} error
   * @returns {boolean} whether it answers a reading
   */
  failed({ id, code, message }) {
    if (id === noticeId) return true;
    if (code === "bad_message") { // it may have been meant for any device
      for (const [key, last] of this.#lastIds) if (!last.startsWith("?")) this.#lastIds.set(key, "?" + last);
    }
    return this.replied({ id: id ?? "", ok: false, error: { code, message } });
  }
}

/**
 * @param {any} reading unchecked
 * @returns {string} "" if it names no device
 */
function deviceKey(reading) {
  const kind = reading?.interface ?? "custom";
  const index = reading?.index ?? 0;
  const hasRobot = typeof reading?.robot === "string" && reading.robot !== "";
  const hasIndex = Number.isInteger(index) && index >= 0 && index <= 65535;
  return hasRobot && hasIndex && interfaces.includes(kind) ? `${reading.robot}\t${kind}\t${index}` : "";
}

/**
 * A replacer for JSON.stringify. As null, a range of -Infinity (too close) would count as max_range.
 * @param {string} _key
 * @param {any} value
 * @returns {unknown}
 */
function publishable(_key, value) {
  if (value === -Infinity) throw new CallboardError({ code: "bad_message", message: "negative infinity cannot be published" });
  return ArrayBuffer.isView(value) ? Array.from(/** @type {Float64Array} */ (value)) : value;
}

/** @returns {Outcome} */
function outcome() {
  /** @type {Outcome} */
  const o = Promise.withResolvers();
  o.promise.catch(() => {}); // the program may look at it later
  return o;
}

/**
 * @param {Publication} p
 * @param {unknown} error
 */
function fail(p, error) {
  p.admitted.reject(error);
  p.confirmed.reject(error);
}
