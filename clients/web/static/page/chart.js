import uPlot from "../lib/uplot/uPlot.esm.js";
import { axisLabel, colourOf, dashes, isDiscrete } from "./linestyle.js";
import { timeAxis } from "./timeaxis.js";

/** @import { Trace } from "./trace.js" */
/** @typedef {{robot: string, trace: Trace, colour: number, valueIndex: number, commanded?: boolean}} Line */
/** @typedef {{lines: Line[], thresholds: number[], thresholdLabels?: string[], unit: string, marks?: () => {at: number, colour: string, label?: string}[]}} Content marks are vertical lines in a theme colour */

/** Draws traces on a time axis with uPlot, and pans, zooms and moves the cursor. */
export class Chart {
  #element;
  #theme;
  #axis;
  #seek;
  #unlisten;
  /** @type {any} a uPlot, whose module has no type declarations */
  #plot = null;
  #key = "";
  /** @type {Content} */
  #content = { lines: [], thresholds: [], unit: "" };
  /** @type {{at: number, value: number, colour: number}[]} samples without a neighbour to draw a line to */
  #dots = [];

  /**
   * @param {HTMLElement} element
   * @param {Record<string, any>} theme
   * @param {import("./timeaxis.js").TimeAxis} axis
   * @param {((at: number) => void) | null} seek takes the time of a click
   */
  constructor(element, theme, axis = timeAxis, seek = null) {
    this.#axis = axis;
    this.#seek = seek;
    this.#element = element;
    this.#theme = theme;
    let lastX = 0;
    let dragged = false;
    element.addEventListener("click", (e) => { if (!dragged) seek?.(this.#timeAt(e.clientX)); });
    element.addEventListener("pointerdown", (e) => {
      element.setPointerCapture(e.pointerId);
      lastX = e.clientX;
      dragged = false;
      this.#axis.setCursor(this.#timeAt(e.clientX));
    });
    element.addEventListener("pointermove", (e) => {
      if (!element.hasPointerCapture(e.pointerId)) this.#axis.setCursor(this.#timeAt(e.clientX));
      else if (Math.abs(e.clientX - lastX) > 3) {
        dragged = true;
        this.#axis.pan(this.#timeAt(lastX) - this.#timeAt(e.clientX));
        lastX = e.clientX;
      }
    });
    element.addEventListener("pointerleave", (e) => { if (e.pointerType === "mouse") this.#axis.setCursor(null); });
    element.addEventListener("blur", () => this.#axis.setCursor(null));
    element.addEventListener("wheel", (e) => {
      e.preventDefault();
      this.#axis.zoom(Math.exp(Math.max(-240, Math.min(240, e.deltaY)) * 0.003), this.#timeAt(e.clientX));
    }, { passive: false });
    element.addEventListener("keydown", (e) => this.#keydown(e));
    this.#unlisten = axis.on("cursor", () => this.redraw());
  }

  /** Draws the cursor and the marks again. */
  redraw() { if (this.#element.clientWidth && this.#plot?.status) this.#plot.redraw(false); }

  destroy() {
    this.#unlisten();
    this.#plot?.destroy();
  }

  /** @param {Content} content */
  draw(content) {
    this.#content = content;
    const { from, to } = this.#axis.range;
    const tables = content.lines.map(({ trace }) => trace.columns(from, to));
    this.#dots = tables.flatMap(([times, values], line) => values.flatMap((value, i) => (
      value !== null && (values[i - 1] ?? values[i + 1] ?? null) === null ? [{ at: times[i], value, colour: colourOf(content.lines[line], content.lines) }] : [])));
    // The first series is invisible, and keeps the axes and thresholds in view without data.
    const library = /** @type {any} */ (uPlot);
    const data = library.join([[[from, to], [null, null]], ...tables]);
    const options = this.#options();
    const key = JSON.stringify(options);
    if (key === this.#key) return this.#plot.setData(data);
    this.#key = key;
    this.#plot?.destroy();
    this.#plot = new library(options, data, this.#element);
  }

  #options() {
    const theme = this.#theme;
    const font = `500 11px ${theme.font}`;
    const axis = { font, stroke: theme["ink-2"], grid: { stroke: theme["grid-strong"], width: 1 }, ticks: { show: false } };
    const ticks = () => this.#axis.ticks((this.#element.clientWidth - 68) / 76);
    /** @param {unknown} _ @param {number | null} min @param {number | null} max */
    const range = (_, min, max) => {
      const all = [min, max, ...this.#content.thresholds].filter((v) => v !== null);
      const [low, high] = all.length ? [Math.min(...all), Math.max(...all)] : [0, 1];
      const margin = high - low > Math.max(1e-12, Math.abs(high) * 1e-9) ? (high - low) * 0.12 : Math.max(0.1, Math.abs(high) * 0.1);
      return [low - margin, high + margin];
    };
    // In a recording, the time axis has the ends of the slider: see past.css.
    return {
      width: this.#element.clientWidth, height: this.#element.clientHeight, padding: [8, this.#seek ? 16 : 8, 0, 0],
      legend: { show: false }, cursor: { show: false },
      scales: { x: { time: false, range: () => [this.#axis.range.from, this.#axis.range.to] }, y: { range } },
      axes: [
        { ...axis, size: 22, splits: () => ticks().map((t) => t.at), values: () => ticks().map((t) => (this.#fits(t.at) ? t.label : "")) },
        {
          ...axis, label: this.#content.unit || " ", labelFont: font, labelSize: 14, space: 20,
          values: (/** @type {unknown} */ _, /** @type {number[]} */ splits) => splits.map(axisLabel),
          size: (/** @type {unknown} */ _, /** @type {string[] | null} */ labels) => Math.max(this.#seek ? 58 : 46, ...(labels ?? []).map((l) => 7 * l.length + 5)),
        },
      ],
      series: [{}, {}, ...this.#content.lines.map((line) => this.#series(line))],
      hooks: { draw: [() => this.#overlay()] },
    };
  }

  /** @param {Line} line */
  #series(line) {
    const { commanded, valueIndex, trace } = line;
    const dash = commanded && valueIndex === 0 ? [4, 2] : dashes[valueIndex];
    const stepped = isDiscrete(trace); // also a key of the result, because the comparison of options skips functions
    return {
      stroke: commanded ? this.#theme.ink : this.#theme.colour(colourOf(line, this.#content.lines)),
      dash: dash.map((length) => length * devicePixelRatio),
      width: 1.5,
      points: { show: false },
      stepped,
      ...(stepped && { paths: /** @type {any} */ (uPlot).paths.stepped({ align: 1 }) }),
    };
  }

  /** Reports whether a tick's label ends before the right edge. @param {number} at */
  #fits(at) {
    const { from, to } = this.#axis.range;
    return ((to - at) / (to - from)) * this.#element.clientWidth > 20;
  }

  /** Draws single samples, thresholds and the cursor. */
  #overlay() {
    const plot = this.#plot;
    const { ctx: c, bbox: { left, top, width, height } } = plot;
    const px = devicePixelRatio;
    c.save();
    c.beginPath();
    c.rect(left, 0, width + 2 * px, top + height);
    c.clip();
    for (const { at, value, colour } of this.#dots) {
      c.fillStyle = this.#theme.colour(colour);
      c.fillRect(plot.valToPos(at, "x", true) - 2 * px, plot.valToPos(value, "y", true) - 2 * px, 4 * px, 4 * px);
    }
    Object.assign(c, { fillStyle: this.#theme.ink, font: `500 ${11 * px}px ${this.#theme.font}`, textAlign: "left", textBaseline: "bottom" });
    /** @type {{y: number, right: number}[]} */
    const labels = [];
    for (const [i, threshold] of this.#content.thresholds.entries()) {
      const y = Math.round(plot.valToPos(threshold, "y", true));
      for (let x = left; x < left + width; x += 9 * px) c.fillRect(x, y, 5 * px, px);
      const label = this.#content.thresholdLabels?.[i] ?? `${axisLabel(threshold)} ${this.#content.unit}`;
      const overlapping = labels.filter((other) => Math.abs(other.y - y) < 12 * px);
      const start = Math.max(left + 4 * px, ...overlapping.map((other) => other.right + 12 * px));
      c.fillText(label, start, y - px);
      labels.push({ y, right: start + c.measureText(label).width });
    }
    if (this.#axis.cursor !== null) c.fillRect(Math.round(plot.valToPos(this.#axis.cursor, "x", true)), top, px, height);
    for (const { at, colour, label: name } of this.#content.marks?.() ?? []) {
      c.fillStyle = this.#theme[colour];
      const wide = colour === "danger" ? 3 : 1;
      c.fillRect(Math.round(plot.valToPos(at, "x", true) - ((wide - 1) * px) / 2), top, wide * px, height);
      if (name) c.fillText(name, plot.valToPos(at, "x", true) + 4 * px, top + 12 * px);
    }
    c.restore();
  }

  /** @param {number} clientX @returns {number} */
  #timeAt(clientX) { return this.#plot?.posToVal(clientX - this.#plot.over.getBoundingClientRect().left, "x") ?? this.#axis.now; }

  /** @param {KeyboardEvent} e */
  #keydown(e) {
    const { from, to } = this.#axis.range;
    const action = {
      ArrowLeft: () => this.#axis.pan((from - to) / 8),
      ArrowRight: () => this.#axis.pan((to - from) / 8),
      "+": () => this.#axis.zoom(0.7),
      "=": () => this.#axis.zoom(0.7),
      "-": () => this.#axis.zoom(1 / 0.7),
      0: () => this.#axis.look(null),
      "[": () => this.#step(-1),
      "]": () => this.#step(1),
      Enter: () => this.#axis.cursor !== null && this.#seek?.(this.#axis.cursor),
      Escape: () => this.#axis.setCursor(null),
    }[e.key];
    if (!action || e.ctrlKey || e.metaKey || e.altKey) return;
    e.preventDefault();
    action();
  }

  /** Moves the cursor to the previous or next sample. @param {number} direction */
  #step(direction) {
    const { from, to } = this.#axis.range;
    const start = this.#axis.cursor ?? (direction < 0 ? to + 1 : from);
    const times = this.#content.lines.flatMap(({ trace: { samples } }) => (
      (direction < 0 ? samples.findLast((s) => s.at < start) : samples.find((s) => s.at > start))?.at ?? []));
    if (!times.length) return;
    const at = direction < 0 ? Math.max(...times) : Math.min(...times);
    if (at < from || at > to) this.#axis.pan(at - (from + to) / 2);
    this.#axis.setCursor(at);
  }
}
