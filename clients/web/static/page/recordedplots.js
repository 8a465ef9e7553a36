import { Emitter } from "../emitter.js";
import { downloadCSV } from "./csv.js";
import { byId, h, icon, setText } from "./dom.js";
import { compared, isCondition, splitValues, termValues, thresholds } from "./expression.js";
import { value as formatValue } from "./format.js";
import { colourOf, commonUnit, readsEvents } from "./linestyle.js";
import { Steps, TopicSteps } from "./steps.js";
import { text } from "./text.js";
import { RecordingAxis } from "./timeaxis.js";
import { Trace } from "./trace.js";

/** @typedef {{robot: string, colour: number, valueIndex: number, expression: string, label: string, trace: Trace, reduced: boolean, commanded?: boolean, missing?: string}} Line */
/** @typedef {{expression: string, values: string[], source: string, lines: Line[], element: HTMLElement, legend: HTMLElement, problem: HTMLElement, chart: import("./chart.js").Chart}} Row expression lists its values */
/** @typedef {{replay: any, paths: any, robots: any, words: any, theme: any, Chart: any, unit: (expression: string) => string, conditions: () => string[]}} Parts */

const maxRows = 8; // and values in all rows
const settle = 250; // ms after a pan or zoom until the visible range is fetched

/** Plots over a whole recording, one row per expression or list of them. The viewer computes the values. Event: change (of `sources`). */
export class RecordedPlots extends Emitter {
  /** @type {Row[]} */
  #rows = [];
  patterns = "";
  #parts;
  #axis;
  /** @type {AbortController | null} set while values are being fetched */
  #loading = null;
  #timer = 0;
  #answer = { matching: 0, warnings: /** @type {string[] | null} */ (null) };
  #error = "";

