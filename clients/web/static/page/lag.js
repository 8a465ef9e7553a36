import { Emitter } from "../emitter.js";

/** @typedef {{robot: string, time: number, subscriptions?: {id: string}[]}} Arrival */

export const tolerated = 0.4; // s of lag
const probePeriod = 100; // ms from an answer to the next probe, at least
const remembered = 2000; // ms for which a measurement counts
const recentCount = 20; // notifications from which the load is judged
const manyRobots = 10;
const highRate = 50; // notifications per second of reading time
const recovery = 15_000; // ms without overload, after which the map returns to full speed
const framePause = 250; // ms between the frames of an overloaded browser

let overloadedAt = -Infinity;

/** Reports whether this browser has recently fallen behind on any connection. */
export function isOverloaded() { return performance.now() - overloadedAt < recovery; }

/** Requests an animation frame. Browsers prefer frames to messages, so an overloaded one gets few. @param {FrameRequestCallback} paint */
export function requestFrame(paint) {
  if (!isOverloaded()) return requestAnimationFrame(paint);
  return window.setTimeout(() => requestAnimationFrame(paint), framePause);
}

/**
 * Measures how long a connection's notifications wait for the browser, by a request whose answer
 * queues behind them. Reading times cannot show that, since simulations run at any speed.
 * Event: overload (the IDs of the subscriptions that fill the queue).
 */
export class Lag extends Emitter {
  #client;
  /** @type {number | null} */
  #sentAt = null;
  /** @type {AbortController | undefined} */
  #cancelProbe;
  #answeredAt = -Infinity;
  #roundTrip = 0; // ms
  /** @type {Arrival[]} the latest that arrived ahead of the answer */
  #recent = [];

  /** @param {any} client */
  constructor(client) {
    super();
    this.#client = client;
    client.on("notification", (/** @type {Arrival} */ arrival) => this.#recordArrival(arrival));
    client.on("status", () => this.#cancelProbe?.abort()); // an outage is not lag
  }

  get seconds() {
    const now = performance.now();
    const waiting = now - (this.#sentAt ?? now);
    const measured = now - this.#answeredAt < remembered ? this.#roundTrip : 0;
    return Math.max(waiting, measured) / 1000;
  }

  /** Runs for each notification, because timers starve in a busy browser. @param {Arrival} arrival */
  #recordArrival(arrival) {
    if (this.#sentAt === null) {
      const isDue = performance.now() - this.#answeredAt >= probePeriod;
      if (isDue && this.#client.status.name === "attached") this.#probe();
      return;
    }
    this.#recent.push(arrival);
    if (this.#recent.length > recentCount) this.#recent.shift();
    const isLate = performance.now() - this.#sentAt >= 1000 * tolerated;
    if (!isLate || !isDense(this.#recent)) return;
    overloadedAt = performance.now();
    this.emit("overload", busiest(this.#recent));
  }

  async #probe() {
    const sentAt = performance.now();
    this.#sentAt = sentAt;
    this.#cancelProbe = new AbortController();
    const { signal } = this.#cancelProbe;
    // The protocol has no ping. A broker refuses this at once, whereas a real list may wait for other brokers.
    await this.#client.list(null, { signal }).catch(() => {});
    this.#answeredAt = performance.now();
    this.#roundTrip = signal.aborted ? 0 : this.#answeredAt - sentAt;
    this.#sentAt = null;
    this.#recent = [];
  }
}

/** Reports whether there are so many notifications that a sample would help. @param {Arrival[]} arrivals */
function isDense(arrivals) {
  if (arrivals.length < recentCount) return false;
  if (new Set(arrivals.map((arrival) => arrival.robot)).size >= manyRobots) return true;
  const times = arrivals.map((arrival) => arrival.time);
  return Math.max(...times) - Math.min(...times) < recentCount / highRate;
}

/** Returns the IDs of the subscriptions that match at least a quarter of the arrivals. @param {Arrival[]} arrivals */
function busiest(arrivals) {
  const ids = arrivals.flatMap((arrival) => arrival.subscriptions ?? []).map((match) => match.id);
  return [...new Set(ids)].filter((id) => 4 * ids.filter((other) => other === id).length >= arrivals.length);
}
