import { exactly } from "./feed.js";

/** @import { Client, Subscription } from "../callboard.js" */

/** The fields of `laser` for which conditions combine all scanners. A reading has only its own scanner's values. */
export const sectorNames = ["front", "left", "right"];

/** Has the broker evaluate the sectors of one robot, as `watch --select` does. */
export class Sectors {
  #client;
  /** @type {string | null} */
  #robot = null;
  /** @type {Map<string, Record<string, unknown>>} by the scanner whose reading was tested */
  #values = new Map();
  /** @type {{robot: string, interface: string, index: number, subscriptions: {values?: object}[]}[]} */
  #frozen = [];
  /** @type {Promise<(Subscription | void)[]>} */
  #subscriptions = Promise.resolve([]);

  /** @param {Client} client */
  constructor(client) { this.#client = client; }

  /** Returns the sectors that a scanner's readings trigger, with their values. @param {string} device */
  of(device) {
    const frozen = this.#frozen.find((n) => n.robot === this.#robot && `${n.interface}:${n.index}` === device);
    if (frozen) return Object.assign({}, ...frozen.subscriptions.map(({ values }) => values));
    return this.#values.get(device) ?? {};
  }

  /** Uses the viewer's values of a paused recording instead of the broker's. @param {any[]} notifications none ends that */
  freeze(notifications) { this.#frozen = notifications; }

  /** @param {string | null} robot null: none */
  watch(robot) {
    if (robot === this.#robot) return;
    this.#robot = robot;
    this.#values = new Map();
    this.#subscriptions = this.#subscriptions.then(async (previous) => {
      await Promise.all(previous.map((subscription) => subscription?.unsubscribe().catch(warn)));
      if (robot === null || robot !== this.#robot) return [];
      return Promise.all(sectorNames.map((sector) => this.#subscribe(robot, sector).catch(warn)));
    });
  }

  /** The condition is always true. Naming the sector in it skips the scanners that face elsewhere. @param {string} robot @param {string} sector */
  #subscribe(robot, sector) {
    const term = `laser.${sector}`;
    const spec = { id: `page.${sector}`, condition: `true || ${term} > 0`, select: { [sector]: term }, robots: [exactly(robot)], initial: true };
    return this.#client.subscribe({ ...spec, keep: "latest" }, {
      notify: (notification, { values }) => {
        const device = `${notification.interface}:${notification.index}`;
        if (notification.robot === this.#robot) this.#values.set(device, { ...this.of(device), ...values });
      },
    });
  }
}

/** @param {Error & {code?: string}} error */
function warn(error) {
  if (error.code !== "closed") console.warn("callboard: sector subscription failed:", error.message);
}
