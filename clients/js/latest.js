/** @typedef {import("./unread.js").Item} Item */
/**
 * @typedef {object} Turn a topic's wait for the program, which continues with each replacement
 * @property {Item} item
 * @property {ReturnType<typeof setTimeout>} timer
 * @property {number} taken how many items the program had taken when it began
 */

/**
 * Keeps the waiting notifications of `keep: "latest"` subscriptions current. It releases one that has
 * waited, so that the broker sends a newer one, and replaces it with that.
 */
export class Latest {
  #delay;
  #withdraw;
  #release;
  /** @type {Map<string, Turn>} by topic */
  #waiting = new Map();
  #taken = 0; // how many items with a topic the program has taken

  /**
   * @param {number} delay ms
   * @param {(item: Item) => Item | undefined} withdraw removes a waiting item, and returns the next notification of its source
   * @param {(item: Item) => void} release
   */
  constructor(delay, withdraw, release) {
    this.#delay = Math.min(delay, 2 ** 31 - 1);
    this.#withdraw = withdraw;
    this.#release = release;
  }

  /** @param {Item} item has just joined the queue, and may have been taken at once */
  queued(item) {
    if (!item.topic) return;
    const turn = this.#waiting.get(item.topic);
    clearTimeout(turn?.timer);
    const older = turn && !this.#isOverdue(turn) ? turn : undefined;
    const timer = setTimeout(() => this.#release(item), this.#delay);
    timer.unref?.(); // only Node has it
    this.#waiting.set(item.topic, { item, timer, taken: older?.taken ?? this.#taken });
    if (older && this.#remove(older.item)) this.#release(item);
  }

  /** @param {Item} item has reached a listener or was dropped, so it is no longer replaced */
  taken(item) {
    if (!item.topic) return;
    this.#taken++;
    const turn = this.#waiting.get(item.topic);
    if (turn?.item === item) {
      clearTimeout(turn.timer);
      this.#waiting.delete(item.topic);
    }
    item.topic = undefined;
  }

  /**
   * Whether the program has had more than a round of other topics. A replacement joins the end of
   * the queue, so a slow program would otherwise only ever get the first robots of each step.
   * @param {Turn} turn
   */
  #isOverdue(turn) { return this.#taken - turn.taken > this.#waiting.size; }

  /** @param {Item} item is removed if the next notification of its source can account for it */
  #remove(item) {
    const heir = this.#withdraw(item);
    if (!heir) return false;
    heir.event.skipped = (heir.event.skipped ?? 0) + 1 + (item.event.skipped ?? 0);
    heir.first = item.first;
    heir.revision = [...item.revision ?? [], ...heir.revision ?? []];
    return true;
  }
}
