import { h } from "./dom.js";
import { value } from "./format.js";
import { polar } from "./polar.js";
import { text } from "./text.js";
import { timeAxis } from "./timeaxis.js";
import { withUnit } from "./units.js";

/** One entry of the notifications' list; a notification opens to its reading. */
export class Slip {
  #details = null;
  #button = null;
  #time = h("time", {});
  #words;

  /** @param {object} entry {kind, at, …} as Notices makes it. @param {object} words what conditions may name. @param {function} toggle called with this slip */
  constructor(entry, words, toggle) {
    this.entry = entry;
    this.#words = words;
    if (entry.kind === "notification") this.#notification(toggle);
    else this.#event();
    this.stamp();
  }

  /** Writes the time. An event that precedes the first reading has none. */
  stamp() { this.#time.textContent = this.entry.at || this.entry.notification ? timeAxis.label(this.entry) : ""; }

  #event() {
    const { kind, text } = this.entry;
    this.text = text;
    this.item = h("li", { class: `slip event ${kind}` }, h("span", { class: "what" }, text), this.#time);
  }

  /** Shows an event's changed text and kind. */
  reword() {
    this.text = this.item.firstChild.textContent = this.entry.text;
    this.item.className = `slip event ${this.entry.kind}`;
  }

  #notification(toggle) {
    const { notification: n, matches } = this.entry;
    const what = matches[0].values ? values(matches[0].values) : summary(n, matches[0].watch.spec.condition, this.entry.hasSeveralScanners);
    const device = n.interface === "topic" ? n.reading?.topic ?? n.interface : `${n.interface}:${n.index}`;
    this.text = `${n.robot} ${device} ${what}`;
    this.#button = h("button", { type: "button", class: "slip-head", "aria-expanded": "false", onclick: () => toggle(this) },
      h("span", { class: "dots" }, ...matches.map(dot)),
      h("span", { class: "who" }, n.robot),
      h("span", { class: "device" }, device),
      this.#time,
      h("span", { class: "what" }, stateLabel(matches), what));
    this.item = h("li", { class: "slip", "data-colour": matches[0].watch.colour, "data-robot": n.robot, "data-seq": n.seq }, this.#button);
  }

  open() {
    this.#button.setAttribute("aria-expanded", "true");
    this.#details = details(this.entry, this.#words);
    this.item.append(this.#details);
    this.item.scrollIntoView({ block: "nearest" });
  }

  close() {
    this.#button.setAttribute("aria-expanded", "false");
    this.#details?.remove();
    this.#details = null;
  }
}

/** A subscription's colour. The dot is hollow if the condition became false. */
export function dot({ watch, state }) {
  return h("span", { class: "dot", "data-colour": watch.colour, "data-state": state?.toString(), title: watch.spec.condition });
}

/** Says which way a condition has changed. A notification that is also a match does not say "became false". */
export function stateLabel(matches) {
  const change = matches.find((m) => m.state === true) ?? matches[0];
  return typeof change.state === "boolean" ? h("b", { class: `state is-${change.state}` }, text.slip.change(change)) : null;
}

const sectorComparison = /^\s*laser\.(front|left|right)\s*[<>]=?\s*[\d.]+\s*$/;

/** A notification's reading in a line. A scan shows its nearest range, unless the condition only compares one sector of a single scanner. */
export function summary({ interface: interf, reading }, condition = "", hasSeveralScanners = false) {
  if (!reading) return "";
  if (interf === "topic") return reading.error ?? (reading.message ? values(Object.fromEntries(leaves(reading.message).filter(([name]) => !name.startsWith("header.")).slice(0, 4))) : reading.type);
  if (interf === "proximity") return text.slip.neighbour(reading.nearest);
  if (typeof reading.min === "number" && Array.isArray(reading.ranges)) {
    const sector = sectorComparison.exec(condition)?.[1];
    if (sector && !hasSeveralScanners && Number.isFinite(reading[sector])) return text.slip.sector(sector, reading[sector]);
    return text.slip.nearest(reading);
  }
  if (interf !== "custom" && Number.isFinite(reading.x) && Number.isFinite(reading.y) && reading.speed !== undefined) {
    return text.slip.pose({ ...reading, ...reading.pose });
  }
  return values(Object.fromEntries(Object.entries(reading).filter(([k, v]) => !Array.isArray(v) && k !== "time" && k !== "index").slice(0, 4)));
}

/**
 * @param {object} message
 * @returns {[string, unknown][]} the paths and values of a ROS message's fields; a list is one value
 */
function leaves(message, prefix = "") {
  return Object.entries(message).flatMap(([name, v]) => (v && typeof v === "object" && !Array.isArray(v) ? leaves(v, `${prefix}${name}.`) : [[prefix + name, v]]));
}

function values(object) {
  return Object.entries(object).map(([name, v]) => `${name} ${value(v)}`).join(" · ");
}

function details({ notification: n, matches, mount }, words) {
  const rows = [];
  for (const match of matches) {
    const { watch, values: selected } = match;
    rows.push(h("p", { class: "because" }, dot(match), h("code", {}, watch.spec.condition), stateLabel([match])));
    if (selected) rows.push(table(selected, (_, v) => value(v)));
  }
  if (n.reading) {
    if (n.reading.angle_min !== undefined && Array.isArray(n.reading.ranges) && n.reading.ranges.length) rows.push(polar(n.reading, mount));
    const { message, ...about } = n.reading;
    const fields = n.interface === "topic" && message ? { ...about, ...Object.fromEntries(leaves(message, ".")) } : n.reading;
    rows.push(table(fields, (name, v) => withUnit(words, n.interface, name, v)));
  }
  rows.push(h("p", { class: "hint" }, text.slip.about(n)));
  rows.push(h("details", { class: "raw" }, h("summary", {}, "JSON"), h("pre", { tabindex: "0" }, pretty(n))));
  return h("div", { class: "reading" }, ...rows);
}

function table(object, worded) {
  const rows = Object.entries(object).map(([name, v]) => h("tr", {}, h("th", { scope: "row" }, name), h("td", {}, worded(name, v))));
  return h("table", {}, h("tbody", {}, ...rows));
}

/** JSON with arrays of numbers on one line. */
function pretty(object) {
  return JSON.stringify(object, null, 1).replace(/\[\s+(-?[\d.eE+-]+|null)(?:,\s+(?:-?[\d.eE+-]+|null))*\s+\]/g, (m) => m.replace(/\s+/g, " "));
}
