import { guarded } from "./emitter.js";
import { Unread } from "./unread.js";

/** @typedef {import("./unread.js").Item} Item */
/**
 * @typedef {object} Reader a loop over the events
 * @property {{event: any, done: (finished: boolean) => void} | null} next
 * @property {(() => void) | null} waiting wakes the loop
 * @property {boolean} [isSteps] it is a steps loop, which has its own rules for old notifications
 */

/** Gives each event to its listeners, and keeps those that have none. */
export class Delivery {
  /** @type {Reader | null} */
  reader = null;
  #session;
  #handlersOf;
  #unread;
  #hasNewListener = false;
  #hasListened = false;
  /**
   * The item on which a loop ended. A generator cannot tell `break` from `throw`, so it
   * counts as handled only when the program takes more.
   * @type {Item | null}
   */
  #inHand = null;

  /**
   * @param {import("./session.js").Session} session
   * @param {(type: string) => Set<Function> | undefined} handlersOf
   * @param {{count: number, bytes: number}} limits
   */
  constructor(session, handlersOf, limits) {
    this.#session = session;
    this.#handlersOf = handlersOf;
    this.#unread = new Unread(limits);
  }

  listenerAdded() { this.#hasNewListener = true; }

  /** @returns {Item | undefined} the oldest kept item that has a listener now */
  takeKept() {
    if (this.#session.keepsBacklog) this.#reviewBacklog();
    if (this.reader) this.#finishInHand();
    if (this.#takesAll()) return this.#unread.take();
    if (this.#unread.hasNumbered && this.#isListening()) return this.#unread.take(); // their subscriptions have ended
    if (!this.#hasNewListener) return undefined;
    const item = this.#unread.take(({ event }) => this.#has(event.type) && !this.#mustFollowUnread(event));
    this.#hasNewListener = Boolean(item);
    return item;
  }

  /** @param {(item: Item) => boolean} wanted */
  findKept(wanted) { return this.#unread.find(wanted); }

  /**
   * @param {Item} item has been replaced
   * @returns {boolean} whether it was kept here
   */
  withdrawKept(item) {
    if (!item.waits || !this.#unread.take((kept) => kept === item)) return false;
    item.sequence?.merge();
    return true;
  }

  /**
   * @param {Item} item
   * @returns {Promise<unknown> | null} a promise, if the listeners are not done with it
   */
  deliver(item) {
    const isTaken = this.#isTaken(item);
    if (this.#inHand && item.sequence && this.#isListening()) this.#finishInHand();
    if (isTaken && !item.sequence && !this.#takesAll()) this.#discardPredecessors(item);
    const { reader } = this;
    if (isTaken) this.#session.latest.taken(item);
    if (isTaken && item.arrivedAt !== undefined && !reader?.isSteps) this.#session.lateness.note(item.arrivedAt);
    const later = this.#callHandlers(item, isTaken);
    if (!reader) return this.#settle(item, later, isTaken ? "taken" : "unread");
    return new Promise((resolve) => {
      reader.next = { event: item.event, done: (finished) => resolve(this.#settle(item, later, finished ? "taken" : "left")) };
      reader.waiting?.();
    });
  }

  /**
   * Records the outcome, at once if possible, so that a state saved right after a loop has it.
   * @param {Item} item
   * @param {Promise<unknown>[]} later of the handlers that are not done yet
   * @param {"taken" | "left" | "unread"} outcome
   * @returns {Promise<unknown> | null}
   */
  #settle(item, later, outcome) {
    if (later.length > 0) return Promise.all(later).then(() => this.#settle(item, [], outcome));
    if (outcome === "unread") this.#keep(item);
    else if (outcome === "left" && item.sequence) this.#leaveInHand(item);
    else this.#session.handled(item);
    return null;
  }

  /** Releases a resumed backlog when the first listener has left, or if it could stall a `notify` handler. */
  #reviewBacklog() {
    if (this.#takesAll()) this.#hasListened = true;
    else if (this.#hasListened || this.#hasNotifyHandler()) this.#session.releaseBacklog(this.#hasNotifyHandler());
  }

  /** @param {Item} item will not reach a later loop */
  #discardPredecessors(item) {
    for (const older of this.#unread.takePredecessors(item)) this.#session.handled(older);
  }

  #hasNotifyHandler() { return this.#session.withHandler.size > 0; }

  /** @param {string} type */
  #has(type) { return Boolean(this.#handlersOf(type)?.size); }

  /** @param {any} event */
  #mustFollowUnread(event) { return event.type === "gap" && this.#unread.hasNumbered; }

  #takesAll() { return this.reader !== null || this.#has("notification"); }

  /** Whether the notifications of every subscription have a listener. */
  #isListening() {
    if (this.#takesAll()) return true;
    return this.#hasNotifyHandler() && this.#session.withHandler.size === this.#session.subscriptions.size;
  }

  /** @param {Item} item */
  #isTaken({ event, matched }) {
    if (this.#takesAll()) return true;
    if (matched) return (matched.length > 0 && matched.every((s) => s?.notify)) || this.#isListening();
    return this.#isListening() || (this.#has(event.type) && !this.#mustFollowUnread(event));
  }

  /**
   * @param {Item} item
   * @param {boolean} isTaken
   * @returns {Promise<unknown>[]} of the handlers that are not done yet
   */
  #callHandlers(item, isTaken) {
    const { event, matched, offered } = item;
    /** @type {Promise<unknown>[]} */
    const later = [];
    /** @type {(handler: Function, ...values: unknown[]) => void} */
    const call = (handler, ...values) => {
      const promise = guarded(callNotingFailure, item, handler, values);
      if (promise) later.push(promise);
    };
    /** @type {(type: string, value: unknown) => void} */
    const emit = (type, value) => this.#handlersOf(type)?.forEach((handler) => call(handler, value));
    if (!matched) {
      item.offered ||= this.#has(event.type);
      if (!offered) emit(event.type, event);
      return later;
    }
    item.offered = true;
    for (const match of offered ? [] : event.subscriptions ?? []) {
      const notify = this.#session.subscriptions.get(match.id)?.notify;
      if (notify) call(notify, event, match);
    }
    if (isTaken) emit("notification", event);
    return later;
  }

  /** @param {Item} item */
  #keep(item) {
    const kept = this.#unread.add(item, this.#session.keepsBacklog);
    if (kept !== item) this.#session.latest.taken(item);
    if (!kept) {
      this.#discardPredecessors(item);
      return this.#session.handled(item);
    }
    // An unread "latest" reading holds back the next of its device, which a handler may want.
    item.prompt &&= this.#hasNotifyHandler();
    return this.#session.postponed(item, kept);
  }

  /** @param {Item} item */
  #leaveInHand(item) {
    this.#inHand = item;
    this.#session.postponed(item, item);
  }

  #finishInHand() {
    const item = this.#inHand;
    this.#inHand = null;
    if (item) this.#session.handled(item);
  }
}

/**
 * @param {Item} item is marked if the handler throws or rejects
 * @param {Function} handler
 * @param {unknown[]} values
 */
function callNotingFailure(item, handler, values) {
  const fail = (/** @type {unknown} */ error) => {
    item.threw = true;
    throw error;
  };
  try {
    const result = handler(...values);
    return typeof result?.then === "function" ? Promise.resolve(result).catch(fail) : null;
  } catch (error) {
    return fail(error);
  }
}
