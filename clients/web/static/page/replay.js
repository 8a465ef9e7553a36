import { api } from "./api.js";
import { Emitter } from "../emitter.js";
import { byId, h, setText, throttled } from "./dom.js";
import { text } from "./text.js";
import { timeAxis } from "./timeaxis.js";
import { Trials } from "./trials.js";

const period = 500; // ms between looks at how it goes
const playingPeriod = 150; // ms between them during playback, which the notifications follow
const speeds = [0.25, 0.5, 1, 2, 4, 8, 16, 0]; // 0: as fast as possible
const rowHeight = 9; // px
const thumbWidth = 16; // px, of the slider
const mostRows = 8;
const maxMiss = 0.002; // s by which rounding may move a position

/**
 * The recorded run that the broker replays, if it does: play, pause, a slider to
 * seek with, the speed; and below the slider what the user's conditions found in
 * the whole run. Events: change (of the position, or of whether it plays), seek (by the user),
 * state (after each answer), ready (once, if the viewer can plot the recording),
 * retry (failed requests may be repeated). Until the trials are known, only the controls work.
 */
export class Replay extends Emitter {
  #watches;
  #theme;
  #words;
  #state = null; // as /api/replay gives it
  #wanted = null; // {timestamp, trial}, to be gone to
  #changes = 0; // that were requested or answered; a look that one overtakes is outdated
  /** @type {Trials | null} known before the first event */
  trials = null;
  #hasAskedTrials = false;
  #shown = null; // the state of the latest events
  #isReloading = false;
  #held = false; // somebody drags the slider
  #found = new Map(); // Watch → {key, marks, notifications, error}
  #canvas = byId("replay-marks");
  #slider = byId("replay-at");
  #sought = 0; // s; an answer may move the slider before the seek is sent
  #seek = throttled(120, () => this.#goTo(this.#sought));

