import { CallboardError, unavailable } from "./errors.js";
import { checkedResult, violation } from "./messages.js";
import { notificationOf } from "./notification.js";
import { randomKey } from "./tasks.js";

/** @typedef {import("./callboard.js").Notification} Notification */
/** @typedef {import("./callboard.js").WaitOptions & {condition?: string, once?: boolean}} WaitFields */

const singleName = "value"; // selects the expression of a read that has only one

/** The calls read, waitUntil, watch and sleep. The broker decides when a wait fails or is done. */
export class Waits {
  #session;
  #prefix = randomKey();
  #counter = 0;
  /** @type {Set<string>} */
  #readWarnings = new Set();

  /** @param {import("./session.js").Session} session */
  constructor(session) { this.#session = session; }

  /**
   * @param {string} robot
   * @param {string | Record<string, string>} expression
   * @param {AbortSignal} [signal]
   */
  async read(robot, expression, signal) {
    this.#session.requireOpen();
    const isSingle = typeof expression === "string";
    const select = isSingle ? { [singleName]: expression } : { ...expression };
    const result = checkedResult("read", await this.#session.polls.ask({ op: "read", robot, select }, { signal }));
    logNewWarnings(result, this.#readWarnings);
    return isSingle ? result.values[singleName] : result.values;
  }

  /**
   * @param {WaitFields} fields
   * @returns {Promise<Notification>}
   */
  async until(fields) {
    for await (const match of this.watch({ ...fields, once: true })) return match;
    throw violation("a wait that is done without its match");
  }

  /** @param {WaitFields} fields */
  async sleep(fields) {
    const wait = this.watch(fields);
    while (!(await wait.next()).done);
  }

  /**
   * Returns a wait, which begins when it is first iterated.
   * @param {WaitFields} fields
   */
  watch({ robot, signal, ...fields }) {
    if (robot !== undefined && fields.robots) throw new CallboardError({ code: "bad_message", message: "both robot and robots are given; expected one of them" });
    this.#counter++;
    return this.#matches(`${this.#prefix}-${this.#counter}`, robot === undefined ? fields : { ...fields, robots: [robot] }, signal);
  }

  /**
   * @param {string} name
   * @param {WaitFields} fields
   * @param {AbortSignal} [signal]
   * @returns {AsyncGenerator<Notification, void, void>}
   */
  async *#matches(name, fields, signal) {
    const { polls, lateness } = this.#session;
    const canBeLate = !fields.once && fields.keep !== "latest";
    const warnings = new Set();
    /** @type {{cursor?: string, left?: number, age?: number, matches?: object[], done?: boolean, warnings?: string[]}} */
    let result = { left: fields.timeout };
    const end = () => polls.endWait(name, result.cursor);
    signal?.addEventListener("abort", end); // also while the loop's body runs
    try {
      while (!result.done) {
        this.#session.requireOpen();
        const { cursor, left = fields.timeout } = result;
        const deadline = left === undefined ? undefined : { at: performance.now() + 1000 * left, error: fields.once ? timedOut : unreachable };
        result = checkedResult("wait", await polls.ask({ op: "wait", name, ...fields, ...(cursor && { cursor }) }, { signal, deadline }));
        logNewWarnings(result, warnings);
        const waitingSince = performance.now() - 1000 * (result.age ?? 0);
        for (const match of result.matches ?? []) {
          signal?.throwIfAborted();
          if (canBeLate) lateness.note(waitingSince);
          yield notificationOf(match);
        }
      }
    } finally {
      signal?.removeEventListener("abort", end);
      end();
    }
  }
}

const timedOut = () => new CallboardError({ code: "timeout", message: "no match came within the timeout, and the client has no broker" });
const unreachable = () => unavailable("the wait's time is up, and the client has no broker");

/**
 * @param {{warnings?: string[]}} result
 * @param {Set<string>} logged
 */
function logNewWarnings({ warnings }, logged) {
  for (const warning of warnings ?? []) {
    if (!logged.has(warning)) console.warn(`callboard: ${warning}`);
    logged.add(warning);
  }
}
