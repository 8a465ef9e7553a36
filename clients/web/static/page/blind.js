import { h } from "./dom.js";
import { text } from "./text.js";

const maxCauses = 4;
const maxRobots = 6;

/**
 * Shows for which robots a condition lacks an input, one item for each cause.
 * @param {HTMLElement} list
 * @param {{message: string, robots: string[], count?: number}[]} causes count: of all robots, if only some are named
 */
export function showBlind(list, causes) {
  const size = (/** @type {(typeof causes)[number]} */ c) => c.count ?? c.robots.length;
  const lines = causes.slice(0, maxCauses).map((c) => {
    const named = [...c.robots].sort(new Intl.Collator("en", { numeric: true }).compare).slice(0, maxRobots);
    return text.blind.cause(named, size(c) - named.length, c.message);
  });
  const others = causes.slice(maxCauses).reduce((sum, c) => sum + size(c), 0);
  if (others) lines.push(text.blind.others(others));
  list.hidden = lines.length === 0;
  list.title = text.blind.title;
  if (list.textContent !== lines.join("")) list.replaceChildren(...lines.map((line) => h("li", {}, line)));
}
