import { Emitter } from "../emitter.js";
import { ebbs, floods } from "./flood.js";
import { isOverloaded, Lag } from "./lag.js";
import { MatchGroups } from "./matchgroups.js";
import { colours } from "./theme.js";
import { timeAxis } from "./timeaxis.js";

const seconds = 60; // of history behind the little chart
const window = 5; // s that a rate is taken over
const slowEbbs = 20; // notifications a second below which a browser that fell behind takes all again

/** Counts events by second, for rates and charts. */
export class Meter {
  total = 0;
  #buckets = new Uint32Array(seconds);
  #second = 0;

  add(now = Date.now(), n = 1) {
    this.#advance(now);
    this.total += n;
    this.#buckets[this.#second % seconds] += n;
  }

  /** Counts one event. One of the past is no part of the rate. */
  count(isPast) {
    if (isPast) this.total++;
    else this.add();
  }

  /** Events per second, over the last few whole seconds. */
  rate(now = Date.now()) {
    const history = this.history(now);
    let sum = 0;
    for (let i = seconds - 1 - window; i < seconds - 1; i++) sum += history[i];
    return sum / window;
  }

  /** Whether each of the last two whole seconds had more events than a page is to take. */
  get flooded() { return this.history().slice(-3, -1).every((n) => n > floods); }

