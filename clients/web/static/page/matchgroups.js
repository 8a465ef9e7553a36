/** Counts notifications by the subscriptions that they match, since one notification can match several. */
export class MatchGroups {
  /** @type {Map<string, number>} by IDs, separated by spaces */
  #counts = new Map();

  /** @param {string[]} ids @param {number} count */
  add(ids, count) {
    const key = ids.toSorted().join(" ");
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + count);
  }

  /** Withdraws a subscription's matches. @param {string} id @returns {number} the notifications that matched no other */
  withdraw(id) {
    const alone = this.#counts.get(id) ?? 0;
    for (const { others, count } of this.forget(id)) if (others.length) this.add(others, count);
    return alone;
  }

  /** Stops tracking the notifications that match a subscription, and returns their groups. @param {string} id */
  forget(id) {
    const groups = [...this.#counts].filter(([key]) => key.split(" ").includes(id));
    for (const [key] of groups) this.#counts.delete(key);
    return groups.map(([key, count]) => ({ others: key.split(" ").filter((other) => other !== id), count }));
  }
}
