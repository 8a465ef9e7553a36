import { isHalt } from "./halts.js";
import { randomKey } from "./tasks.js";

const renewInterval = 500; // ms
const term = 3300; // ms for which a broker keeps a lease
const longestBackoff = 250; // ms, while a reconnect can save the lease
const warnInterval = 10; // s, for each robot

/** @typedef {{op: string, end?: boolean}} Renewal */

/** Keeps the client's velocities running while its event loop does. */
export class Lease {
  #send;
  #date;
  #name = randomKey();
  /** @type {string[] | null} as the broker has last reported; null until a velocity needs the lease */
  #driving = null;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  #timer;
  #renewedAt = -Infinity; // ms
  #dueAt = Infinity; // ms, of the next renewal
  /** @type {Map<string, number>} ms, by robot and problem */
  #warnedAt = new Map();

  /**
   * @param {(message: Renewal) => void} send
   * @param {(message: Renewal) => Renewal} date adds the connection's time
   */
  constructor(send, date) {
    this.#send = send;
    this.#date = date;
  }

  /** @returns {{lease: string, driving?: string[]}} the lease's fields of a hello */
  hello() { return { lease: this.#name, ...(this.#driving && { driving: this.#driving }) }; }

  /**
   * Starts the renewals at the first velocity that needs them.
   * @param {import("./halts.js").Message & {detach?: boolean}} message
   */
  noteSent(message) {
    if (this.#driving || message.name !== "velocity" || message.detach || isHalt(message)) return;
    this.#driving = [];
    this.#schedule();
  }

  /** @param {string[]} robots */
  noteDriving(robots) { this.#driving &&= robots; }

  /** Reports that the program is still there, and keeps doing so until pause. */
  renew() {
    if (!this.#driving) return;
    this.#send(this.#date({ op: "renew" }));
    this.#schedule();
  }

  /** Stands in for the timer, which a hidden tab throttles. */
  renewIfDue() { if (performance.now() > this.#dueAt) this.renew(); }

  /**
   * Shortens a wait for the next attempt to connect, while that can keep a robot driving.
   * @param {number} backoff ms
   */
  limitBackoff(backoff) {
    const isAtStake = this.#driving?.length && performance.now() < this.#renewedAt + term;
    return isAtStake ? Math.min(backoff, longestBackoff) : backoff;
  }

  pause() {
    clearTimeout(this.#timer);
    this.#dueAt = Infinity;
  }

  /** Stops the client's velocities. If it reconnects, the broker reports them as interrupted. */
  suspend() {
    this.pause();
    if (this.#driving) this.#send({ op: "renew", end: true });
  }

  /** Stops the client's velocities. If it connects again, it has a new lease. */
  end() {
    this.suspend();
    this.#driving = null;
    this.#name = randomKey();
  }

  /** @param {{robot: string, reason: string}} interruption */
  warnOfInterruption({ robot, reason }) { this.#warn(robot, "was interrupted", reason); }

  /**
   * Logs the warnings about a velocity, whose result few programs read.
   * @param {{robot: string, name?: string}} command
   * @param {{warnings?: unknown} | null} result
   */
  warnOfResult({ robot, name }, result) {
    if (name !== "velocity" || !Array.isArray(result?.warnings)) return;
    for (const warning of result.warnings) this.#warn(robot, "may have no effect", warning);
  }

  #schedule() {
    clearTimeout(this.#timer);
    this.#renewedAt = performance.now();
    this.#dueAt = this.#renewedAt + renewInterval;
    this.#timer = setTimeout(() => this.renew(), renewInterval);
    this.#timer.unref?.(); // only Node has it
  }

  /**
   * @param {string} robot
   * @param {string} problem
   * @param {string} reason
   */
  #warn(robot, problem, reason) {
    const subject = `callboard: the velocity of robot "${robot}" ${problem}`;
    if (performance.now() - (this.#warnedAt.get(subject) ?? -Infinity) < 1000 * warnInterval) return;
    this.#warnedAt.set(subject, performance.now());
    console.warn(`${subject}: ${reason}`);
  }
}
