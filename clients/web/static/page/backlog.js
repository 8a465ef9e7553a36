/** @typedef {{num: number, last: number, sent?: number, waiting: number}} Sequence */
/** @typedef {{listedAt: number, acknowledged: number, given: number, behind: number}} Look */

/** Tells lagging clients from those whose acknowledgements are merely in flight, by comparing two lists. */
export class Backlogs {
  /** @type {Map<string, Look>} */
  #looks = new Map();

  /**
   * Returns how many notifications a client is behind.
   * @param {{key: string, sequences: Sequence[], subscriptions: {keep?: string}[]}} client
   * @param {number} listedAt ms
   */
  behind({ key, sequences, subscriptions }, listedAt) {
    const before = this.#looks.get(key);
    if (before?.listedAt === listedAt) return before.behind;
    const sum = (/** @type {(s: Sequence) => number} */ part) => sequences.reduce((total, s) => total + part(s), 0);
    const acknowledged = sum((s) => s.num);
    // Replaced notifications and those of ended subscriptions have numbers too, but nobody waits for them.
    const pending = sum((s) => (s.sent === undefined ? s.last - s.num : s.sent + s.waiting));
    const isOverdue = before !== undefined && acknowledged < before.given;
    const isStalled = isOverdue && acknowledged === before.acknowledged;
    const wantsLatest = subscriptions.length > 0 && subscriptions.every((s) => s.keep === "latest");
    const lags = wantsLatest ? isStalled : isOverdue || sum((s) => s.waiting) > 0;
    const behind = lags ? pending : 0;
    this.#looks.set(key, { listedAt, acknowledged, given: sum((s) => s.last), behind });
    return behind;
  }

  /** Forgets the clients that a list no longer has. @param {number} listedAt ms */
  forgetBefore(listedAt) {
    for (const [key, look] of this.#looks) if (look.listedAt < listedAt) this.#looks.delete(key);
  }
}
