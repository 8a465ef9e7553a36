const period = 5000; // ms between two questions about one subscription
const questions = 3; // after each change of the robots, since the broker's count can follow late
const probeDelay = 60; // s; a probe ends before its condition has held that long, so it gets no notification

/** @typedef {{robots: number, answered: number, fleet: string, asked: number, askedAt: number}} Count answered is the subscription's own count */

/**
 * Counts the robots that a subscription's condition can be tested on. Only the broker knows which devices that takes, and it
 * counts only in its answer to `subscribe`. A short-lived copy therefore asks again after a change of the robots, if the count differs from that of the names.
 */
export class CardCounts {
  #client;
  #probes = 0;
  /** @type {WeakMap<object, Count>} by subscription */
  #counts = new WeakMap();

  /** @param {import("../callboard.js").Client} client */
  constructor(client) { this.#client = client; }

  /**
   * @param {{spec: any, subscription: {robots: number}}} watch
   * @param {number} named how many robots its patterns select
   * @param {number} devices how many the connected robots have
   */
  of({ spec, subscription }, named, devices) {
    const fleet = `${named} ${devices}`;
    let count = this.#counts.get(subscription);
    if (count?.answered !== subscription.robots) {
      count = { robots: subscription.robots, answered: subscription.robots, fleet, asked: 0, askedAt: -Infinity };
      this.#counts.set(subscription, count);
    }
    if (fleet !== count.fleet) Object.assign(count, { fleet, asked: 0, askedAt: -Infinity });
    const isDue = count.asked < questions && performance.now() - count.askedAt > period;
    if (count.robots !== named && isDue && this.#client.status.name === "attached") {
      count.asked++;
      count.askedAt = performance.now();
      this.#ask(spec, count);
    }
    return count.robots;
  }

  /** @param {{condition: string, robots?: string[], devices?: string[]}} spec @param {Count} count */
  async #ask({ condition, robots, devices }, count) {
    try {
      const probe = await this.#client.subscribe({ id: `page.count${++this.#probes}`, condition, robots, devices, for: probeDelay });
      count.robots = probe.robots;
      await probe.unsubscribe();
    } catch {
      // The earlier count stays until the next question.
    }
  }
}
