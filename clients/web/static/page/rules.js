import { byId, h, setText } from "./dom.js";
import { count } from "./format.js";
import { inBreach } from "./marks.js";
import { knownRange, StateTimeline } from "./statetimeline.js";
import { text } from "./text.js";

const maxGroups = 8; // of one rule
const maxRobots = 8; // named in a group
const order = ["alarm", "blind", "active", "breached", "clear"];
const natural = new Intl.Collator("en", { numeric: true }).compare;

/**
 * One rule on one robot, as the broker lists it.
 * @typedef {{name: string, when: string, expect?: string, limit?: Record<string, number>, record?: boolean,
 *   computed?: Record<string, string>, latch?: boolean, goals?: string, exceeded?: boolean, history: [number, string][],
 *   state: string, cause?: string, limiting?: boolean, since: number, count: number}} RuleState
 * @typedef {{name: string, rules: RuleState[]}} RuledRobot
 * @typedef {{robots: import("./robots.js").Robots, views: import("./views.js").Views, words: import("./words.js").Words}} Parts
 * @typedef {{state: string, label: string, events: string, size: number, robots: string[]}} Group
 * @typedef {{name: string, when: string, actions: string, groups: Group[], others?: number}} Item
 */

/** Returns the words of the filter, in lower case. */
export function filterWords() {
  return /** @type {HTMLInputElement} */ (byId("rules-filter")).value.toLowerCase().split(/\s+/).filter(Boolean);
}

/**
 * Groups items in the order of their first members.
 * @template T
 * @param {T[]} items @param {(item: T) => string} keyOf
 */
function groupBy(items, keyOf) {
  /** @type {Map<string, T[]>} */
  const groups = new Map();
  for (const item of items) {
    const key = keyOf(item);
    if (!groups.get(key)?.push(item)) groups.set(key, [item]);
  }
  return [...groups.values()];
}

/** The states of the rules: for the whole fleet in their own tab, and for the selected robot in its panel. */
export class Rules {
  #robots;
  #views;
  #words;
  #shown = new WeakMap(); // list → key of its content
  /** @type {WeakMap<Element, StateTimeline>} by the list of a rule's states */
  #timelines = new WeakMap();
  #newTimeline;

  /** @param {Parts & {theme: object, clips: import("./clips.js").Clips}} parts */
  constructor({ robots, views, words, theme, clips }) {
    this.#newTimeline = () => new StateTimeline(theme, clips);
    this.#robots = robots;
    this.#views = views;
    this.#words = words;
    const show = () => this.#show();
    robots.on("listed", () => views.offer("rules", robots.all.some((r) => r.rules.length > 0)));
    robots.on("listed", show);
    robots.on("select", show);
    views.on("show", show);
    words.on("change", show);
    byId("rules-filter").addEventListener("input", show);
    byId("states-span").addEventListener("change", show);
  }

  #show() {
    if (this.#views.current === "robot") this.#showRobot();
    if (this.#views.current === "rules") this.#showFleet();
  }

  #showRobot() {
    /** @type {RuleState[]} */
    const rules = this.#robots.get(this.#robots.selected)?.rules ?? [];
    byId("robot-rules-section").hidden = rules.length === 0;
    this.#fill(byId("robot-rules"), rules.map((rule) => ({ ...heading(rule), groups: [this.#group(rule, [])] })));
  }

