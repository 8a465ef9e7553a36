import { CallboardError } from "./errors.js";
import { checkSize } from "./messages.js";

const idPrefix = "~w";
const leastOutage = 1000; // ms without a broker that any request survives, so that a move ends none
const longestTimer = 2 ** 31 - 1; // ms

/**
 * @typedef {{op: string, name?: string, end?: boolean} & Record<string, unknown>} Request
 * @typedef {object} Deadline ends a request while the client has no broker
 * @property {number} at ms, of performance.now()
 * @property {() => Error} error
 * @typedef {object} Poll
 * @property {Request} message
 * @property {PromiseWithResolvers<unknown>} [answer] absent if nobody waits for it
 * @property {Deadline} [deadline]
 * @property {ReturnType<typeof setTimeout>} [timer]
 */

/** The requests read and wait. They bypass the command queue, and are repeated on each new connection. */
export class Polls {
  #send;
  #usingReserve;
  #counter = 0;
  /** @type {Map<string, Poll>} by ID */
  #unanswered = new Map();
  /** @type {Set<string | undefined>} the names of the waits that a broker may have */
  #begun = new Set();
  #attachment = 0; // counts the client's connections
  #isAttached = false;

  /**
   * @param {(message: Request) => void} send
   * @param {(answer: Promise<unknown>) => Promise<unknown>} usingReserve that of the event queue
   */
  constructor(send, usingReserve) {
    this.#send = send;
    this.#usingReserve = usingReserve;
  }

  /**
   * @param {Request} message
   * @param {{signal?: AbortSignal, deadline?: Deadline}} options
   * @returns {Promise<unknown>} the result
   */
  async ask(message, { signal, deadline }) {
    signal?.throwIfAborted();
    checkSize(message);
    const answer = Promise.withResolvers();
    const id = this.#add({ message, answer, deadline });
    const abort = () => this.#fail(id, signal?.reason);
    signal?.addEventListener("abort", abort);
    try {
      return await this.#usingReserve(answer.promise);
    } finally {
      signal?.removeEventListener("abort", abort);
    }
  }

  /**
   * Ends a wait, without waiting for the reply.
   * @param {string} name
   * @param {string} [cursor]
   */
  endWait(name, cursor) {
    if (this.#begun.delete(name)) this.#add({ message: { op: "wait", name, ...(cursor && { cursor }), end: true } });
  }

  attached() {
    this.#attachment++;
    this.#isAttached = true;
    for (const [id, poll] of this.#unanswered) {
      clearTimeout(poll.timer);
      this.#transmit(id, poll.message);
    }
  }

  detached() {
    if (!this.#isAttached) return;
    this.#isAttached = false;
    for (const [id, poll] of this.#unanswered) this.#startTimer(id, poll);
  }

  /** @param {Error} error fails the open requests */
  end(error) {
    for (const id of this.#unanswered.keys()) this.#fail(id, error);
  }

  /**
   * @param {{id: string, ok: boolean, result?: unknown, error?: object}} reply
   * @returns {boolean} whether it is for a request of this kind, even an abandoned one
   */
  replied({ id, ok, result, error }) {
    if (!id.startsWith(idPrefix)) return false;
    if (ok) this.#remove(id)?.answer?.resolve(result);
    else this.#fail(id, new CallboardError({ message: "the broker gave no reason", ...error, id }));
    return true;
  }

  /**
   * @param {CallboardError} error
   * @returns {boolean} as for a reply
   */
  failed(error) {
    if (!error.id?.startsWith(idPrefix)) return false;
    this.#fail(error.id, error);
    return true;
  }

  /** @param {Poll} poll */
  #add(poll) {
    this.#counter++;
    const id = idPrefix + this.#counter;
    this.#unanswered.set(id, poll);
    if (this.#isAttached) this.#transmit(id, poll.message);
    else this.#startTimer(id, poll);
    return id;
  }

  /** @param {string} id */
  #remove(id) {
    const poll = this.#unanswered.get(id);
    this.#unanswered.delete(id);
    clearTimeout(poll?.timer);
    return poll;
  }

  /** @param {string} id @param {unknown} error */
  #fail(id, error) { this.#remove(id)?.answer?.reject(error); }

  /** @param {string} id @param {Request} message */
  #transmit(id, message) {
    const isWait = message.op === "wait";
    if (isWait && !message.end) this.#begun.add(message.name);
    this.#send({ ...message, id, ...(isWait && { attachment: this.#attachment }) });
  }

  /** @param {string} id @param {Poll} poll */
  #startTimer(id, poll) {
    const { deadline } = poll;
    if (!deadline) return;
    const delay = Math.max(deadline.at - performance.now(), leastOutage);
    poll.timer = setTimeout(() => this.#fail(id, deadline.error()), Math.min(delay, longestTimer));
  }
}
