import { Emitter } from "../emitter.js";
import { byId, setText, throttled } from "./dom.js";
import { count, plural } from "./format.js";
import { text } from "./text.js";
import { timeAxis } from "./timeaxis.js";

const rowHeight = 16; // px
const axisHeight = 20;
const labelWidth = 170;
const mostRows = 80; // above, a condition is one row
const hit = 7; // px
const byName = new Intl.Collator("en", { numeric: true });

/**
 * What has fired, over time: a row for each condition and robot. It follows now
 * until somebody pans; drag, wheel or keys pan and zoom, a mark shows its robot
 * as it was. Event: window (another time is shown).
 */
export class TimeLine extends Emitter {
  #past;
  #theme;
  #show;
  #canvas = byId("time");
  #rows = []; // {watch, robot: name or "", marks, from: index of the first}
  #chosen = null; // a mark
  #drag = null;
  #draw = throttled(150, () => this.#paint());

  /** @param {{past: object, theme: object, show: function}} parts show(entry): a notification of the past */
  constructor({ past, theme, show }) {
    super();
    this.#past = past;
    this.#theme = theme;
    this.#show = show;
    past.on("change", this.#draw);
    theme.on("change", this.#draw);
    timeAxis.on("range", () => { this.emit("window"); this.#draw(); });
    timeAxis.on("cursor", throttled(30, () => this.#paint()));
    new ResizeObserver(this.#draw).observe(this.#canvas.parentElement);
    setInterval(() => { if (timeAxis.range.following && !document.hidden) this.#draw(); }, 500);
    const c = this.#canvas;
    c.addEventListener("pointerdown", (e) => this.#down(e));
    c.addEventListener("pointermove", (e) => this.#move(e));
    c.addEventListener("pointerup", (e) => this.#up(e));
    c.addEventListener("pointercancel", () => { this.#drag = null; });
    c.addEventListener("pointerleave", () => timeAxis.setCursor(null));
    c.addEventListener("wheel", (e) => this.#wheel(e), { passive: false });
    c.addEventListener("keydown", (e) => this.#key(e));
    byId("time-now").addEventListener("click", () => timeAxis.look(null));
    byId("time-in").addEventListener("click", () => timeAxis.zoom(0.5));
    byId("time-out").addEventListener("click", () => timeAxis.zoom(2));
    this.#paint();
  }

  /** What is shown, in ms. */
  get window() {
    return { ...timeAxis.range, cursor: timeAxis.cursor, boundaries: timeAxis.boundaries, rows: this.#rows.length, chosen: this.#chosen?.robot ?? null };
  }

  get #span() { return timeAxis.range.to - timeAxis.range.from; }
  get #width() { return Math.max(40, this.#canvas.clientWidth - labelWidth - 8); }
  #x(ms) { return labelWidth + (this.#width * (ms - timeAxis.range.from)) / this.#span; }
  #at(x) { return timeAxis.range.from + ((x - labelWidth) / this.#width) * this.#span; }

  /** Shows the time before end (ms). */
  look(end) { timeAxis.look(end); }

  #wheel(e) {
    if (e.shiftKey || Math.abs(e.deltaX) > Math.abs(e.deltaY)) {
      e.preventDefault();
      return timeAxis.pan(((e.deltaX || e.deltaY) / this.#width) * this.#span);
    }
    if (!e.ctrlKey && this.#canvas.parentElement.scrollHeight > this.#canvas.parentElement.clientHeight && e.offsetX < labelWidth) return; // the rows scroll
    e.preventDefault();
    timeAxis.zoom(Math.exp(Math.max(-240, Math.min(240, e.deltaY)) * 0.003), this.#at(e.offsetX));
  }

  #down(e) {
    if (e.pointerType === "mouse" && e.button !== 0) return;
    this.#canvas.setPointerCapture(e.pointerId);
    this.#drag = { x: e.offsetX, moved: 0 };
  }

  #move(e) {
    if (!this.#drag) return timeAxis.setCursor(e.offsetX < labelWidth ? null : this.#at(e.offsetX));
    const dx = e.offsetX - this.#drag.x;
    this.#drag.moved += Math.abs(dx);
    this.#drag.x = e.offsetX;
    if (this.#drag.moved > 4) timeAxis.pan((-dx / this.#width) * this.#span);
  }

  #up(e) {
    const click = this.#drag && this.#drag.moved <= 4;
    this.#drag = null;
    if (click) this.#pick(e.offsetX, e.offsetY);
  }

  #key(e) {
    if (e.ctrlKey || e.metaKey || e.altKey) return;
    const actions = {
      ArrowLeft: () => timeAxis.pan(-this.#span / 8),
      ArrowRight: () => timeAxis.pan(this.#span / 8),
      "+": () => timeAxis.zoom(0.7),
      "=": () => timeAxis.zoom(0.7),
      "-": () => timeAxis.zoom(1 / 0.7),
      0: () => timeAxis.look(null),
      "[": () => this.#step(-1),
      "]": () => this.#step(1),
    };
    if (!actions[e.key]) return;
    e.preventDefault();
    actions[e.key]();
  }

  /** Chooses the mark before or after the chosen one. */
  #step(by) {
    const marks = this.#past.marks;
    const at = marks.indexOf(this.#chosen);
    const next = at < 0 ? marks.at(-1) : marks[at + by];
    if (!next) return;
    const { from, to } = this.window;
    if (next.from < from || next.from > to) timeAxis.look(next.from + this.#span / 2);
    this.#choose(next);
  }

  #pick(x, y) {
    const row = this.#rows[Math.floor((y - axisHeight) / rowHeight)];
    if (!row) return;
    let best = null;
    for (const mark of row.marks) {
      const far = Math.max(0, this.#x(mark.from) - x, x - this.#x(mark.to));
      if (far < hit && (!best || far < best.far)) best = { mark, far };
    }
    if (best) this.#choose(best.mark);
  }

  #choose(mark) {
    this.#chosen = mark;
    timeAxis.setCursor(mark.from);
    const entry = this.#past.entry(mark);
    if (entry) this.#show(entry);
    const said = text.past.mark(mark.robot, mark.watch.spec.condition, entry ? timeAxis.label(entry) : timeAxis.format(mark.from), mark.count);
    setText(byId("time-said"), entry ? said : `${said}; ${text.past.gone}`);
    this.#draw();
  }

  /** Rows by condition, then robot; with many of them one for each condition. */
  #arrange() {
    const rows = new Map();
    const fill = (each) => {
      rows.clear();
      for (const mark of this.#past.marks) {
        const robot = each ? mark.robot : "";
        const key = `${mark.watch.id}\n${robot}`;
        if (!rows.has(key)) rows.set(key, { watch: mark.watch, robot, marks: [] });
        rows.get(key).marks.push(mark);
      }
    };
    fill(true);
    if (rows.size > mostRows) fill(false);
    const order = (w) => Number(w.id.slice(1)) || 0;
    this.#rows = [...rows.values()].sort((a, b) => order(a.watch) - order(b.watch) || byName.compare(a.robot, b.robot));
  }

  #paint() {
    const marks = this.#past.marks;
    byId("timeline").hidden = marks.length === 0;
    if (!marks.length) return;
    this.#arrange();
    const canvas = this.#canvas;
    const ratio = window.devicePixelRatio || 1;
    const [width, height] = [canvas.parentElement.clientWidth, axisHeight + rowHeight * this.#rows.length + 4];
    canvas.style.height = `${height}px`;
    if (canvas.width !== Math.round(width * ratio) || canvas.height !== Math.round(height * ratio)) [canvas.width, canvas.height] = [Math.round(width * ratio), Math.round(height * ratio)];
    const c = canvas.getContext("2d");
    c.setTransform(ratio, 0, 0, ratio, 0, 0);
    c.clearRect(0, 0, width, height);
    this.#axis(c, height);
    this.#rows.forEach((row, i) => this.#row(c, row, axisHeight + rowHeight * i, this.#rows[i - 1]?.watch !== row.watch));
    this.#boundaries(c, height);
    this.#cursor(c, height);
    setText(byId("time-count"), text.past.marks(count(marks.reduce((sum, m) => sum + m.count, 0)), plural(this.#rows.length, "row")));
    byId("time-now").setAttribute("aria-pressed", String(timeAxis.range.following));
    const label = text.past.timeline(this.#rows.length, timeAxis.format(timeAxis.range.from), timeAxis.format(this.window.to));
    if (canvas.getAttribute("aria-label") !== label) canvas.setAttribute("aria-label", label);
  }

  /** Marks the start of each trial. @param {CanvasRenderingContext2D} c @param {number} height */
  #boundaries(c, height) {
    const { from, to, boundaries } = this.window;
    for (const { at, trial } of boundaries.filter((b) => b.at >= from && b.at <= to)) {
      const x = Math.round(this.#x(at));
      const label = text.replay.trial(trial);
      c.clearRect(x - 1, 0, c.measureText(label).width + 10, axisHeight - 4);
      c.fillStyle = this.#theme["ink-2"];
      c.fillRect(x - 1, 0, 2, height);
      c.fillText(label, x + 4, axisHeight / 2 - 2);
    }
  }

  /** @param {CanvasRenderingContext2D} c @param {number} height */
  #cursor(c, height) {
    const { from, to, cursor } = this.window;
    if (cursor === null || cursor < from || cursor > to) return;
    c.fillStyle = this.#theme.ink;
    c.fillRect(Math.round(this.#x(cursor)), axisHeight - 4, 1, height);
    c.fillText(timeAxis.format(cursor, 2), 6, axisHeight / 2 - 2);
  }

  #axis(c, height) {
    c.font = `500 11px ${this.#theme.font}`;
    c.textBaseline = "middle";
    c.textAlign = "center";
    for (const { at, label } of timeAxis.ticks(this.#width / 76)) {
      const x = Math.round(this.#x(at)) + 0.5;
      c.strokeStyle = this.#theme["grid-strong"];
      c.lineWidth = 1;
      c.beginPath();
      c.moveTo(x, axisHeight - 4);
      c.lineTo(x, height);
      c.stroke();
      c.fillStyle = this.#theme["ink-2"];
      c.fillText(label, Math.min(x, labelWidth + this.#width - 22), axisHeight / 2 - 2);
    }
  }

  #row(c, { watch, robot, marks }, y, begins) {
    const { from, to } = this.window;
    const colour = this.#theme.colour(watch.colour);
    if (begins) {
      c.fillStyle = this.#theme["grid-strong"];
      c.fillRect(0, y, labelWidth + this.#width + 8, 1);
    }
    c.fillStyle = colour;
    c.fillRect(6, y + 5, 7, 7);
    c.textAlign = "left";
    c.fillStyle = this.#theme.ink;
    c.fillText(fitted(c, robot ? `${robot} · ${watch.spec.condition}` : watch.spec.condition, labelWidth - 24), 18, y + rowHeight / 2 + 1);
    c.fillStyle = colour;
    for (const mark of marks) {
      if (mark.to < from || mark.from > to) continue;
      // Opaque and on whole pixels, so that adjoining marks show no seam.
      const left = Math.round(this.#x(Math.max(from, mark.from)));
      const right = Math.max(left + 2, Math.round(this.#x(Math.min(to, mark.to))));
      c.fillRect(left - 1, y + 3, right - left + 1, rowHeight - 5);
      if (mark === this.#chosen) {
        c.strokeStyle = this.#theme.ink;
        c.strokeRect(left - 2.5, y + 1.5, right - left + 4, rowHeight - 2);
      }
    }
  }
}

/** A text that is cut to a width. */
function fitted(c, words, width) {
  if (c.measureText(words).width <= width) return words;
  let n = words.length;
  while (n > 1 && c.measureText(`${words.slice(0, n)}…`).width > width) n--;
  return `${words.slice(0, n)}…`;
}