  constructor({ watches, theme, words }) {
    super();
    this.#watches = watches;
    this.#theme = theme;
    this.#words = words;
    words.on("change", () => this.#look());
    watches.on("list", () => this.#search());
    theme.on("change", () => this.#paint());
    byId("replay-retry").addEventListener("click", () => this.#retry());
    byId("replay-play").addEventListener("click", () => this.toggle());
    this.#slider.addEventListener("input", () => {
      this.#held = true;
      this.#sought = Number(this.#slider.value);
      this.#tell(this.#sought);
      this.#seek();
    });
    this.#slider.addEventListener("change", () => { this.#held = false; });
    byId("replay-speed").addEventListener("change", (e) => this.#change({ speed: Number(e.target.value) }));
    this.#canvas.addEventListener("click", (e) => this.#goTo((e.offsetX / this.#canvas.clientWidth) * this.#state.length));
    new ResizeObserver(() => this.#paint()).observe(this.#canvas);
    this.#poll();
  }

  /** How it goes, and how much was found, for tests; null: nothing is replayed. */
  get view() { return this.#shown && { ...this.#shown, found: [...this.#found.values()].map((f) => f.marks.length) }; }

  /** Pauses at a timestamp, as soon as it is known that there is a recording. @param {number} timestamp in s @param {number | null} trial */
  begin(timestamp, trial) {
    this.#wanted = { timestamp, trial };
    if (this.#shown) this.#arrive();
  }

  /** The playback position, in s on the timeline. */
  get time() { return this.trials.round(this.#state.start + this.#state.at); }

  /** Goes to a time of the timeline. @param {number} time in s @param {boolean} [playing] default: as before */
  seek(time, playing) { this.#goTo(time - this.#state.start, playing); }

  /** Plays or pauses. @returns {boolean} whether there is a recording */
  toggle() {
    if (this.#state) this.#change({ playing: !this.#state.playing });
    return this.#state !== null;
  }

  /** Shows why a request has failed, until the event retry. @param {string} message */
  fail(message) {
    setText(byId("replay-problem"), message);
    byId("replay-retry").hidden = false;
  }

  #retry() {
    setText(byId("replay-problem"), "");
    if (byId("replay-retry").hidden) return;
    byId("replay-retry").hidden = true;
    this.#findTrials();
    if (this.#shown) this.emit("retry");
  }

  /** @param {number} at s since the start @param {boolean} [playing] */
  #goTo(at, playing) {
    this.emit("seek");
    this.#change({ at: Math.max(0, at), playing });
  }

  async #arrive() {
    if (!this.#wanted) return;
    const { timestamp, trial } = this.#wanted;
    this.#wanted = null;
    const time = this.trials.place(timestamp, trial);
    if (time === null) return setText(byId("replay-problem"), text.replay.noTrial(trial));
    const state = await this.#change({ at: Math.max(0, time - this.#state.start), playing: false });
    if (!state) return;
    const isClamped = Math.abs(state.start + state.at - time) > maxMiss;
    const isOtherTrial = this.trials.at(time).trial !== (trial ?? this.trials.main[0].trial);
    if (isClamped || isOtherTrial) setText(byId("replay-problem"), text.replay.noTime(timestamp, this.trials.main.length > 1 ? trial ?? this.trials.main[0].trial : null));
  }

  /** @param {string} path below /api @param {object} [body] @param {AbortSignal} [signal] */
  async ask(path, body, signal) {
    const answer = await api(path, body && { method: "POST", body: JSON.stringify(body), signal });
    const result = await answer.json();
    if (!answer.ok) throw new Error(result.message ?? answer.statusText);
    return result;
  }

  async #poll() {
    for (;;) {
      await new Promise((done) => setTimeout(done, this.#state?.playing ? playingPeriod : period));
      if (!document.hidden) await this.#look();
    }
  }

  async #look() {
    if (!this.#words.extras.includes("replay")) {
      if (this.#state) this.#reload(null);
      return;
    }
    try {
      const changes = this.#changes;
      const state = await this.ask("replay");
      if (state.playing && state.speed === 0 && this.trials) state.readings = await this.#readingsAt(state);
      if (changes === this.#changes) this.#take(state);
    } catch {
      // the broker is gone; the masthead says so
    }
  }

  /**
   * At the highest speed, the broker's readings are far from the slider, so a position is shown together with the viewer's.
   * @param {{start: number, at: number}} state
   * @returns {Promise<import("./moment.js").Placed[] | null>} null after a failure; Moment then asks again, and reports it
   */
  #readingsAt({ start, at }) { return this.ask("replay/moment", { at: this.trials.round(start + at) }).catch(() => null); }

  async #findTrials() {
    if (this.#hasAskedTrials) return;
    this.#hasAskedTrials = true;
    try {
      this.trials = new Trials(await this.ask("replay/stretches", {}));
    } catch (error) {
      this.#hasAskedTrials = false;
      this.fail(text.replay.noTrials(error.message));
      return;
    }
    this.#take(this.#state);
  }

  /**
   * Starts again after the viewer was replaced, since most parts of the web UI keep results of its recording.
   * @param {{files: string[]} | null} state of the new viewer; null: the address now has a live broker
   */
  #reload(state) {
    if (this.#isReloading) return;
    this.#isReloading = true;
    if (String(state?.files) !== String(this.#state.files)) {
      const said = new URLSearchParams(location.hash.slice(1));
      for (const key of ["at", "trial", "match", "until", "robot", "world", "map"]) said.delete(key);
      history.replaceState(null, "", `#${said}`);
    }
    location.reload();
  }

  /** Returns the viewer's new state, or null if the request has failed or a later one has replaced it. */
  async #change(what) {
    try {
      const changes = ++this.#changes;
      const state = await this.ask("replay", what);
      if (changes !== this.#changes) return null;
      this.#changes++;
      this.#take(state);
      this.#retry();
      return state;
    } catch (error) {
      setText(byId("replay-problem"), error.message);
      return null;
    }
  }

  #take(state) {
    const before = this.#state;
    if (before && before.viewer !== state.viewer) return this.#reload(state);
    this.#state = state;
    if (!before) this.#findTrials();
    byId("replay").hidden = false;
    this.#slider.max = String(state.length);
    if (!this.#held) this.#slider.value = String(state.at);
    this.#tell(this.#held ? Number(this.#slider.value) : state.at);
    const play = byId("replay-play");
    const label = state.playing ? text.replay.pause : text.replay.play;
    if (play.getAttribute("aria-label") !== label) {
      play.setAttribute("aria-label", label);
      play.title = label;
      play.querySelector("use").setAttribute("href", state.playing ? "#i-pause" : "#i-play");
    }
    if (before?.speed !== state.speed) showSpeed(state.speed);
    const files = state.files.map((f) => f.split(/[\\/]/).at(-1)).join(", ");
    setText(byId("replay-files"), state.searched < 1 ? `${files} · ${text.recorded.reading(state.searched)}` : files);
    if (this.trials) this.#announce(state);
  }

  #announce(state) {
    const before = this.#shown;
    this.#shown = state;
    timeAxis.replaying({ time: this.time, length: state.length, trials: this.trials });
    if (!before) {
      this.#watches.followRecording();
      this.#search();
      this.#arrive();
      if (timeAxis.seekable && state.searched !== undefined) this.emit("ready");
    }
    this.emit("state");
    if (before?.at !== state.at || before?.playing !== state.playing) this.emit("change");
    this.#paint();
  }

  #tell(at) {
    const { start, length } = this.#state;
    const { trials } = this;
    if (!trials) return setText(byId("replay-time"), this.#hasAskedTrials ? text.replay.findingTrials : "");
    const timestamp = trials.timestamp(start + at);
    const said = trials.main.length > 1 ? text.replay.inTrial(timestamp, trials.at(start + at).trial, trials.main.at(-1).trial) : text.replay.at(timestamp, trials.timestamp(start + length));
    setText(byId("replay-time"), said);
    this.#slider.setAttribute("aria-valuetext", said);
  }

  /** Asks what each subscription would have been told of the whole run. */
  #search() {
    if (!this.#shown) return;
    const watches = this.#watches.all;
    for (const watch of this.#found.keys()) if (!watches.includes(watch)) this.#found.delete(watch);
    for (const watch of watches) {
      const { condition, robots, devices, trigger, min_interval, for: held } = watch.spec;
      const asked = JSON.parse(JSON.stringify({ condition, robots, devices, trigger, min_interval, for: held }));
      const key = JSON.stringify(asked);
      if (this.#found.get(watch)?.key === key) continue;
      this.#found.set(watch, { key, marks: [], notifications: 0, searching: true });
      this.#searchFor(watch, key, asked);
    }
    this.#paint();
  }

  async #searchFor(watch, key, asked) {
    let found;
    try {
      const { marks, notifications, more } = await this.ask("replay/found", asked);
      found = { key, marks, notifications, more };
    } catch (error) {
      found = { key, marks: [], notifications: 0, error: error.message };
    }
    if (this.#found.get(watch)?.key !== key) return; // it has changed meanwhile
    this.#found.set(watch, found);
    this.#paint();
  }

  /** A row for each subscription, as long as the slider. */
  #paint() {
    if (!this.#shown) return;
    const rows = [...this.#found].slice(0, mostRows);
    const canvas = this.#canvas;
    const height = Math.max(rows.length, this.trials.boundaries.length ? 1 : 0) * rowHeight;
    canvas.style.width = `${this.#slider.clientWidth - thumbWidth}px`; // below the slider
    canvas.style.height = `${height}px`;
    const ratio = window.devicePixelRatio || 1;
    const width = canvas.clientWidth;
    const [w, high] = [Math.round(width * ratio), Math.round(height * ratio)];
    if (canvas.width !== w || canvas.height !== high) [canvas.width, canvas.height] = [w, high];
    const c = canvas.getContext("2d");
    c.setTransform(ratio, 0, 0, ratio, 0, 0);
    c.clearRect(0, 0, width, height);
    const scale = width / Math.max(this.#state.length, 1e-9);
    rows.forEach(([watch, { marks }], i) => {
      c.fillStyle = this.#theme["grid-strong"];
      c.fillRect(0, i * rowHeight + rowHeight / 2, width, 1);
      c.fillStyle = this.#theme.colour(watch.colour);
      for (const m of marks) c.fillRect(m.from * scale - 1, i * rowHeight + 1, Math.max(2, (m.to - m.from) * scale + 1), rowHeight - 2);
    });
    c.fillStyle = this.#theme["ink-3"];
    for (const { from } of this.trials.boundaries) c.fillRect(Math.round((from - this.#state.start) * scale) - 1, 0, 3, height);
    c.fillStyle = this.#theme.ink;
    c.fillRect(this.#state.at * scale, 0, 1, height);
    setText(byId("replay-found"), rows.map(([watch, f]) => `${watch.spec.condition}: ${f.searching ? text.replay.searching : f.error ?? text.replay.found(f.notifications, f.marks.length, f.more)}`).join("; "));
    canvas.setAttribute("aria-label", byId("replay-found").textContent || text.replay.none);
  }
}

/** Fills the speed selector. It has the current speed too, which may be any number. @param {number} current */
function showSpeed(current) {
  const offered = [...new Set([...speeds, current])].sort((a, b) => (a || Infinity) - (b || Infinity));
  byId("replay-speed").replaceChildren(...offered.map((s) => h("option", { value: String(s) }, text.replay.speed(s))));
  byId("replay-speed").value = String(current);
}
