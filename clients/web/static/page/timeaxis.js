import { Emitter } from "../emitter.js";
import { Clocks, isUnixTime } from "./clocks.js";
import { clock, fixed } from "./format.js";

const [minSpan, maxSpan] = [500, 24 * 3600_000];
const steps = [0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1800, 3600, 7200, 14_400].map((s) => s * 1000);

/** @typedef {{robot: string, interface: string, index: number, time: number | null, subscriptions?: {id: string}[]}} Stamped */

/**
 * The web UI's one clock, with the visible range and the cursor. Axis time is reading time in ms, so it pauses and
 * speeds up with the robots. In a replay, it is the recording's timeline, and labels are the timestamps of `query`.
 * Events: range (pan or zoom; poll `range` while following), cursor, format (labels have changed).
 */
export class TimeAxis extends Emitter {
  #clocks = new Clocks();
  /** @type {WeakMap<Stamped, number>} */
  #placed = new WeakMap();
  /** @type {{now: number, trials: import("./trials.js").Trials} | null} */
  #replay = null;
  /** @type {{robots: Set<string>, now: number} | null} while the open world is paused */
  #still = null;
  #span = 60_000;
  /** @type {number | null} null follows now */
  #end = null;
  /** @type {number | null} */
  #cursor = null;

  /** The time of the newest reading, or the position of the replay. */
  get now() { return this.#replay?.now ?? this.#still?.now ?? this.#clocks.now; }

  /** Lets only the readings of a paused world advance the clock. @param {string[]} robots none: all readings do */
  standStill(robots) { this.#still = robots.length ? { robots: new Set(robots), now: this.now } : null; }

  /** Whether time can run backward. */
  get seekable() { return this.#replay !== null; }

  get range() {
    const to = this.#end ?? this.now;
    return { from: to - this.#span, to, following: this.#end === null };
  }

  get cursor() { return this.#cursor; }

  /** @param {number | null} at null hides the cursor */
  setCursor(at) {
    if (at === this.#cursor) return;
    this.#cursor = at;
    this.emit("cursor", at);
  }

  /**
   * Returns a notification's axis time. The first call must be made in order of arrival.
   * @param {Stamped} n
   * @param {string} stream names the ordered stream that delivered it
   */
  at(n, stream = n.subscriptions?.[0]?.id ?? "") {
    const at = this.#placed.get(n) ?? this.#place(n, stream, false);
    this.#placed.set(n, at);
    return at;
  }

  /** Sets the axis time of a notification whose place the viewer has found. @param {Stamped} n @param {number} at */
  pin(n, at) { if (this.#replay) this.#placed.set(n, at); }

  /** The starts of a recording's later trials. @returns {{at: number, trial: number}[]} */
  get boundaries() { return this.#replay?.trials.boundaries.map(({ from, trial }) => ({ at: from * 1000, trial })) ?? []; }

  /** Advances the clock with a reading of the map, which keeps no backlog. @param {Stamped} n @param {string} stream */
  observe(n, stream) {
    const at = this.#place(n, stream, true);
    if (this.#still?.robots.has(n.robot)) this.#still.now = Math.max(this.#still.now, at);
    return at;
  }

  /** @param {Stamped} n @param {string} stream @param {boolean} live */
  #place(n, stream, live) {
    const time = (n.time ?? NaN) * 1000;
    if (!(Math.abs(time) < 1e14)) return this.now; // missing or corrupt
    if (!this.#replay) return this.#clocks.place({ robot: n.robot, stream: `${stream} ${n.interface}:${n.index}`, time, live }, performance.now());
    return time - 1000 * this.#replay.trials.at(this.now / 1000, n.robot).offset;
  }

  /** Adopts the clock of a replay. @param {{time: number, length: number, trials: import("./trials.js").Trials}} replay in s */
  replaying({ time, length, trials }) {
    if (isUnixTime(length * 1000)) return; // it mixes simulated and Unix time, so its clocks need aligning
    const first = !this.#replay;
    this.#replay = { now: time * 1000, trials };
    if (first) this.emit("format", null);
  }

  /** Ends the range at a time; null follows now. @param {number | null} end */
  look(end) {
    this.#end = end;
    this.emit("range", this.range);
  }

  /** @param {number} ms */
  pan(ms) {
    const end = this.range.to + ms;
    this.look(end >= this.now ? null : end);
  }

  /** @param {number} factor @param {number} about stays in place, unless the range follows now */
  zoom(factor, about = this.range.to - this.#span / 2) {
    const span = Math.min(maxSpan, Math.max(minSpan, this.#span * factor));
    const end = this.#end === null ? null : Math.min(this.now, about + ((this.#end - about) * span) / this.#span);
    this.#span = span;
    this.look(end);
  }

  /** The timestamp behind a label, in s. @param {number} at */
  seconds(at) { return this.#replay ? this.#replay.trials.timestamp(at / 1000) : this.#clocks.reading(at) / 1000; }

  /** Formats a notification's time. In a replay, that is its own timestamp, as its world may have another clock. @param {{at: number, time?: number | null}} entry */
  label({ at, time }) { return this.#replay ? `${fixed(time ?? this.seconds(at), 3)} s` : this.format(at, 2); }

  /** Formats as 14:02:07.3 (Unix time, except in a replay) or 65.3 s. @param {number} at @param {number} digits @returns {string} */
  format(at, digits = 1) {
    const ms = Math.round(this.seconds(at) * 1000);
    if (this.#replay) return `${fixed(ms / 1000, digits > 1 ? 3 : digits)} s`;
    if (!isUnixTime(ms)) return `${fixed(ms / 1000, digits)} s`;
    return clock(ms) + (digits ? `.${String(ms % 1000).padStart(3, "0").slice(0, digits)}` : "");
  }

  /** Round times in the visible range. @param {number} most @returns {{at: number, label: string}[]} */
  ticks(most) {
    const { from, to } = this.range;
    const hasLongLabels = this.#replay !== null && isUnixTime(this.seconds(to) * 1000);
    const step = steps.find((s) => (to - from) / s <= (hasLongLabels ? most * 0.7 : most)) ?? maxSpan / 2;
    const restarts = this.#replay?.trials.main.slice(1).map((stretch) => stretch.from * 1000) ?? [];
    const edges = [from, ...restarts.filter((at) => at > from && at < to), to];
    /** @type {{at: number, label: string}[]} */
    const ticks = [];
    for (let i = 1; i < edges.length; i++) {
      const middle = (edges[i - 1] + edges[i]) / 2;
      const zero = this.#replay ? middle - this.seconds(middle) * 1000 : to - this.seconds(to) * 1000;
      const end = i === edges.length - 1 ? to : edges[i] - 1;
      for (let at = zero + Math.ceil((edges[i - 1] - zero) / step) * step; at <= end; at += step) {
        const ms = Math.round(this.seconds(at) * 1000);
        const label = this.format(at, step < 1000 ? 1 : 0);
        const isCrowded = at - (ticks.at(-1)?.at ?? -Infinity) < 0.7 * step;
        if (ms >= 0 && !isCrowded) ticks.push({ at, label: isUnixTime(ms) && !this.#replay ? label.replace(/^.* /, "") : label });
      }
    }
    return ticks;
  }
}

export const timeAxis = new TimeAxis();

/** An axis that shows a whole recording, or the part that is zoomed in on. `range.following` means the whole. */
export class RecordingAxis extends TimeAxis {
  #whole;
  #range;

  /** @param {{start: number, length: number}} state in s @param {import("./trials.js").Trials} trials */
  constructor({ start, length }, trials) {
    super();
    this.replaying({ time: start + length, length, trials });
    this.#range = this.#whole = { from: start * 1000, to: start * 1000 + Math.max(minSpan, length * 1000), following: true };
  }

  get range() { return this.#range; }

  /** Shows the whole recording. */
  look() { this.#show(0, Infinity); }

  /** @param {number} ms */
  pan(ms) { this.#show(this.#range.from + ms, this.#range.to - this.#range.from); }

  /** @param {number} factor @param {number} about stays in place */
  zoom(factor, about = this.cursor ?? (this.#range.from + this.#range.to) / 2) {
    const { from, to } = this.#range;
    const span = Math.max(minSpan, (to - from) * factor);
    this.#show(about - ((about - from) * span) / (to - from), span);
  }

  /** @param {number} start @param {number} span */
  #show(start, span) {
    const [whole, before] = [this.#whole, this.#range];
    const from = Math.max(whole.from, Math.min(start, whole.to - span));
    this.#range = span >= whole.to - whole.from ? whole : { from, to: from + span, following: false };
    if (this.#range !== before) this.emit("range", this.#range);
  }
}
