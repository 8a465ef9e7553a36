import { now } from "./drive.js";
import { checkedResult } from "./messages.js";

/** @typedef {import("./callboard.js").Notification} Notification */

const askInterval = 0.5; // s
const readAhead = 1024; // notifications
const lastWait = 3; // s without a notification after which the last numbers count as skipped

/** Lets a steps loop take every notification of a replay, and learn of its end. It holds them until the robots are known to be live. */
export class Replay {
  /** @type {"none" | "live" | "playing" | "ended"} */
  state = "none";
  time = 0; // the timestamp that was taken last
  #session;
  #onLive;
  /** @type {Notification[]} */
  #held = [];
  /** @type {(() => void) | undefined} */
  #wakeReader;
  #isAsking = false;
  #askedAt = -Infinity;
  #hasNotification = false;
  #newsAt = 0; // of the last notification or answer
  /** @type {Record<string, number>} by source */
  #last = {};

  /**
   * @param {import("./session.js").Session} session
   * @param {() => void} onLive
   */
  constructor(session, onLive) {
    this.#session = session;
    this.#onLive = onLive;
  }

  get isReplayed() { return this.state === "playing" || this.state === "ended"; }

  get isEmpty() { return this.#held.length === 0; }

  /** Whether all notifications of the first timestamp are there. */
  get hasLaterTimestamp() { return this.#held.findLastIndex((n) => n.time !== this.#held[0].time) > 0; }

  /** Whether the awaited answer could divide the held notifications into several steps. */
  get mayBeBacklog() { return this.#isAsking && this.hasLaterTimestamp; }

  /** Whether the loop is far enough ahead. The replay then waits for the acknowledgements. */
  get isFull() { return this.#held.length >= readAhead && this.hasLaterTimestamp; }

  /** Whether the replay has ended, and no further notification will come. */
  get hasAll() {
    if (this.state !== "ended") return false;
    const handled = this.#session.handledNumbers;
    return Object.entries(this.#last).every(([source, last]) => (handled[source] ?? 0) >= last) || now() - this.#newsAt >= lastWait;
  }

  /** Lists the state in the background, if it can still change and was not just listed. */
  ask() {
    const canChange = this.state === "none" || this.state === "playing";
    if (!canChange || this.#isAsking || now() - this.#askedAt < askInterval) return;
    this.#askedAt = now();
    this.#isAsking = true;
    this.#list();
  }

  /** @param {Notification} n */
  add(n) {
    this.#held.push(n);
    this.#newsAt = now();
    if (!this.#hasNotification && this.state === "none") {
      this.#askedAt = -Infinity;
      this.ask();
    }
    this.#hasNotification = true;
  }

  /** @returns {Promise<void>} resolves at the next take or wakeReader */
  taken() { return new Promise((resolve) => { this.#wakeReader = resolve; }); }

  wakeReader() { this.#wakeReader?.(); }

  /** @returns {Notification[]} those of the first timestamp, or all unless they are known to be replayed */
  take() {
    const end = this.isReplayed ? this.#held.findIndex((n) => n.time !== this.#held[0].time) : -1;
    const taken = this.#held.splice(0, end < 0 ? Infinity : end);
    this.time = taken.at(-1)?.time ?? this.time;
    this.wakeReader();
    return taken;
  }

  async #list() {
    const result = await this.#session.request({ op: "list", what: "replay" })
      .then(({ items }) => checkedResult("replay", items))
      .catch(() => ({ state: "live" }));
    this.#isAsking = false;
    this.#newsAt = now();
    this.#last = result.last ?? {};
    this.state = ["none", "playing", "ended"].includes(result.state) ? result.state : "live";
    if (this.state === "live") this.#onLive();
  }
}
