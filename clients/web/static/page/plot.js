import { Emitter } from "../emitter.js";
import { Completion, offersIn } from "./completion.js";
import { offsetOf, wordEnd } from "./condition.js";
import { downloadCSV } from "./csv.js";
import { byId, h, setText, throttled } from "./dom.js";
import { comparisons, hasSeveralTerms, isCondition, splitValues, termValues, thresholds, unitOf } from "./expression.js";
import { exactly } from "./feed.js";
import { value as formatValue } from "./format.js";
import { axisLabel, colourOf, commonUnit, dashes, readsEvents } from "./linestyle.js";
import { byName, message, PlotFeed } from "./plotfeed.js";
import { plotTable } from "./plottable.js";
import { RecordedPlots } from "./recordedplots.js";
import { Steps, TopicSteps } from "./steps.js";
import { text } from "./text.js";
import { timeAxis } from "./timeaxis.js";
import { Trace } from "./trace.js";

/** @import { Client, Notification } from "../callboard.js" */
/** @typedef {{robot: string, devices: Map<string, number>, colour: number, valueIndex: number, trace: Trace}} Line devices maps an interface to its index; valueIndex is that of its feed */
/** @typedef {{client: () => Client, robots: any, watches: any, words: any, theme: any, replay: any, paths: any}} Parts */

const maxLines = 32; // of one value, shown or not

/** Returns how many items of a list are scrolled out of view. @param {HTMLElement} list */
function countClipped(list) {
  const { top, bottom } = list.getBoundingClientRect();
  const middles = [...list.children].map((item) => item.getBoundingClientRect()).map((box) => box.top + box.height / 2);
  return middles.filter((middle) => middle < top || middle > bottom).length;
}

/** The plot panel: its form, lines, legend and export. In a recording, RecordedPlots draws instead. Event: change (of `sources`). */
export class Plot extends Emitter {
  /** @type {{source: string, robots: string} | null} the form's values for the current plot */
  query = null;
  #parts;
  #source = /** @type {HTMLInputElement} */ (byId("plot-expression"));
  #robots = /** @type {HTMLInputElement} */ (byId("plot-robots"));
  /** @type {PlotFeed[]} one for each value */
  #feeds = [];
  /** @type {PlotFeed[]} they replace #feeds once the broker accepts them all */
  #pending = [];
  /** @type {import("./chart.js").Chart | null} */
  #chart = null;
  /** @type {Line[]} of all subscribed robots */
  #allLines = [];
  /** @type {Line[]} those that are drawn */
  #lines = [];
  #incomplete = false;
  /** @type {Promise<RecordedPlots> | null} */
  #recording = null;
  /** @type {RecordedPlots | null} once it is loaded */
  #recorded = null;
  /** @type {string[]} from the address, until it is known whether this is a recording */
  #restored = [];
  #draw = throttled(150, () => this.#paint());

