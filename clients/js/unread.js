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
 * @property {string} [group] the subscriptions of an unread notification that may be evicted
 * @property {number} [arrivedAt] ms, of a notification that can be late
 * @property {string} [topic] while it waits, a newer notification of the same topic replaces it
 * @property {boolean} [isDropped] it is a gap that stands for dropped notifications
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

  /** @param {(items: Item[]) => Item[]} edit returns the items that replace the waiting ones */
  rewrite(edit) {
    this.#items = edit(/** @type {Item[]} */ (this.#items.slice(this.#head)));
    this.#head = 0;
  }

  /** @param {(item: Item) => boolean} wanted */
  find(wanted) { return this.#items.find((item) => item && wanted(item)); }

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

  /** The part of the bound that is taken. */
  get share() { return Math.max(this.count / this.#limits.count, this.#bytes / this.#limits.bytes); }

  /**
   * @param {Item} item
   * @param {{count: number, bytes: number}} [limits]
   */
  fits(item, limits = this.#limits) { return this.count === 0 || (this.count < limits.count && this.#bytes + item.size <= limits.bytes); }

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

/**
 * @param {Item} item
 * @returns {string} the subscriptions of a notification if all have the trigger every. Other events have none, and are never evicted.
 */
export function groupOf({ event, matched = [] }) {
  const isEvery = matched.every((s, i) => s && (s.spec.trigger || "every") === "every" && typeof event.subscriptions[i].state !== "boolean");
  return isEvery ? matched.map((s) => s?.id).join("\n") : "";
}

/**
 * @param {Item[]} items
 * @param {{count: number, bytes: number}} limits
 * @returns {Item[]} in the order of eviction: always the oldest of the group that then holds the largest share of the bound
 */
function victims(items, limits) {
  /** @type {Map<string, Room>} */
  const held = new Map();
  const ranked = []; // with the share of an item and the later ones of its group
  for (const item of [...items].reverse()) {
    if (!item.group) continue;
    const room = held.get(item.group) ?? new Room(limits);
    held.set(item.group, room);
    room.add(item);
    ranked.push({ item, share: room.share });
  }
  return ranked.reverse().sort((a, b) => b.share - a.share).map(({ item }) => item);
}

/** Events that wait for a listener. Beyond the bound, it evicts matches of every subscriptions first, and then drops the newest notifications. */
export class Unread {
  #items = new Items();
  #arrivals = 0;
  #limits;
  #numbered;
  #dropped = new Room({ count: Infinity, bytes: Infinity }); // one gap may follow each notification
  #others = new Room({ count: reserveCount, bytes: reserveBytes });
  // Taking a numbered item resets these two.
  #crowded = false; // eviction makes no more room, so matches of every subscriptions are dropped
  #overflowing = false; // another item was dropped, so all later ones are
  /** @type {Map<Item["sequence"], Item>} the gaps that can still grow */
  #gaps = new Map();

  /** @param {{count: number, bytes: number}} limits */
  constructor(limits) {
    this.#limits = limits;
    this.#numbered = new Room(limits);
  }

  get hasNumbered() { return this.#numbered.count + this.#dropped.count > 0; }

  /**
   * @param {Item} item
   * @param {boolean} isUnacknowledged the broker's window bounds such items, so none is dropped
   * @returns {Item | undefined} what now waits for it: itself or a gap. Nothing if it has neither room nor numbers.
   */
  add(item, isUnacknowledged) {
    if (!item.sequence) return this.#others.fits(item) ? this.#push(item) : undefined;
    item.group = groupOf(item);
    const fits = () => isUnacknowledged || this.#numbered.fits(item);
    if (!this.#crowded && !fits()) this.#items.rewrite((items) => this.#evict(items, item));
    if (this.#crowded && item.group) return this.#drop(item);
    this.#overflowing ||= !fits();
    if (this.#overflowing) return this.#drop(item);
    this.#gaps.delete(item.sequence);
    return this.#push(item);
  }

  /** @param {(item: Item) => boolean} wanted */
  find(wanted) { return this.#items.find(wanted); }

  /** @param {(item: Item) => boolean} [wanted] selects the item to take; by default the oldest */
  take(wanted) {
    const item = wanted ? this.#items.extract(wanted) : this.#items.shift();
    if (!item) return item;
    this.#roomOf(item).remove(item);
    if (item.sequence) {
      this.#crowded = false;
      this.#overflowing = false;
    }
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
  #roomOf(item) {
    if (item.isDropped) return this.#dropped;
    return item.sequence ? this.#numbered : this.#others;
  }

  /** @param {Item} item */
  #push(item) {
    this.#arrivals++;
    item.arrival = this.#arrivals;
    this.#roomOf(item).add(item);
    this.#items.push(item);
    return item;
  }

  /**
   * Replaces victims with gaps. It frees an eighth of the bound besides room for the new item, so that this pass is rare.
   * @param {Item[]} items
   * @param {Item} arriving
   */
  #evict(items, arriving) {
    const { count, bytes } = this.#limits;
    const target = { count: Math.ceil(count * 7 / 8), bytes: Math.ceil(bytes * 7 / 8) };
    const evicted = new Set();
    for (const item of victims(items, this.#limits)) {
      if (this.#numbered.fits(arriving, target)) break;
      evicted.add(item);
      this.#numbered.remove(item);
    }
    this.#crowded = !this.#numbered.fits(arriving, target);
    this.#gaps.clear();
    return items.flatMap((item) => {
      if (!evicted.has(item)) return this.#mergeGap(item);
      const gap = { ...gapFor(item), revision: item.revision, waits: item.waits };
      this.#dropped.add(gap);
      return this.#mergeGap(gap);
    });
  }

  /**
   * Takes the items in order.
   * @param {Item} item
   * @returns {Item[]} nothing if it has become part of the gap before it
   */
  #mergeGap(item) {
    const before = this.#gaps.get(item.sequence);
    if (before && item.isDropped && !item.missedStates) {
      extend(before, item);
      if (item.revision) before.revision = [...before.revision ?? [], ...item.revision];
      this.#dropped.remove(item);
      item.sequence?.merge();
      return [];
    }
    if (item.isDropped) this.#gaps.set(item.sequence, item);
    else this.#gaps.delete(item.sequence);
    return [item];
  }

  /** @param {Item} item */
  #drop(item) {
    const { event, sequence, revision } = item;
    const gap = this.#gaps.get(sequence) ?? this.#push(gapFor(item));
    this.#gaps.set(sequence, gap);
    extend(gap, item);
    for (const match of event.subscriptions ?? []) {
      if (typeof match.state !== "boolean") continue;
      gap.missedStates ??= new Map();
      gap.missedStates.set(JSON.stringify([match.id, event.robot]), revision ?? []);
    }
    return gap;
  }
}

/**
 * @param {Item} item
 * @returns {Item} a gap that stands for it
 */
function gapFor({ source, sequence, first, seq, incarnation }) {
  return { event: { op: "gap", type: "gap", source, from: first, to: seq, why: notListening }, size: 0, source, sequence, seq, incarnation, isDropped: true };
}

/**
 * @param {Item} gap
 * @param {Item} item the next of its source
 */
function extend(gap, { seq, incarnation }) {
  gap.event.to = seq;
  gap.seq = seq;
  gap.incarnation = incarnation;
}
