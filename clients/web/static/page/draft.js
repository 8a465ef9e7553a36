import { Emitter } from "../emitter.js";
import { api } from "./api.js";
import { Meter } from "./watches.js";

const pause = 600; // ms without a key before the broker is asked
const shown = 60; // s that firings are counted over
const lookEvery = 2000; // ms between two looks back, at least
const keepEvery = 45_000; // ms between two requests to keep the past; one holds for 2 min

/**
 * A condition while it is written: the broker tries it, so that what is wrong is
 * shown in place, how many robots match now, and how often it would have fired
 * in the last minute. For that the broker looks back, until the draft has been counted
 * for as long. It has a client of its own, which notifications of it may flood. Event:
 * change.
 */
export class Draft extends Emitter {
  #client;
  #floods;
  #robots;
  #keeping = 0; // timer; 0: the broker keeps no past for this page
  #past = null; // { count, seconds } of the last look back
  #sampled = null; // ends the sample that counts the firings of a flood
  #timer = 0;
  #spec = null; // what is tried, or is to be
  #accepted = null; // the latest spec that the broker accepted
  #step = Promise.resolve();
  #live = []; // subscriptions
  #states = new Map(); // robot → whether the condition holds
  #fired = new Meter();
  #since = 0; // ms
  #fresh = true; // nothing of it has come yet
  error = null; // the broker's
  running = false;

  constructor({ client, floods, robots }) {
    super();
    this.#client = client;
    this.#floods = floods;
    this.#robots = robots;
    setInterval(() => { if (this.running && this.#spec && !this.#sampled && this.#fired.flooded) this.#sample(); }, 500);
    client.on("notification", (n) => this.#notified(n));
  }

  /** Tries a subscription as soon as nobody types; null: nothing. */
  write(spec) {
    clearTimeout(this.#timer);
    if (JSON.stringify(spec) === JSON.stringify(this.#spec) && (this.running || this.error)) return;
    this.#spec = spec;
    if (!spec) return this.#next();
    this.#timer = setTimeout(() => this.#next(), pause);
  }

  /** Forgets the broker's refusal, so that the same draft is tried again. */
  forgetError() { this.error = null; }

  /** Has the broker keep its last minute, or not any longer. */
  keepPast(wanted) {
    const ask = () => api("lookback", { method: "POST" }).catch(() => {}); // then firings are counted from a draft's beginning
    clearInterval(this.#keeping);
    this.#keeping = wanted ? setInterval(ask, keepEvery) : 0;
    if (wanted) ask();
  }

  /** @returns {string} the broker's warning about the current draft, or "" */
  get warning() {
    return this.running && this.#spec && this.#live[0]?.spec.condition === this.#spec.condition ? this.#live[0].warning : "";
  }

  /** @returns {object | null} the current draft, once the broker has accepted it */
  get accepted() { return this.running && this.#accepted === this.#spec ? this.#spec : null; }

  /** How many robots match now, and of how many that is known. */
  get matching() {
    let now = 0;
    for (const state of this.#states.values()) if (state) now++;
    return { now, known: this.#states.size };
  }

  /** How often it would have fired, and in how many s. */
  get firings() {
    return this.#past ?? this.#counted;
  }

  get #counted() {
    const history = this.#fired.history();
    return { count: history.reduce((a, b) => a + b, 0), seconds: Math.min(shown, (performance.now() - this.#since) / 1000) };
  }

  /** Asks again and again, while the broker reads all robots and sees further back than was counted. */
  async #lookBack(spec) {
    const live = this.#live;
    const body = JSON.stringify({ ...spec, op: "subscribe", id: "draft" });
    while (live === this.#live) {
      const asked = performance.now();
      const past = this.#keeping && await api("lookback", { method: "POST", body }).then((a) => a.ok && a.json()).catch(() => null);
      if (live !== this.#live) return;
      const better = past && past.robots >= this.#robots.size && past.seconds > this.#counted.seconds;
      this.#past = better ? { count: past.fired, seconds: past.seconds } : null;
      this.emit("change");
      if (!better) return;
      await new Promise((done) => setTimeout(done, Math.max(lookEvery, 10 * (performance.now() - asked))));
    }
  }

  #next() {
    const spec = this.#spec;
    this.#step = this.#step.then(() => (spec === this.#spec ? this.#try(spec) : null));
  }

  #sample() {
    const fired = this.#live.pop();
    this.#sampled = this.#floods.sample(fired.spec, (n) => this.#fired.add(Date.now(), 1 + (n.skipped ?? 0)), () => {}); // the other one tells of errors
    fired.unsubscribe().catch(() => {}); // it may have ended by itself
  }

  async #try(spec) {
    this.running = false;
    this.#sampled?.();
    this.#sampled = null;
    for (const s of this.#live) await s.unsubscribe().catch(() => {}); // it may have ended by itself
    this.#live = [];
    this.#states = new Map();
    this.#fired = new Meter();
    this.#past = null;
    this.#fresh = true;
    this.error = null;
    if (spec) {
      if (this.#client.status.name === "closed") this.#client.connect();
      const slim = { select: { t: "time", ...spec.select } }; // not the whole reading
      try {
        for (const more of [{ id: "draft.state", trigger: "change", min_interval: 0, keep: "all" }, { id: "draft.fired", keep: "latest" }]) {
          this.#live.push(await this.#client.subscribe({ ...spec, ...slim, ...more }));
        }
        this.#since = performance.now();
        this.running = true;
        this.#accepted = spec;
        this.#lookBack(spec);
      } catch (error) {
        if (spec === this.#spec) this.error = error;
      }
    }
    this.emit("change");
  }

  /** Of the firings that waited only the newest comes; skipped are those before it. */
  #notified(n) {
    for (const { id, state } of n.subscriptions ?? []) {
      if (id === "draft.state") this.#states.set(n.robot, state === true);
      else this.#fired.add();
    }
    if (!this.#fresh && n.skipped) this.#fired.add(Date.now(), n.skipped);
    this.#fresh = false; // what was skipped before the first is an older draft's
  }
}
