import { byId, h, icon, setText } from "./dom.js";
import { blindCauses, showBlind } from "./blind.js";
import { coloured } from "./condition.js";
import { CardCounts } from "./cardcounts.js";
import { coverCounter } from "./covercount.js";
import { count, rate } from "./format.js";
import { text } from "./text.js";
import { summarise } from "./options.js";

/** The live subscriptions, one card each, with colour, counts and a minute's chart. */
export class Cards {
  #watches;
  #robots;
  #pauses;
  #robotCounts;
  #actions;
  #list = byId("subscriptions");
  #cards = new Map(); // Watch → {item, parts}

  /** @param {{client: object, watches: object, robots: object, pauses: object, edit: function, filter: function}} parts edit(watch), filter(watch) */
  constructor({ client, watches, robots, pauses, edit, filter }) {
    this.#watches = watches;
    this.#robots = robots;
    this.#pauses = pauses;
    this.#robotCounts = new CardCounts(client);
    this.#actions = { edit, filter };
    watches.on("list", () => this.#arrange());
    pauses.on("change", () => this.#arrange());
    setInterval(() => this.#count(), 500);
    this.#arrange();
  }

  #arrange() {
    const watches = this.#watches.all;
    for (const [watch, card] of this.#cards) {
      if (watches.includes(watch)) continue;
      card.item.remove();
      this.#cards.delete(watch);
    }
    for (const watch of watches) {
      if (!this.#cards.has(watch)) this.#cards.set(watch, this.#make(watch));
      this.#describe(watch, this.#cards.get(watch));
    }
    for (const [i, watch] of watches.entries()) {
      const { item } = this.#cards.get(watch);
      if (this.#list.children[i] !== item) this.#list.insertBefore(item, this.#list.children[i] ?? null);
    }
    this.#count();
  }

  #make(watch) {
    const parts = {
      code: h("code", { class: "condition" }),
      options: h("span", { class: "card-options" }),
      count: h("span", { class: "number" }),
      rate: h("span", { class: "number" }),
      robots: h("span", { class: "card-robots" }),
      chart: chart(),
      flood: h("p", { class: "card-flood" }),
      blind: h("ul", { class: "blind", "aria-live": "polite" }),
      problem: h("p", { class: "problem" }),
    };
    const button = (name, label, action) => h("button", { type: "button", class: "icon", title: label, "aria-label": `${label}: ${watch.spec.condition}`, onclick: action }, icon(name));
    const item = h("li", { class: "card", "data-colour": watch.colour, "data-id": watch.id },
      h("div", { class: "card-head" }, parts.code,
        h("div", { class: "card-actions" },
          button("filter", text.cards.only, () => this.#actions.filter(watch)),
          button("edit", text.cards.change, () => this.#actions.edit(watch)),
          button("close", text.cards.unsubscribe, () => this.#remove(watch)))),
      h("div", { class: "card-foot" }, h("span", { class: "card-counts" }, parts.count, parts.rate, parts.robots, parts.options), parts.chart.svg),
      parts.flood, parts.blind, parts.problem);
    return { item, parts };
  }

  #describe(watch, { parts }) {
    parts.code.replaceChildren(...coloured(watch.spec.condition));
    const options = summarise(watch.spec);
    parts.options.hidden = !options.length;
    setText(parts.options, options.join(" · "));
    const s = watch.subscription;
    parts.robots.title = text.cards.robots;
    showBlind(parts.blind, blindCauses(watch, this.#pauses));
    const problem = watch.problem ? watch.problem.message : s?.warning ?? "";
    parts.problem.hidden = !problem;
    parts.problem.classList.toggle("warning", !watch.problem);
    setText(parts.problem, problem);
  }

  #count() {
    const now = Date.now();
    const robots = this.#robots.all;
    const covered = coverCounter(robots.map((robot) => robot.name));
    const devices = robots.reduce((sum, robot) => sum + (robot.away ? 0 : robot.devices.length), 0);
    const isAllPaused = robots.length > 0 && robots.every((robot) => this.#pauses.covers(robot));
    for (const [watch, { parts }] of this.#cards) {
      const hasNewMatches = parts.count.textContent !== count(watch.meter.total);
      setText(parts.robots, watch.subscription ? text.cards.count(this.#robotCounts.of(watch, covered(watch.spec), devices)) : watch.problem || watch.flood ? "" : text.cards.waiting);
      setText(parts.count, count(watch.meter.total));
      setText(parts.rate, rate(watch.meter.rate(now)));
      parts.flood.hidden = !watch.flood && !watch.unshown;
      setText(parts.flood, text.cards.flood(watch.unshown, watch.flood?.holding.size));
      if (hasNewMatches || !isAllPaused) parts.chart.draw(watch.meter.history(now));
    }
  }

  #remove(watch) {
    const items = this.#list.children;
    const next = this.#cards.get(watch).item.nextElementSibling ?? this.#cards.get(watch).item.previousElementSibling;
    this.#watches.remove(watch);
    (items.length && next ? next.querySelector("button") : byId("condition")).focus();
  }
}

/** A bar chart of counts, one bar a second. */
function chart() {
  const ns = "http://www.w3.org/2000/svg";
  const svg = document.createElementNS(ns, "svg");
  const path = document.createElementNS(ns, "path");
  svg.setAttribute("class", "chart");
  svg.setAttribute("viewBox", "0 0 120 20");
  svg.setAttribute("preserveAspectRatio", "none");
  svg.setAttribute("aria-hidden", "true");
  svg.append(path);
  let drawn = "";
  return {
    svg,
    draw(history) {
      const most = Math.max(4, ...history);
      const d = history.map((n, i) => (n ? `M${i * 2 + 1} 20v${(-19 * n) / most - 1}` : "")).join("");
      if (d !== drawn) path.setAttribute("d", (drawn = d));
    },
  };
}
