import { Emitter } from "../emitter.js";
import { Clocks, isUnixTime } from "./clocks.js";
import { clock, fixed, minutes } from "./format.js";

const [minSpan, maxSpan] = [500, 24 * 3600_000];
const longestStep = 1; // s, of a simulation
const steps = [0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1800, 3600, 7200, 14_400].map((s) => s * 1000);

/** @typedef {{robot: string, interface: string, index: number, time: number | null, subscriptions?: {id: string}[]}} Stamped */

/**
 * Returns the label of a recording's first reading, in s. A simulation's first reading comes one step after 0, and
 * keeps its time, so that labels agree with the times that commands print. Other recordings count from their start.
 * @param {number} start the time of that reading, in s
 */
export function firstLabel(start = 0) { return start > 0 && start <= longestStep ? start : 0; }

/**
 * The web UI's one clock, with the visible range and the cursor. Axis time is reading time in ms, so it pauses and
 * speeds up with the robots. It runs backward only in a replay, where a seek can deliver the same times again.
 * Events: range (pan or zoom; poll `range` while following), cursor, format (labels have changed).
 */
export class TimeAxis extends Emitter {
  #clocks = new Clocks();
  /** @type {WeakMap<Stamped, number>} */
  #placed = new WeakMap();
  /** @type {{zero: number, now: number, playing: boolean} | null} */
  #replay = null;
  #span = 60_000;
  /** @type {number | null} null follows now */
  #end = null;
  /** @type {number | null} */
  #cursor = null;

  /** The time of the newest reading, or the position of the replay. */
  get now() { return this.#replay?.now ?? this.#clocks.now; }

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

  /** Advances the clock with a reading of the map, which keeps no backlog. @param {Stamped} n @param {string} stream */
  observe(n, stream) { return this.#place(n, stream, true); }

  /** @param {Stamped} n @param {string} stream @param {boolean} live */
  #place(n, stream, live) {
    const time = (n.time ?? NaN) * 1000;
    if (!(Math.abs(time) < 1e14)) return this.now; // missing or corrupt
    if (!this.#replay) return this.#clocks.place({ robot: n.robot, stream: `${stream} ${n.interface}:${n.index}`, time, live }, performance.now());
    if (live && this.#replay.playing) this.#replay.now = Math.max(this.#replay.now, time);
    return time;
  }

  /** Adopts the clock of a replay. @param {{start?: number, at: number, length: number, playing: boolean}} state in s */
  replaying({ start = 0, at, length, playing }) {
    if (isUnixTime(length * 1000)) return; // it mixes simulated and Unix time, so its clocks need aligning
    const first = !this.#replay;
    this.#replay = { zero: (start - firstLabel(start)) * 1000, now: (start + at) * 1000, playing };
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

  /** The number behind a label, in s: the position in a replay, otherwise reading time. @param {number} at */
  seconds(at) { return (this.#replay ? at - this.#replay.zero : this.#clocks.reading(at)) / 1000; }

  /** Formats as 1:05.3 (replay), 14:02:07.3 (Unix time) or 65.3 s. @param {number} at @param {number} digits @returns {string} */
  format(at, digits = 1) {
    const ms = Math.round(this.seconds(at) * 1000);
    if (this.#replay) return minutes(ms / 1000, digits);
    if (!isUnixTime(ms)) return `${fixed(ms / 1000, digits)} s`;
    return clock(ms) + (digits ? `.${String(ms % 1000).padStart(3, "0").slice(0, digits)}` : "");
  }

  /** Round times in the visible range. @param {number} most @returns {{at: number, label: string}[]} */
  ticks(most) {
    const { from, to } = this.range;
    const step = steps.find((s) => (to - from) / s <= most) ?? maxSpan / 2;
    const zero = to - this.seconds(to) * 1000;
    const ticks = [];
    for (let at = zero + Math.ceil((from - zero) / step) * step; at <= to; at += step) {
      const ms = Math.round(this.seconds(at) * 1000);
      const label = this.format(at, step < 1000 ? 1 : 0);
      if (ms >= 0) ticks.push({ at, label: isUnixTime(ms) ? label.replace(/^.* /, "") : label });
    }
    return ticks;
  }
}

export const timeAxis = new TimeAxis();

/** An axis that shows a whole recording, or the part that is zoomed in on. `range.following` means the whole. */
export class RecordingAxis extends TimeAxis {
  #whole;
  #range;

  /** @param {{start: number, length: number}} state in s */
  constructor({ start, length }) {
    super();
    this.replaying({ start, length, at: length, playing: false });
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
