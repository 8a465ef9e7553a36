import { h, setText } from "./dom.js";
import { clock } from "./format.js";
import { text } from "./text.js";

/**
 * @typedef {{robot: string, rule: import("./rules.js").RuleState}} Member
 * @typedef {{from: number, to: number}} Range in s, Unix
 * @typedef {Record<string, Uint32Array>} Tally for each state, the robots that had it in each column
 * @typedef {import("./clips.js").Clip} Clip
 */

const maxRows = 3; // of single robots
const minColumns = 150;
const screenColumn = 3; // CSS pixels
const minSpan = 10; // s
const maxSpan = 86_400; // s
const columnWidth = 4; // canvas pixels
const rowHeight = 32;
const clipSlots = 8; // so that links do not overlap on a phone
const natural = new Intl.Collator("en", { numeric: true }).compare;

/** Returns the time until which a rule was last active or blind. @param {Member} member */
function lastEvent(member) {
  const history = member.rule.history;
  if (member.rule.state !== "clear") return Number.MAX_VALUE;
  return history.at(-2)?.[1] === "active" || history.length > 2 ? member.rule.since : 0; // every rule starts blind
}

/** Returns the range from the members' oldest known state until a time. @param {Member[]} members @param {number} to @returns {Range} */
export function knownRange(members, to) {
  const oldest = members.reduce((time, member) => Math.min(time, member.rule.history[0]?.[0] ?? to), to - minSpan);
  return { from: Math.max(oldest, to - maxSpan), to };
}

/** Counts the states. However short a state was, it fills a column. @param {Member[]} members @param {Range} range @returns {Tally} */
export function tally(members, { from, to }, columns = minColumns) {
  const counts = Object.fromEntries(["clear", "active", "blind"].map((state) => [state, new Uint32Array(columns)]));
  const columnAt = (/** @type {number} */ time) => Math.min(columns - 1, Math.floor(((time - from) / (to - from)) * columns));
  for (const history of members.map((member) => member.rule.history)) {
    /** @type {Record<string, number>} */
    const uncounted = { clear: 0, active: 0, blind: 0 }; // the first such column
    history.forEach(([time, state], i) => {
      const last = columnAt(history[i + 1]?.[0] ?? to);
      for (let column = Math.max(uncounted[state], columnAt(time)); column <= last; column++) counts[state][column]++;
      uncounted[state] = Math.max(uncounted[state], last + 1);
    });
  }
  return counts;
}

/** One rule's states over time: a row for all its robots, rows for those with the latest events, and links to its clips. */
export class StateTimeline {
  #rows = h("div");
  #links = h("div", { class: "state-clips" });
  #clipRow = h("div", { class: "state-row" }, h("span", {}, text.states.clips), this.#links);
  #ticks = [h("span"), h("span"), h("span")];
  element = h("div", { class: "states" }, this.#rows, this.#clipRow, h("p", { class: "state-axis" }, ...this.#ticks));
  /** @type {Map<string, HTMLElement>} by the names of their clips; kept, so that a refresh cannot swallow a click */
  #linked = new Map();
  #theme;
  #clips;

  /** @param {any} theme @param {import("./clips.js").Clips} clips */
  constructor(theme, clips) {
    this.#theme = theme;
    this.#clips = clips;
  }

  /** @param {Member[]} members at least one @param {Range} range */
  show(members, range) {
    const byName = (/** @type {Member} */ a, /** @type {Member} */ b) => natural(a.robot, b.robot);
    const recent = members.toSorted((a, b) => lastEvent(b) - lastEvent(a) || byName(a, b)).slice(0, maxRows).sort(byName);
    const rows = recent.map((member) => ({ label: member.robot, members: [member] }));
    if (members.length > maxRows) rows.unshift({ label: text.states.all(members.length), members });
    while (this.#rows.children.length > rows.length) this.#rows.lastChild.remove();
    while (this.#rows.children.length < rows.length) {
      this.#rows.append(h("div", { class: "state-row" }, h("span"), h("canvas", { role: "img", height: rowHeight })));
    }
    rows.forEach((row, i) => {
      const [label, canvas] = this.#rows.children[i].children;
      const columns = Math.max(minColumns, Math.round(canvas.clientWidth / screenColumn));
      const counts = tally(row.members, range, columns);
      const describe = (/** @type {number} */ column) => text.states.at(clock(1000 * (range.from + ((range.to - range.from) * column) / columns)), Object.entries(counts).map(([state, n]) => [state, n[column]]));
      setText(label, row.label);
      label.title = row.label;
      canvas.setAttribute("aria-label", text.states.row(row.label, Object.keys(counts).filter((state) => counts[state].some(Boolean))));
      canvas.onpointermove = (/** @type {PointerEvent} */ e) => { canvas.title = describe(Math.floor((e.offsetX / canvas.clientWidth) * columns)); };
      canvas.setAttribute("width", String(columns * columnWidth));
      this.#paint(canvas.getContext("2d"), counts, row.members);
    });
    this.#ticks.forEach((tick, i) => setText(tick, clock(1000 * (range.from + ((range.to - range.from) * i) / 2))));
    this.#showClips(members, range);
  }

  /** A bar grows with its share of the robots. Clear needs every robot's history. @param {CanvasRenderingContext2D} c @param {Tally} counts @param {Member[]} members */
  #paint(c, { clear, active, blind }, members) {
    const theme = this.#theme;
    const heightOf = (/** @type {number} */ robots) => (robots ? rowHeight * (0.35 + (0.65 * robots) / members.length) : 0);
    const columns = clear.length;
    c.clearRect(0, 0, columns * columnWidth, rowHeight);
    for (let column = 0; column < columns; column++) {
      const left = column * columnWidth;
      c.fillStyle = theme.good;
      if (clear[column] === members.length) c.fillRect(left, rowHeight - 4, columnWidth, 4);
      c.fillStyle = theme.c4;
      for (let top = 0; top < heightOf(blind[column]); top += 8) c.fillRect(left, top, columnWidth, 4);
      c.fillStyle = members[0].rule.expect === "never" ? theme.danger : theme.c1;
      c.fillRect(left, rowHeight, columnWidth, -heightOf(active[column]));
    }
  }

  /** Clips that are close together share a button, which lists them. @param {Member[]} members @param {Range} range */
  #showClips(members, { from, to }) {
    const { rule } = members[0];
    const robots = new Set(members.map((member) => member.robot));
    /** @type {Clip[][]} */
    const groups = [];
    for (const clip of this.#clips.all.toReversed()) {
      if (clip.rule !== rule.name || clip.time < from || !robots.has(clip.robot)) continue;
      const group = groups.at(-1);
      if (group && clip.time - group[0].time < (to - from) / clipSlots) group.push(clip);
      else groups.push([clip]);
    }
    const unused = this.#linked;
    this.#linked = new Map();
    for (const group of groups) {
      const key = group.map((clip) => clip.name).join("/");
      const link = unused.get(key) ?? this.#links.appendChild(this.#clips.link(group));
      link.style.left = `${100 * Math.min(1, (group[0].time - from) / (to - from))}%`;
      unused.delete(key);
      this.#linked.set(key, link);
    }
    for (const link of unused.values()) link.remove();
    this.#clipRow.hidden = !rule.record;
  }
}