  /** @param {Parts} parts */
  constructor(parts) {
    super();
    this.#parts = parts;
    this.#axis = new RecordingAxis(parts.replay.view, parts.replay.trials);
    this.#axis.on("cursor", () => this.#legends());
    this.#axis.on("range", () => {
      this.#paint();
      clearTimeout(this.#timer);
      this.#timer = window.setTimeout(() => this.#load(), settle);
    });
    parts.replay.on("change", () => { for (const row of this.#rows) row.chart.redraw(); });
    parts.replay.on("state", () => this.#legends());
    parts.theme.on("change", () => this.#paint());
    parts.paths.on("change", () => this.#paint());
    parts.robots.on("select", () => { if (this.#answer.matching > this.#plotted.length) this.#load(); });
    byId("plot-all").addEventListener("click", () => this.#axis.look());
    new ResizeObserver(() => this.#paint()).observe(byId("plot-rows"));
  }

  /** What to enter for the same rows: a single comparison keeps its threshold, and parentheses keep a condition whole. */
  get sources() {
    return this.#rows.map(({ source, expression, values }) => {
      const keepsThreshold = isCondition(source) && termValues(source).length === 1 && source !== expression;
      return values.length > 1 || keepsThreshold ? source : `(${expression})`;
    });
  }

  /** The state, for tests. */
  get view() {
    return { ...this.#axis.range, loading: this.#loading !== null, rows: this.#rows.map((r) => ({ ...this.#content(r), marks: null, lines: r.lines.map((l) => ({ name: text.recorded.line(l), samples: l.trace.samples, held: l.trace instanceof Steps })) })) };
  }

  get #plotted() { return this.#rows.find((r) => r.lines.length)?.lines.filter((l) => !l.commanded && l.valueIndex === 0).map((l) => l.robot) ?? []; }

  /**
   * Adds what a user has entered. A condition adds the values that it compares. A list shares one row.
   * @param {string} source may be empty, to change only the robots
   * @param {string} patterns
   * @throws {Error} with the position in source, if it has one
   */
  async add(source, patterns) {
    if (source.trim()) {
      const listed = splitValues(source);
      /** @type {{plots: {problem?: {message: string, position?: object}}[]}} */
      const { plots } = await this.#parts.replay.ask("replay/plots", { expressions: listed, check: true });
      const problem = plots.find((plot) => plot.problem)?.problem;
      if (problem) throw Object.assign(new Error(problem.message), { position: problem.position });
      const added = listed.length > 1 ? [listed.map(sharedValue).join(", ")] : plottedValues(source);
      const rows = new Set([...this.#rows.map((r) => r.expression), ...added]);
      if ([...rows].flatMap(splitValues).length > maxRows) throw new Error(text.recorded.tooMany(maxRows));
      for (const expression of added) this.#addRow(expression, source);
      byId("plot-rows").scrollTop = byId("plot-rows").scrollHeight;
    }
    this.#changed(patterns);
  }

  /** Plots the values that a rule compares, a clip's velocities, then the condition. @param {{when: string, clip: boolean}} failure @param {string} patterns */
  explain({ when, clip }, patterns) {
    const velocities = clip ? ["position.vx", "position.vyaw"] : [];
    const values = compared(when).slice(0, maxRows - 1 - velocities.length);
    for (const expression of [...values, ...velocities, when]) this.#addRow(expression, velocities.includes(expression) ? expression : when);
    this.#changed(patterns);
  }

  clear() {
    for (const row of this.#rows) this.#remove(row);
  }

  export() {
    const hasTrials = this.#axis.boundaries.length > 0;
    const rows = this.#rows.flatMap((r) => r.lines.flatMap((l) => l.trace.samples.map((s) => [s.time, l.robot, l.commanded ? text.recorded.commanded(l.expression) : l.expression, s.value, ...(hasTrials ? [s.trial ?? ""] : [])])));
    downloadCSV("callboard-plot.csv", [["time", "robot", "expression", "value", ...(hasTrials ? ["trial"] : [])], ...rows]);
  }

  /** @param {string} expression @param {string} source */
  #addRow(expression, source) {
    const old = this.#rows.find((r) => r.expression === expression);
    if (old) return void (old.source = source);
    const { Chart, theme, replay } = this.#parts;
    const area = h("div", { class: "plot-area", tabindex: 0, role: "img", "aria-label": expression, "aria-describedby": "plot-keys" });
    const [legend, problem] = [h("ul"), h("p", { class: "error", role: "alert" })];
    const label = text.recorded.remove(expression);
    const remove = h("button", { class: "icon", type: "button", title: label, "aria-label": label, onclick: () => { this.#remove(row); byId("plot-expression").focus(); } }, icon("close"));
    const element = h("li", {}, h("div", { class: "plot-name" }, h("code", {}, expression), legend, remove), problem, area);
    const values = splitValues(expression).map((value) => value.trim());
    const row = { expression, values, source, lines: [], element, legend, problem, chart: new Chart(area, theme, this.#axis, (/** @type {number} */ at) => replay.seek(at / 1000)) };
    this.#rows.push(row);
    byId("plot-rows").append(element);
  }

  /** @param {Row} row */
  #remove(row) {
    this.#rows = this.#rows.filter((r) => r !== row);
    row.chart.destroy();
    row.element.remove();
    if (!this.#rows.length) this.#loading?.abort();
    this.#paint(); // the other rows may have grown
    this.emit("change");
  }

  /** @param {string} patterns */
  #changed(patterns) {
    this.patterns = patterns;
    this.emit("change");
    this.#load();
  }

  async #load() {
    this.#loading?.abort();
    const rows = [...this.#rows];
    if (!rows.length) return;
    const loading = this.#loading = new AbortController();
    const { from, to, following } = this.#axis.range;
    const margin = (to - from) / 20; // so that lines reach the edges
    const { replay, robots } = this.#parts;
    this.#error = "";
    this.#legends();
    try {
      const answer = await replay.ask("replay/plots", {
        expressions: rows.flatMap((r) => r.values), robots: this.patterns.split(/[\s,]+/).filter(Boolean),
        prefer: robots.selected ?? "", range: following ? null : [(from - margin) / 1000, (to + margin) / 1000],
      }, loading.signal);
      this.#answer = answer;
      for (const row of rows) take(row, answer.plots.splice(0, row.values.length), this.#parts);
      this.#parts.paths.plotted = this.#plotted;
    } catch (error) {
      if (!loading.signal.aborted) this.#error = /** @type {Error} */ (error).message;
    }
    if (this.#loading === loading) this.#loading = null;
    this.#paint();
  }

  /** @param {Row} row */
  #content({ expression, values, source, lines }) {
    const { replay, unit, conditions, paths } = this.#parts;
    const { failure } = replay.view;
    for (const line of lines) line.colour = paths.colour(line.robot) ?? 0;
    const boundaries = this.#axis.boundaries.map(({ at, trial }) => ({ at, colour: "ink-3", label: text.replay.trial(trial) }));
    const marks = () => [...boundaries, ...(failure?.times ?? []).map((/** @type {number} */ t) => ({ at: t * 1000, colour: "danger" })), { at: replay.time * 1000, colour: "ink-2" }];
    const comparing = [source, failure?.when ?? "", ...conditions()];
    return { expression, unit: commonUnit(values.map(unit)), lines, marks, thresholds: values.flatMap((value) => thresholds(value, comparing)) };
  }

  #paint() {
    for (const row of this.#rows) row.chart.draw(this.#content(row));
    this.#legends();
  }

  /** Shows the values at the cursor, or at the playback position. */
  #legends() {
    const { replay } = this.#parts;
    const at = this.#axis.cursor ?? replay.time * 1000;
    for (const { legend, lines } of this.#rows) {
      legend.replaceChildren(...lines.filter((l) => !l.missing).map((l) => h("li", { "data-colour": colourOf(l, lines), "data-dash": l.valueIndex, class: l.commanded ? "commanded" : null }, `${text.recorded.line(l)} ${l.reduced ? "≈ " : ""}${formatValue(l.trace.valueAt(at))}`)));
    }
    for (const id of ["plot-status", "plot-export"]) byId(id).hidden = !this.#rows.length;
    byId("plot-all").hidden = this.#axis.range.following;
    const time = this.#axis.format(at, 2);
    const reduced = this.#rows.some((r) => r.lines.some((l) => l.reduced));
    setText(byId("plot-status"), this.#loading ? text.recorded.reading(replay.view.searched)
      : this.#error || text.recorded.status({ ...this.#answer, time, reduced, shown: this.#plotted.length, patterns: this.patterns }));
    const focused = this.#axis.cursor !== null && this.#rows.find((r) => r.element.contains(document.activeElement));
    if (focused) setText(byId("plot-said"), [time, ...[...focused.legend.children].map((li) => li.textContent)].join(", "));
  }
}

/** Returns the values that a condition compares, or else the expression itself. @param {string} source */
function plottedValues(source) {
  const values = isCondition(source) ? termValues(source) : [];
  return values.length ? values : [source.trim().replace(/^\(([^]*)\)$/, (all, inner) => (balanced(inner) ? inner : all))];
}

/** Returns the one value that a member of a list adds. @param {string} source */
function sharedValue(source) {
  const values = plottedValues(source);
  return values.length === 1 ? values[0] : source.trim();
}

/** Reports whether no closing parenthesis comes before its opening one. @param {string} source */
function balanced(source) {
  let depth = 0;
  return [...source].every((c) => (depth += Number(c === "(") - Number(c === ")")) >= 0);
}

/** Returns an empty line of a topic. A narrow range does not show its rate, so it keeps that of the line it replaces. @param {Trace | undefined} earlier @param {boolean} isReduced */
function newTopicSteps(earlier, isReduced) {
  const steps = new TopicSteps();
  steps.isReduced = isReduced;
  if (earlier instanceof TopicSteps) steps.silence = earlier.maxInterval();
  return steps;
}

/**
 * Stores the viewer's answers for the values of a row.
 * @param {Row} row @param {{problem?: {message: string}, failure?: string, lines: any[]}[]} plots @param {Parts} parts
 */
function take(row, plots, { words, unit, replay: { trials } }) {
  row.lines = plots.flatMap(({ lines }, valueIndex) => lines.map(({ robot, before, points, reduced, commanded, missing }) => {
    const expression = row.values[valueIndex];
    const label = plots.length > 1 ? `${text.plot.quantity({ expression, unit: unit(expression) })}:` : "";
    const isEvents = readsEvents(expression, words.topics);
    let trace = commanded ? new Steps() : new Trace();
    if (isEvents) trace = newTopicSteps(row.lines.find((l) => l.robot === robot && l.valueIndex === valueIndex)?.trace, reduced);
    const shown = isEvents && before ? [before, ...points] : points;
    trace.samples = shown.map((/** @type {[number, number | null]} */ [time, value]) => ({ at: time * 1000, time: trials.timestamp(time, robot), trial: trials.at(time, robot).trial, device: "", value: value ?? NaN }));
    return { robot, colour: 0, valueIndex, expression, label, trace, reduced, commanded, missing };
  }));
  const problems = plots.flatMap(({ problem, failure }) => [problem?.message, failure]);
  setText(row.problem, [...problems, text.recorded.missing(row.lines.filter((l) => l.missing))].filter(Boolean).join(" · "));
}
