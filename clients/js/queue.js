import { Items } from "./unread.js";

// The queue has this much more room while the program is in a call.
const reserveCount = 1 << 16;
const reserveBytes = 64 << 20;

/**
 * Events on their way to the program, one at a time. What a handler returns a
 * promise of is waited for; without one all happens as an event comes.
 */
export class Queue {
  lockstep = false; // lifts the limits, because a step must arrive whole
  #items = new Items();
  #bytes = 0;
  #busy = false;
  #callers = 0; // open commands, reads and waits
  #drained = null; // called when half is free
  #maxCount;
  #maxBytes;
  #delivery;

  /** @param {{count: number, bytes: number, delivery: import("./delivery.js").Delivery}} config */
  constructor({ count, bytes, delivery }) {
    this.#maxCount = count;
    this.#maxBytes = bytes;
    this.#delivery = delivery;
  }

  get length() { return this.#items.length; }

  /** Delivers what has waited for a new listener, once the program has added its other listeners too. */
  listenerAdded() {
    this.#delivery.listenerAdded();
    queueMicrotask(() => this.#pump());
  }

  /** Whether there is room for an item of that size. */
  fits(size) { return this.lockstep || this.#hasReserve() || (this.length < this.#maxCount && (this.length === 0 || this.#bytes + size <= this.#maxBytes)); }

  #hasReserve() { return this.#callers > 0 && this.length < this.#maxCount + reserveCount && this.#bytes < this.#maxBytes + reserveBytes; }

  /**
   * Awaits a call during which the program may be unable to take events.
   * @template T
   * @param {Promise<T>} answer
   */
  async usingReserve(answer) {
    this.#callers++;
    this.#drained?.(); // a reconnect may be waiting for room
    try {
      return await answer;
    } finally {
      this.#callers--;
    }
  }

  /** Adds an item; false if there is no room. */
  push(item) {
    if (!this.fits(item.size)) return false;
    this.force(item);
    return true;
  }

  /** Adds an item about the connection itself, of which there are few. */
  force(item) {
    this.#items.push(item);
    this.#bytes += item.size;
    this.#pump();
  }

  /**
   * Removes a waiting notification, if the next one of its source waits too. A gap could not account for it.
   * @param {import("./unread.js").Item} item
   * @returns {import("./unread.js").Item | undefined} that next one
   */
  withdraw(item) {
    const follows = (other) => other.sequence === item.sequence && other.seq > item.seq;
    const heir = this.#delivery.findKept(follows) ?? this.#items.find(follows);
    if (heir?.event.type !== "notification") return undefined;
    if (this.#delivery.withdrawKept(item)) return heir;
    if (!this.#items.extract((other) => other === item)) return undefined;
    this.#bytes -= item.size;
    return heir;
  }

  /** Resolves when at most half of the room is taken, or the reserve may be used and has room. */
  async half() {
    while (!this.#hasReserve() && (this.length * 2 > this.#maxCount || this.#bytes * 2 > this.#maxBytes)) {
      await new Promise((resolve) => { this.#drained = resolve; });
    }
  }

  #pump() {
    if (this.#busy) return;
    this.#busy = true;
    for (;;) {
      const item = this.#delivery.takeKept() ?? this.#take();
      if (!item) break;
      const later = this.#delivery.deliver(item);
      if (later) {
        later.then(() => {
          this.#busy = false;
          this.#pump();
        });
        return;
      }
    }
    this.#busy = false;
  }

  #take() {
    const item = this.#items.shift();
    if (!item) return item;
    this.#bytes -= item.size;
    this.#drained?.();
    this.#drained = null;
    return item;
  }
}