  /** Counts of the last seconds, oldest first; the last one is not over yet. */
  history(now = Date.now()) {
    this.#advance(now);
    return Array.from({ length: seconds }, (_, i) => this.#buckets[(this.#second + 1 + i) % seconds]);
  }

  #advance(now) {
    const second = Math.floor(now / 1000);
    for (let s = Math.max(this.#second + 1, second - seconds + 1); s <= second; s++) this.#buckets[s % seconds] = 0;
    this.#second = Math.max(this.#second, second);
  }
}

/** One of the user's subscriptions: {spec, colour, meter, subscription, problem}. */
class Watch {
  meter = new Meter();
  subscription = null; // while the broker has it
  problem = null; // why it has not, or what it said last
  removed = false;
  flood = null; // {since, ebbs, ends, holding, blind} while only a sample of it is taken (flood.js)
  unshown = 0; // notifications that were counted, and not taken

  constructor(spec, colour) {
    this.spec = spec;
    this.colour = colour;
  }

  /** Those with another trigger fire for all robots when they begin, which is no flood. */
  get mayFlood() { return this.subscription !== null && !this.flood && (this.spec.trigger || "every") === "every"; }

  get id() { return this.spec.id; }
}

/**
 * The user's subscriptions, side by side, each with a colour. They outlive a
 * reload of the page. Events: list, notified {notification, matches: [{watch,
 * state, values}], recorded: see deliver}, rewind, holds {watch, robot, holds} of one that floods, sampling (a watch),
 * replaced (the watch that an edit has ended).
 */
export class Watches extends Emitter {
  #client;
  #store;
  #floods;
  #watches = new Map(); // id → Watch
  #isRecorded = false;
  #groups = new MatchGroups(); // of the notifications in meter
  meter = new Meter(); // of all notifications

  constructor({ client, store, floods }) {
    super();
    this.#client = client;
    this.#store = store;
    this.#floods = floods;
    setInterval(() => this.all.forEach((watch) => this.#tide(watch)), 500);
    this.lag = new Lag(client);
    this.lag.on("overload", (ids) => {
      for (const watch of this.all) if (watch.mayFlood && ids.includes(watch.id)) this.#sample(watch);
    });
    client.on("notification", (n) => { if (!this.#isRecorded) this.#notified(n, false); });
    client.on("status", (s) => { if (s.name === "attached") this.retryFailed(); });
    client.on("gap", (m) => { if (m.why === "overflow") this.#relieve(); });
  }

  get all() { return [...this.#watches.values()]; }
  get(id) { return this.#watches.get(id) ?? null; }

  /** Subscribes anew to what this tab had before a reload. */
  restore() {
    for (const { spec, colour } of this.#store.load()) {
      if (typeof spec?.id !== "string" || this.#watches.has(spec.id)) continue;
      const watch = new Watch(spec, colour);
      this.#watches.set(spec.id, watch);
      this.#subscribe(watch).catch((error) => { watch.problem = error; }).finally(() => this.#changed());
    }
    this.#changed();
  }

  /** Leaves the notifications to `deliver`. The broker then only checks the subscriptions, so it need not keep theirs. */
  followRecording() {
    this.#isRecorded = true;
    for (const watch of this.all) this.#keepLatest(watch);
  }

  /**
   * Forgets a recording's notifications, before those of another position are delivered.
   * @param {Record<string, import("./recordedmatches.js").Earlier>} earlier those that will not be, by subscription
   * @param {number} skipped their number
   */
  rewind(earlier, skipped) {
    this.meter = new Meter();
    this.meter.total = skipped;
    this.#groups = new MatchGroups();
    for (const watch of this.all) {
      watch.meter = new Meter();
      watch.meter.total = earlier[watch.id]?.count ?? 0;
    }
    this.emit("rewind", earlier);
  }

  /** @param {object} notification of a recording @param {{pose: object | null, isPast: boolean}} recorded isPast: a seek has skipped it */
  deliver(notification, recorded) { this.#notified(notification, false, recorded); }

  /** Subscribes unless an equal subscription exists; rejects with the broker's error, and then nothing is kept. */
  async add(spec) {
    const existing = this.#find(spec);
    if (existing && !existing.problem) return existing;
    const watch = new Watch({ ...spec, id: this.#freeId() }, this.#freeColour());
    await this.#subscribe(watch);
    this.#watches.set(watch.id, watch);
    this.#changed();
    return watch;
  }

  /** Subscribes unless that is there; what is wrong is shown at its card. */
  want(spec) {
    if (this.#find(spec)) return;
    const watch = new Watch({ ...spec, id: this.#freeId() }, this.#freeColour());
    this.#watches.set(watch.id, watch);
    this.#subscribe(watch).catch((error) => { watch.problem = error; }).finally(() => this.#changed());
    this.#changed();
  }

  /**
   * Replaces a subscription by a new one with its place and colour. An update would keep its states and its waiting notifications.
   * It rejects with the broker's error, and then nothing is changed.
   */
  async change(watch, spec) {
    const successor = new Watch({ ...spec, id: this.#freeId() }, watch.colour);
    await this.#subscribe(successor);
    if (watch.removed) return this.#leave(successor);
    this.#watches = new Map(this.all.map((w) => (w === watch ? [successor.id, successor] : [w.id, w])));
    this.meter.total -= this.#groups.withdraw(watch.id);
    if (this.#watches.size === 1) this.meter = new Meter();
    this.emit("replaced", watch);
    await this.remove(watch);
  }

  /** Subscribes again to what the broker has refused or ended, since the cause may be gone. */
  retryFailed() {
    for (const watch of this.all) {
      if (!watch.problem || watch.flood || this.#client.subscriptions.has(watch.id)) continue;
      this.#subscribe(watch).catch((error) => { watch.problem = error; }).finally(() => this.emit("list"));
    }
  }

  async remove(watch) {
    this.#watches.delete(watch.id);
    this.#groups.forget(watch.id);
    watch.removed = true;
    this.#ebb(watch);
    this.#changed();
    await this.#leave(watch);
  }

  /** Ends the subscriptions at the broker. The tab still remembers them for restore. */
  suspend() {
    for (const watch of this.all) this.#leave(watch);
  }

  /** Takes a sample of what floods, and all again when that is little. */
  #tide(watch) {
    if (watch.mayFlood && watch.meter.flooded) return this.#sample(watch);
    if (!watch.flood || document.hidden || Date.now() - watch.flood.since < 2000 * window || watch.meter.rate() >= watch.flood.ebbs) return;
    this.#ebb(watch);
    this.#subscribe(watch).catch((error) => { watch.problem = error; }).finally(() => this.emit("list"));
  }

  /** A slow page overflows before it has counted a flood. */
  #relieve() {
    const [busiest] = this.all.sort((a, b) => b.meter.rate() - a.meter.rate());
    if (busiest?.mayFlood && busiest.meter.rate() > 0) this.#sample(busiest);
  }

  #sample(watch) {
    if (this.#isRecorded) return;
    const holding = new Set();
    const failed = (error) => {
      watch.problem = error;
      this.emit("list");
    };
    const sample = (notification) => {
      timeAxis.at(notification, `sample ${watch.id}`); // a separate connection, with its own order
      const skipped = notification.skipped ?? 0;
      watch.unshown += skipped;
      for (const meter of [watch.meter, this.meter]) meter.add(Date.now(), skipped);
      this.#groups.add([watch.id], skipped);
      this.#notified(notification, true);
    };
    const state = (robot, holds) => {
      holding[holds ? "add" : "delete"](robot);
      this.emit("holds", { watch, robot, holds });
    };
    const blinded = (causes) => {
      if (watch.flood) watch.flood.blind = causes;
      this.emit("list");
    };
    this.#leave(watch);
    watch.subscription = null;
    watch.flood = { since: Date.now(), ebbs: isOverloaded() ? slowEbbs : ebbs, holding, blind: [], ends: [this.#floods.sample(watch.spec, sample, failed), this.#floods.states(watch.spec, state, failed, blinded)] };
    this.emit("sampling", watch);
    this.emit("list");
  }

  #ebb(watch) {
    if (!watch.flood) return;
    for (const end of watch.flood.ends) end();
    for (const robot of watch.flood.holding) this.emit("holds", { watch, robot, holds: false });
    watch.flood = null;
  }

  #leave(watch) {
    return watch.subscription?.unsubscribe().catch((error) => { if (error.code !== "closed") console.warn("callboard:", error.message); });
  }

  async #subscribe(watch) {
    const { spec } = watch;
    const wasRecorded = this.#isRecorded;
    let wasFailing = false;
    watch.subscription = await this.#client.subscribe(wasRecorded ? { ...spec, keep: "latest" } : spec, {
      changed: ({ blind }) => {
        const isFailing = blind.some(({ cause }) => cause === "failed");
        if (wasFailing && !isFailing) watch.problem = null;
        wasFailing = isFailing;
        this.emit("list");
      },
      error: (error, ended) => {
        watch.problem = error;
        if (ended) watch.subscription = null;
        this.emit("list");
      },
    });
    watch.problem = null;
    if (watch.removed) await this.#leave(watch); // it went while it was waited for
    else if (this.#isRecorded && !wasRecorded) this.#keepLatest(watch);
  }

  #keepLatest(watch) {
    watch.subscription?.update({ keep: "latest" }).catch((error) => { if (error.code !== "closed") console.warn("callboard:", error.message); });
  }

  #notified(notification, isSample, recorded = null) {
    const matches = [];
    const countedIDs = [];
    for (const { id, state, values, blind } of notification.subscriptions ?? []) {
      const watch = this.#watches.get(id);
      if (!watch) continue;
      if (state !== false) watch.meter.count(recorded?.isPast);
      countedIDs.push(id);
      if (watch.flood && !isSample) watch.unshown++; // showing the backlog would prolong the lag
      else matches.push({ watch, state, values, blind });
    }
    if (countedIDs.length) {
      this.meter.count(recorded?.isPast);
      this.#groups.add(countedIDs, 1);
    }
    matches.sort((a, b) => Number(a.state === false) - Number(b.state === false)); // the first gives the notification its colour and label
    if (matches.length) this.emit("notified", { notification, matches, recorded });
  }

  #changed() {
    this.#store.save(this.all.map(({ spec, colour }) => ({ spec, colour })));
    this.emit("list");
  }

  /** The watch with this condition and these options. */
  #find(spec) {
    const key = (s) => JSON.stringify(sorted({ ...s, id: "" }));
    return this.all.find((w) => key(w.spec) === key(spec));
  }

  #freeId() {
    let n = 1;
    while (this.#watches.has(`w${n}`) || this.#client.subscriptions.has(`w${n}`)) n++;
    return `w${n}`;
  }

  /** The colour that is used least. */
  #freeColour() {
    const used = new Array(colours).fill(0);
    for (const w of this.all) used[w.colour % colours]++;
    return used.indexOf(Math.min(...used));
  }
}

/** An object with its fields in order. */
function sorted(object) { return Object.fromEntries(Object.entries(object).sort(([a], [b]) => (a < b ? -1 : 1))); }
