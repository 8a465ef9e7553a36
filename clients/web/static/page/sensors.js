import { Emitter } from "../emitter.js";
import { Sectors } from "./sectors.js";
import { Series } from "./series.js";
import { Meter } from "./watches.js";
import { exactly } from "./feed.js";
import { timeAxis } from "./timeaxis.js";

const most = 64; // devices of which readings are kept
const maxSeries = 256; // per device: a publisher may keep inventing fields

/** What is known of one device of the selected robot. */
class Device {
  reading = null;
  time = 0; // s, the robot's
  at = 0; // ms, when the reading came
  axisTime = -Infinity; // ms
  trial = 0; // of the reading
  meter = new Meter();
  series = new Map(); // field → Series

  constructor(interf, index) {
    this.interface = interf;
    this.index = index;
    this.name = `${interf}:${index}`;
  }

  take(reading, time, now, axisTime, trial = 0) {
    if (axisTime < this.axisTime - 1000) this.series.clear(); // a replay went back
    if (trial !== this.trial) this.series.clear();
    Object.assign(this, { reading, time, at: now, axisTime, trial });
    this.meter.add();
    for (const [field, v] of Object.entries(reading)) {
      if ((typeof v !== "number" && typeof v !== "boolean") || field === "time" || field === "index") continue;
      let series = this.series.get(field);
      if (!series && this.series.size >= maxSeries) continue;
      if (!series) this.series.set(field, (series = new Series()));
      series.add(Number(v), axisTime);
    }
  }
}

/**
 * The readings of all devices of the selected robot, while somebody looks. A
 * condition that names no interface is tested with every reading. Event: change.
 */
export class Sensors extends Emitter {
  #client;
  #robot = null; // whose readings are wanted
  #watched = false;
  #subscription = Promise.resolve(null);
  #applied = null; // the robot that is subscribed to
  /** @type {any[] | null} the notifications of a paused recording */
  #frozen = null;
  #isPaused = false;
  #resumedAt = -Infinity; // ms
  devices = new Map(); // name → Device
  sectors;

  constructor({ client }) {
    super();
    this.#client = client;
    this.sectors = new Sectors(client);
  }

  /** ms, of the robot's newest reading. */
  get newestAxisTime() { return Math.max(...[...this.devices.values()].map((device) => device.axisTime)); }

  /** @param {boolean} isPaused whether the robot's world is */
  setPaused(isPaused) {
    if (this.#isPaused && !isPaused) this.#resumedAt = performance.now();
    this.#isPaused = isPaused;
  }

  /** Returns the age of a device's reading in s. A pause does not count. @param {Device} device */
  ageOf(device) {
    const now = performance.now();
    const runningSince = this.#isPaused ? now : this.#resumedAt;
    if (device.at > runningSince) return (now - device.at) / 1000;
    return Math.max(this.newestAxisTime - device.axisTime, now - runningSince) / 1000;
  }

  /** Wants the readings of a robot; null, or if nobody looks, of none. */
  watch(robot, watched) {
    if (robot !== this.#robot) {
      this.devices = new Map();
      this.#isPaused = false;
    }
    if (robot !== this.#robot || !watched) this.sectors.watch(null);
    this.#robot = robot;
    this.#watched = watched;
    this.freeze(this.#frozen);
    const step = this.#subscription.then((s) => this.#change(s));
    this.#subscription = step.catch((error) => {
      if (error.code !== "closed") console.warn("callboard: robot panel subscription failed:", error.message);
      this.#applied = null;
      return null;
    });
    this.emit("change");
  }

  /** Shows the readings of a paused recording instead of the broker's. @param {any[] | null} notifications null ends that */
  freeze(notifications) {
    this.#frozen = notifications;
    this.sectors.freeze(notifications ?? []);
    if (!notifications) return;
    const own = new Map(notifications.filter((n) => n.robot === this.#robot).map((n) => [`${n.interface}:${n.index}`, n]));
    for (const name of this.devices.keys()) if (!own.has(name)) this.devices.delete(name);
    for (const [name, n] of own) if (this.devices.get(name)?.reading !== n.reading) this.#arrived(n);
    this.emit("change");
  }

  async #change(subscription) {
    const wanted = this.#watched ? this.#robot : null;
    if (wanted === this.#applied) return subscription;
    this.#applied = wanted;
    if (wanted === null) {
      await subscription?.unsubscribe();
      return null;
    }
    if (subscription) {
      await subscription.update({ robots: [exactly(wanted)] });
      return subscription;
    }
    const spec = { id: "page.robot", condition: "time >= 0", robots: [exactly(wanted)], keep: "latest", initial: true };
    return this.#client.subscribe(spec, { notify: (n) => { if (!this.#frozen) this.#arrived(n); } });
  }

  #arrived(n) {
    if (n.robot !== this.#robot || !n.reading) return;
    const name = `${n.interface}:${n.index}`;
    const axisTime = timeAxis.at(n, "panel");
    let device = this.devices.get(name);
    if (!device) {
      if (this.devices.size >= most) return;
      this.devices.set(name, (device = new Device(n.interface, n.index)));
    }
    device.take(n.reading, n.time, performance.now(), axisTime, n.trial);
    this.emit("change");
  }
}