  /** @param {Parts} parts */
  constructor(parts) {
    super();
    this.#parts = parts;
    new Completion(this.#source, (/** @type {string} */ before) => offersIn(before, parts));
    byId("plot-open").addEventListener("click", () => (byId("plot").hidden ? this.#open() : this.#close()));
    byId("plot-close").addEventListener("click", () => this.#close());
    byId("plot-now").addEventListener("click", () => timeAxis.look(null));
    byId("plot-export").addEventListener("click", () => (this.#recorded ? this.#recorded.export() : this.#export()));
    parts.replay.on("ready", () => this.#enterRecording());
    byId("plot-form").addEventListener("submit", (e) => {
      e.preventDefault();
      this.show(this.#source.value, this.#robots.value);
    });
    parts.robots.on("select", () => this.#feeds.forEach((feed) => feed.choose()));
    parts.theme.on("change", this.#draw);
    timeAxis.on("range", this.#draw);
    timeAxis.on("cursor", this.#draw); // the timeline repaints too, with the current range
    timeAxis.on("cursor", () => this.#legend(true));
    timeAxis.on("format", () => { if (this.query) this.show(this.query.source, this.query.robots); }); // the samples are on another clock
    new ResizeObserver(this.#draw).observe(byId("plot-chart"));
    setInterval(this.#draw, 500);
  }

  /** The state, for tests. */
  get view() {
    if (this.#recorded) return this.#recorded.view;
    if (!this.#feeds.length) return null;
    return { ...this.#content(), lines: this.#lines.map((l) => ({ name: this.#name(l), samples: l.trace.samples, held: l.trace instanceof Steps })) };
  }

  /** The plotted expressions, for the address. @returns {string[]} */
  get sources() { return this.#recorded?.sources ?? (this.query ? [this.query.source] : []); }

  /** The patterns of the plotted robots. */
  get patterns() { return this.#recorded?.patterns ?? this.query?.robots ?? ""; }

  /** Plots the expressions of an address. A live plot shows only the first. @param {string[]} sources @param {string} robots */
  async restore(sources, robots) {
    this.#restored = sources;
    this.#recorded?.clear();
    for (const source of this.#recording ? sources : sources.slice(0, 1)) await this.show(source, robots);
  }

  /** Replaces the live plot, and starts with the address's expressions or the broken rule's. */
  async #enterRecording() {
    const { replay } = this.#parts;
    const restored = this.#restored;
    this.#cancelPending();
    this.#use([], null);
    this.#source.required = false;
    this.#recording = this.#library().then((Chart) => new RecordedPlots({ ...this.#parts, Chart, unit: (e) => this.#unit(e), conditions: () => this.#conditions() }));
    this.#recorded = await this.#recording;
    this.#recorded.on("change", () => this.emit("change"));
    const { failure } = replay.view;
    if (restored.length) return this.restore(restored, this.#robots.value);
    if (!failure?.when) return;
    this.#reveal(true);
    this.#robots.value = exactly(failure.robot).replace(/[\s,]/g, "?");
    this.#recorded.explain(failure, this.#robots.value);
  }

  /** @param {string} source @param {string} robots */
  async #addRecorded(source, robots) {
    try {
      await (await this.#recording)?.add(source, robots);
      if (this.#source.value === source) this.#source.value = "";
    } catch (error) {
      this.#reject(/** @type {Error} */ (error));
    }
  }

  /** Plots expressions, separated by commas. After an error, the previous plot continues. @param {string} source @param {string} robots patterns */
  async show(source, robots) {
    this.#reveal(true);
    this.#source.value = source;
    this.#robots.value = robots;
    this.#report("");
    const listed = splitValues(source);
    const terms = listed.length === 1 && isCondition(source) && hasSeveralTerms(source) ? termValues(source) : [];
    const values = terms.length && !this.#recording ? terms : listed;
    if (values.length > dashes.length) return this.#report(text.plot.tooManyValues(dashes.length));
    if (this.#recording) return this.#addRecorded(source, robots);
    this.#cancelPending();
    const feeds = values.map(() => new PlotFeed(this.#parts.client(), () => this.#parts.robots.selected));
    this.#pending = feeds;
    for (const feed of feeds) feed.on("problem", (/** @type {string} */ problem) => this.#report(problem));
    try {
      await this.#load();
      await Promise.all(feeds.map((feed, i) => feed.start(values[i], robots.split(/[\s,]+/).filter(Boolean), values === listed ? listed[i] : source)));
      if (this.#pending === feeds) this.#use(feeds, { source, robots });
    } catch (error) {
      for (const feed of feeds) feed.close();
      if (this.#pending === feeds) this.#reject(/** @type {Error} */ (error));
    }
  }

  /** Opens the form for a new expression. A list that awaits its next value is continued. */
  prepare() {
    this.#reveal(true);
    this.#report("");
    if (!/,\s*(?:topic\("[^"]*"\)\.)?$/.test(this.#source.value)) this.#source.value = "";
  }

  #cancelPending() {
    for (const feed of this.#pending) feed.close();
    this.#pending = [];
  }

  /** Loads the chart module and its style sheet. */
  async #library() {
    const { Chart } = await import("./chart.js");
    if (!document.getElementById("uplot")) document.head.append(h("link", { id: "uplot", rel: "stylesheet", href: new URL("../lib/uplot/uPlot.min.css", import.meta.url) }));
    return Chart;
  }

  async #load() {
    const Chart = await this.#library();
    this.#chart ??= new Chart(byId("plot-chart"), this.#parts.theme);
  }

  /** @param {PlotFeed[]} feeds @param {Plot["query"]} query */
  #use(feeds, query) {
    for (const feed of this.#feeds) feed.close();
    this.#feeds = feeds;
    this.#pending = [];
    this.#allLines = [];
    this.#lines = [];
    this.#incomplete = false;
    this.query = query;
    feeds.forEach((feed, valueIndex) => {
      feed.on("value", (/** @type {{notification: Notification, value: unknown}} */ e) => this.#add(valueIndex, e.notification, e.value));
      feed.on("robots", () => this.#arrangeLines());
      feed.on("gap", () => { this.#incomplete = true; });
      feed.deliver();
    });
    byId("plot-body").classList.toggle("shared", feeds.length > 1);
    for (const id of ["plot-body", "plot-status", "plot-export"]) byId(id).hidden = !feeds.length;
    this.emit("change", query);
    this.#paint();
  }

  /** Opens with the previous expression, or the newest condition that has a threshold. */
  #open() {
    this.#reveal(true);
    const source = this.#source.value || this.#parts.replay.view?.failure?.when || this.#conditions().findLast((c) => !c.includes("\n") && comparisons(c).length);
    if (source) this.show(source, this.#robots.value);
    this.#source.focus();
    this.#source.select();
  }

  #close() {
    this.#restored = [];
    this.#recorded?.clear();
    this.#cancelPending();
    this.#use([], null);
    this.#reveal(false);
    byId("plot-open").focus();
  }

  /** @param {boolean} open */
  #reveal(open) {
    byId("plot").hidden = !open;
    byId("plot-open").setAttribute("aria-expanded", String(open));
  }

  /** @param {string} problem */
  #report(problem) {
    setText(byId("plot-error"), problem);
    this.#source.setAttribute("aria-invalid", String(problem !== ""));
  }

  /** @param {Error & {position?: {line: number, column: number}}} error */
  #reject(error) {
    const { position } = error;
    this.#report((position ? text.composer.where(position, false) : "") + message(error));
    if (!position) return;
    const from = offsetOf(this.#source.value, position);
    this.#source.focus();
    this.#source.setSelectionRange(from, wordEnd(this.#source.value, from));
  }

  /**
   * A robot has one line for each value, and another for each further device of the same interface.
   * @param {number} valueIndex @param {Notification} n @param {unknown} received
   */
  #add(valueIndex, n, received) {
    const value = typeof received === "boolean" ? Number(received) : received;
    if (typeof value !== "number" && value !== null) this.#report(text.plot.notNumeric); // a published field can have any type
    const index = n.interface === "topic" ? 0 : n.index; // the topics of one expression share a line
    const lines = this.#allLines.filter((l) => l.valueIndex === valueIndex);
    let line = lines.find((l) => l.robot === n.robot && (l.devices.get(n.interface) ?? index) === index);
    if (!line) {
      if (lines.length === maxLines) {
        this.#incomplete = true;
        return;
      }
      const trace = readsEvents(this.#feeds[valueIndex].expression, this.#parts.words.topics) ? new TopicSteps() : new Trace();
      line = { robot: n.robot, devices: new Map(), colour: 0, valueIndex, trace };
      this.#allLines.push(line);
      this.#arrangeLines();
    }
    line.devices.set(n.interface, index);
    line.trace.add({ at: timeAxis.at(n, "plot"), time: n.time ?? NaN, device: `${n.interface}:${n.index}`, value: typeof value === "number" ? value : NaN, trial: n.trial });
    this.#draw();
  }

  /** Draws the lines of the robots that the feeds show. A line that stays keeps its colour. */
  #arrangeLines() {
    this.#allLines = this.#allLines.filter((l) => this.#feeds[l.valueIndex].subscribed.has(l.robot));
    const shown = this.#allLines.filter((l) => this.#feeds[l.valueIndex].shown.includes(l.robot));
    this.#lines = this.#lines.filter((l) => shown.includes(l));
    for (const line of shown.filter((l) => !this.#lines.includes(l))) {
      line.colour = this.#freeColour(line.robot, line.valueIndex);
      this.#lines.push(line);
    }
    this.#lines.sort((a, b) => byName(a.robot, b.robot) || a.valueIndex - b.valueIndex);
  }

  /** Returns the first colour that neither another robot nor another line of this value has. @param {string} robot @param {number} valueIndex */
  #freeColour(robot, valueIndex) {
    const taken = new Set(this.#lines.filter((l) => l.robot !== robot || l.valueIndex === valueIndex).map((l) => l.colour));
    let colour = this.#lines.find((l) => l.robot === robot && !taken.has(l.colour))?.colour ?? 0;
    while (taken.has(colour)) colour++;
    return colour;
  }

  /** @param {Line} line */
  #name(line) {
    const several = this.#lines.some((l) => l !== line && l.robot === line.robot && l.valueIndex === line.valueIndex);
    const devices = several ? [...line.devices].map((d) => d.join(":")) : [];
    const quantity = this.#feeds.length > 1 ? [`${this.#quantity(this.#feeds[line.valueIndex])}:`] : [];
    return [line.robot, ...devices, ...quantity].join(" ");
  }

  /** @param {PlotFeed} feed @returns {string} */
  #quantity({ expression }) { return text.plot.quantity({ expression, unit: this.#unit(expression) }); }

  /** @returns {string[]} */
  #conditions() { return this.#parts.watches.all.map((/** @type {{spec: {condition: string}}} */ w) => w.spec.condition); }

  /** @param {string} expression @returns {string} */
  #unit(expression) {
    /** @typedef {{name: string, unit?: string}} Field */
    /** @type {{variables: Field[], kinds: {name: string, fields: Field[]}[]}} */
    const { variables, kinds } = this.#parts.words;
    return unitOf(expression, (name) => {
      const [kind, field] = name.split(".");
      return (field ? kinds.find((k) => k.name === kind)?.fields : variables)?.find((f) => f.name === (field ?? kind))?.unit ?? "";
    });
  }

  #content() {
    const expressions = this.#feeds.map((feed) => feed.expression);
    const named = expressions.flatMap((expression) => this.#namedThresholds(expression));
    return {
      expression: expressions.join(", "),
      unit: commonUnit(expressions.map((e) => this.#unit(e))),
      lines: this.#lines,
      thresholds: named.map(({ value }) => value),
      thresholdLabels: named.map(({ label }) => label),
    };
  }

  /** Returns a value's thresholds, from the plot's own condition and from the subscriptions. @param {string} expression */
  #namedThresholds(expression) {
    const source = this.query?.source ?? "";
    const own = thresholds(expression, [source]);
    const unit = this.#unit(expression);
    return thresholds(expression, [source, ...this.#conditions()]).map((value) => (
      { value, label: text.plot.threshold(expression, axisLabel(value), unit, !own.includes(value)) }));
  }

  #paint() {
    if (!this.#feeds.length || document.hidden) return;
    const content = this.#content();
    this.#chart?.draw(content);
    byId("plot-chart").setAttribute("aria-label", text.plot.chart(content));
    byId("plot-now").hidden = timeAxis.range.following;
    this.#legend(false);
  }

  /** Shows the values at the cursor, or at the right edge. @param {boolean} announce to screen readers */
  #legend(announce) {
    if (!this.#feeds.length) return;
    const at = timeAxis.cursor ?? timeAxis.range.to;
    const rows = this.#lines.map((l) => ({ name: this.#name(l), colour: colourOf(l, this.#lines), dash: l.valueIndex, value: formatValue(l.trace.valueAt(at)) }));
    byId("plot-legend").replaceChildren(...rows.map((r) => h("li", { "data-colour": r.colour, "data-dash": r.dash }, h("span", {}, r.name), " ", r.value)));
    const plotted = new Set(this.#feeds.flatMap((feed) => feed.shown));
    const available = new Set(this.#feeds.flatMap((feed) => [...feed.available]));
    const time = timeAxis.format(at, 2);
    setText(byId("plot-status"), text.plot.status(text.plot.quantity(this.#content()), time, plotted.size, available.size, this.#incomplete, countClipped(byId("plot-legend"))));
    if (announce && document.activeElement === byId("plot-chart")) setText(byId("plot-said"), [time, ...rows.map((r) => `${r.name} ${r.value}`)].join(", "));
  }

  #export() {
    const rows = plotTable(this.#allLines, this.#feeds.length);
    downloadCSV("callboard-plot.csv", [["time", "robot", "device", ...this.#feeds.map((feed) => this.#quantity(feed))], ...rows]);
  }
}