  /** Robots that agree on a rule share a line. Brokers may define one name differently. */
  #showFleet() {
    const words = filterWords();
    const pairs = /** @type {RuledRobot[]} */ (this.#robots.all).flatMap((robot) => robot.rules.map((rule) => ({ robot: robot.name, rule })))
      .filter(({ robot, rule }) => words.every((w) => [robot, rule.name, rule.state, text.rules.state(rule, false)].join(" ").toLowerCase().includes(w)));
    const byRule = groupBy(pairs, ({ rule }) => JSON.stringify(heading(rule)));
    const all = byRule.map((ofRule) => {
      const groups = groupBy(ofRule, ({ rule }) => text.rules.state(rule, false))
        .map((same) => this.#group({ ...same[0].rule, count: same.reduce((sum, p) => sum + p.rule.count, 0) }, same.map((p) => p.robot)))
        .sort((a, b) => order.indexOf(a.state) - order.indexOf(b.state) || natural(a.label, b.label));
      const others = groups.filter((g) => g.state === "blind").slice(maxGroups);
      return { ...heading(ofRule[0].rule), groups: groups.filter((g) => !others.includes(g)), others: others.reduce((sum, g) => sum + g.size, 0) };
    });
    byId("rules-empty").hidden = all.length > 0;
    setText(byId("rules-empty"), words.length ? text.rules.noMatch : text.rules.none);
    this.#fill(byId("rules"), all);
    this.#showTimelines(byRule);
  }

  /** @param {RuleState} rule @param {string[]} robots */
  #group(rule, robots) {
    const label = text.rules.state(rule, this.#words.extras.includes("replay"));
    return { state: severity(rule), label, events: text.rules.events(rule), size: robots.length, robots: robots.sort(natural).slice(0, maxRobots) };
  }

  /** Updates a list's items where they differ, and keeps the focus on the same robot. @param {HTMLElement} list @param {Item[]} rules */
  #fill(list, rules) {
    const focused = list.querySelector(":focus")?.getAttribute("data-key");
    if (this.#changed(list, rules.map((rule) => [rule.name, rule.when, rule.actions]))) {
      list.replaceChildren(...rules.map((rule) => h("li", { "data-rule": rule.name },
        h("p", {}, h("strong", {}, rule.name), " ", h("span", { class: "hint" }, rule.actions)), h("code", {}, rule.when), h("ul"))));
    }
    list.querySelectorAll("ul").forEach((lines, i) => {
      const rule = rules[i];
      if (!this.#changed(lines, rule)) return;
      lines.replaceChildren(...rule.groups.map((group) => this.#line(rule, group)));
      if (rule.others) lines.append(h("li", { "data-state": "blind" }, text.blind.others(rule.others)));
    });
    if (focused) [...list.querySelectorAll("button")].find((b) => b.dataset.key === focused)?.focus({ preventScroll: true });
  }

  /** Records an element's content, and reports whether it is new. @param {Element} element @param {unknown} content */
  #changed(element, content) {
    const before = this.#shown.get(element);
    this.#shown.set(element, JSON.stringify(content));
    return this.#shown.get(element) !== before;
  }

  /** In a recording, the history follows the playback, so it has no timelines. @param {import("./statetimeline.js").Member[][]} byRule */
  #showTimelines(byRule) {
    const recorded = this.#words.extras.includes("replay");
    byId("states-key").hidden = recorded;
    const listed = (Date.now() - (performance.now() - this.#robots.listedAt)) / 1000;
    const to = byRule.flat().reduce((latest, { rule }) => Math.max(latest, rule.since), listed); // a broker's clock may be ahead
    const span = /** @type {HTMLSelectElement} */ (byId("states-span")).value;
    byId("rules").querySelectorAll("ul").forEach((lines, i) => {
      const timeline = this.#timelines.get(lines) ?? this.#newTimeline();
      this.#timelines.set(lines, timeline);
      if (!timeline.element.isConnected) lines.before(timeline.element);
      timeline.element.hidden = recorded;
      timeline.show(byRule[i], span === "all" ? knownRange(byRule[i], to) : { from: to - Number(span), to });
    });
  }

  /** @param {Item} rule @param {Group} group */
  #line(rule, { state, label, events, size, robots }) {
    const pick = (/** @type {string} */ name) => h("button", { type: "button", "data-key": `${rule.name} ${name}`, onclick: () => this.#robots.pick(name) }, name);
    return h("li", { "data-state": state },
      h("span", { class: "lamp" }), h("span", { class: "rule-state" }, label), ...robots.map(pick),
      size > robots.length ? h("span", {}, text.rules.more(count(size - robots.length))) : null,
      events ? h("span", { class: "hint" }, events) : null);
  }
}

/** @param {RuleState} rule */
function heading(rule) { return { name: rule.name, when: rule.when, actions: text.rules.actions(rule) }; }

/** Returns how a state is shown: one of `order`. @param {RuleState} rule */
function severity(rule) {
  if (inBreach(rule) || rule.exceeded) return "alarm";
  const wasBreached = rule.expect === "never" && rule.count > 0;
  return rule.state === "clear" && wasBreached ? "breached" : rule.state;
}
