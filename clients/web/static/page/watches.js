import { Emitter } from "../emitter.js";
import { ebbs, floods } from "./flood.js";
import { isOverloaded, Lag } from "./lag.js";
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
 * state, values}]}, holds {watch, robot, holds} of one that floods, sampling (a watch).
 */
export class Watches extends Emitter {
  #client;
  #store;
  #floods;
  #watches = new Map(); // id → Watch
  #startsWithLatest = false;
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
    client.on("notification", (n) => this.#notified(n, false));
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

  /** Makes all subscriptions, present and future, test the latest readings. A paused replay sends no others. */
  startWithLatest() {
    this.#startsWithLatest = true;
    for (const watch of this.all) this.#testLatest(watch);
  }

  /** Subscribes; rejects with the broker's error, and then nothing is kept. */
  async add(spec) {
    const watch = new Watch({ ...spec, id: this.#freeId() }, this.#freeColour());
    await this.#subscribe(watch);
    this.#watches.set(watch.id, watch);
    this.#changed();
    return watch;
  }

  /** Subscribes unless that is there; what is wrong is shown at its card. */
  want(spec) {
    const same = (a, b) => JSON.stringify(sorted(a)) === JSON.stringify(sorted(b));
    if (this.all.some((w) => same({ ...w.spec, id: "" }, { ...spec, id: "" }))) return;
    const watch = new Watch({ ...spec, id: this.#freeId() }, this.#freeColour());
    this.#watches.set(watch.id, watch);
    this.#subscribe(watch).catch((error) => { watch.problem = error; }).finally(() => this.#changed());
    this.#changed();
  }

  /** Changes condition and options; rejects with the broker's error, and then nothing is changed. */
  async change(watch, spec) {
    const changes = { robots: [], trigger: "every", min_interval: 0, for: 0, select: {}, keep: "all", ...spec };
    if (this.#startsWithLatest) changes.initial = true;
    if (watch.subscription) await watch.subscription.update(changes);
    const whole = { ...spec, id: watch.id };
    if (!watch.subscription) await this.#subscribe(watch, whole);
    this.#ebb(watch);
    watch.spec = whole;
    watch.problem = null;
    this.#changed();
  }

  async remove(watch) {
    this.#watches.delete(watch.id);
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

  async #subscribe(watch, spec = watch.spec) {
    const isInitial = this.#startsWithLatest;
    watch.subscription = await this.#client.subscribe(isInitial ? { ...spec, initial: true } : spec, {
      changed: () => this.emit("list"),
      error: (error, ended) => {
        watch.problem = error;
        if (ended) watch.subscription = null;
        this.emit("list");
      },
    });
    if (watch.removed) await this.#leave(watch); // it went while it was waited for
    else if (this.#startsWithLatest && !isInitial) this.#testLatest(watch);
  }

  /** Has the broker test the latest readings, unless that could repeat a notification. */
  #testLatest(watch) {
    if (watch.meter.total > 0) return;
    watch.subscription?.update({ initial: true }).catch((error) => { if (error.code !== "closed") console.warn("callboard:", error.message); });
  }

  #notified(notification, isSample) {
    const matches = [];
    let isCounted = false;
    for (const { id, state, values, blind } of notification.subscriptions ?? []) {
      const watch = this.#watches.get(id);
      if (!watch) continue;
      watch.meter.add();
      isCounted = true;
      if (watch.flood && !isSample) watch.unshown++; // showing the backlog would prolong the lag
      else matches.push({ watch, state, values, blind });
    }
    if (isCounted) this.meter.add();
    if (matches.length) this.emit("notified", { notification, matches });
  }

  #changed() {
    this.#store.save(this.all.map(({ spec, colour }) => ({ spec, colour })));
    this.emit("list");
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
