/**
 * @typedef {object} Item an event on its way to the program
 * @property {any} event
 * @property {number} size
 * @property {string} [source]
 * @property {import("./sequences.js").Sequence} [sequence] if the event has numbers
 * @property {number} [first] the first number that it accounts for
 * @property {number} [seq] the last one
 * @property {number} [incarnation]
 * @property {import("./belief.js").Revision} [revision]
 * @property {(import("./subscription.js").Subscription | undefined)[]} [matched] by match, as of its arrival
 * @property {boolean} [prompt] the broker holds back its device's next reading until it is acknowledged
 * @property {boolean} [offered] the handlers of its subscriptions, or of gaps, have had it
 * @property {boolean} [waits] its sequence counts it as waiting
 * @property {number} [arrival] its place among the items that were kept
 * @property {boolean} [threw] a handler has failed on it
 * @property {Map<string, import("./belief.js").Revision>} [missedStates] of a gap: the last dropped change by subscription and robot
 */

export const notListening = "the application was not listening";

// The room for events without numbers.
const reserveCount = 1 << 16;
const reserveBytes = 64 << 20;

// The types of events that report a state. One would mislead without the later ones on its topic.
const topics = new Map([["attached", "connection"], ["detached", "connection"], ["blind", "blind"], ["robot", "robot"], ["goal", "goal"]]);

/** A first-in, first-out list of items. */
export class Items {
  /** @type {(Item | undefined)[]} */
  #items = [];
  #head = 0; // items before it are taken

  get length() { return this.#items.length - this.#head; }

  /** @param {Item} item */
  push(item) { this.#items.push(item); }

  shift() {
    const item = this.#items[this.#head];
    if (!item) return item;
    this.#items[this.#head] = undefined;
    this.#head++;
    if (this.#head * 2 >= this.#items.length) {
      this.#items.splice(0, this.#head);
      this.#head = 0;
    }
    return item;
  }

  /** @param {(item: Item) => boolean} wanted selects the item to remove, which is the oldest such */
  extract(wanted) {
    const index = this.#items.findIndex((item) => item && wanted(item));
    return index < 0 ? undefined : this.#items.splice(index, 1)[0];
  }
}

/** Counts items against a bound. A single item always fits. */
class Room {
  count = 0;
  #bytes = 0;
  #limits;

  /** @param {{count: number, bytes: number}} limits */
  constructor(limits) { this.#limits = limits; }

  /** @param {Item} item */
  fits(item) { return this.count === 0 || (this.count < this.#limits.count && this.#bytes + item.size <= this.#limits.bytes); }

  /** @param {Item} item */
  add(item) {
    this.count++;
    this.#bytes += item.size;
  }

  /** @param {Item} item */
  remove(item) {
    this.count--;
    this.#bytes -= item.size;
  }
}

/** Events that wait for a listener. Beyond the bound, the newest notifications become one gap per source. */
export class Unread {
  #items = new Items();
  #arrivals = 0;
  #numbered;
  #others = new Room({ count: reserveCount, bytes: reserveBytes });
  #overflowing = false; // a notification was dropped, and none has been taken since
  /** @type {Map<Item["sequence"], Item>} the gaps that can still grow */
  #gaps = new Map();

  /** @param {{count: number, bytes: number}} limits */
  constructor(limits) { this.#numbered = new Room(limits); }

  get hasNumbered() { return this.#numbered.count > 0; }

  /**
   * @param {Item} item
   * @param {boolean} isUnacknowledged the broker's window bounds such items, so none is dropped
   * @returns {Item | undefined} what now waits for it: itself or a gap. Nothing if it has neither room nor numbers.
   */
  add(item, isUnacknowledged) {
    if (!item.sequence) return this.#others.fits(item) ? this.#push(item) : undefined;
    this.#overflowing ||= !isUnacknowledged && !this.#numbered.fits(item);
    if (this.#overflowing) return this.#drop(item);
    this.#gaps.delete(item.sequence);
    return this.#push(item);
  }

  /** @param {(item: Item) => boolean} [wanted] selects the item to take; by default the oldest */
  take(wanted) {
    const item = wanted ? this.#items.extract(wanted) : this.#items.shift();
    if (!item) return item;
    this.#roomOf(item).remove(item);
    if (item.sequence) this.#overflowing = false;
    if (this.#gaps.get(item.sequence) === item) this.#gaps.delete(item.sequence);
    return item;
  }

  /**
   * @param {Item} item
   * @returns {Generator<Item>} the older events on the same topic, which it removes
   */
  *takePredecessors({ event, arrival = Infinity }) {
    const topic = topics.get(event.type);
    while (topic && this.#others.count > 0) {
      const older = this.take((kept) => topics.get(kept.event.type) === topic && (kept.arrival ?? 0) < arrival);
      if (!older) return;
      yield older;
    }
  }

  /** @param {Item} item */
  #roomOf(item) { return item.sequence ? this.#numbered : this.#others; }

  /** @param {Item} item */
  #push(item) {
    this.#arrivals++;
    item.arrival = this.#arrivals;
    this.#roomOf(item).add(item);
    this.#items.push(item);
    return item;
  }

  /** @param {Item} item */
  #drop({ event, source, sequence, first, seq, incarnation, revision }) {
    const gap = this.#gaps.get(sequence) ??
      this.#push({ event: { op: "gap", type: "gap", source, from: first, why: notListening }, size: 0, source, sequence });
    this.#gaps.set(sequence, gap);
    gap.event.to = seq;
    gap.seq = seq;
    gap.incarnation = incarnation;
    for (const match of event.subscriptions ?? []) {
      if (typeof match.state !== "boolean") continue;
      gap.missedStates ??= new Map();
      gap.missedStates.set(JSON.stringify([match.id, event.robot]), revision ?? []);
    }
    return gap;
  }
}
