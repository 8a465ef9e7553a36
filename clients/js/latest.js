/** @typedef {import("./unread.js").Item} Item */

/**
 * Keeps the waiting notifications of `keep: "latest"` subscriptions current. It releases one that has
 * waited, so that the broker sends a newer one, and replaces it with that.
 */
export class Latest {
  #delay;
  #withdraw;
  #release;
  /** @type {Map<string, {item: Item, timer: ReturnType<typeof setTimeout>}>} by topic */
  #waiting = new Map();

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
    const older = this.#forget(item.topic);
    const timer = setTimeout(() => this.#release(item), this.#delay);
    timer.unref?.(); // only Node has it
    this.#waiting.set(item.topic, { item, timer });
    if (older && this.#remove(older)) this.#release(item);
  }

  /** @param {Item} item has reached a listener or was dropped, so it is no longer replaced */
  taken(item) {
    if (item.topic && this.#waiting.get(item.topic)?.item === item) this.#forget(item.topic);
    item.topic = undefined;
  }

  /** @param {string} topic */
  #forget(topic) {
    const newest = this.#waiting.get(topic);
    this.#waiting.delete(topic);
    clearTimeout(newest?.timer);
    return newest?.item;
  }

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
