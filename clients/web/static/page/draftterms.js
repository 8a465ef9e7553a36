import { byId, h, setText } from "./dom.js";
import { byName } from "./plotfeed.js";
import { text } from "./text.js";
import { WhyPoll } from "./whypoll.js";

/** Reports whether a name matches a robot pattern, as Go's path.Match does. @param {string} pattern @param {string} name */
export function matchesPattern(pattern, name) {
  if (pattern === name || pattern === "*") return true;
  const literal = (/** @type {string} */ character) => `\\u{${character.codePointAt(0)?.toString(16)}}`;
  const source = pattern.replace(/\\(.)|\[(\^?)((?:\\.|[^\]\\])+)\]|./gsu, (all, escaped, negation, members) => {
    if (members) return `[${negation}${members.replace(/\\(.)|([^-])/gsu, (/** @type {string[]} */ ...found) => literal(found[1] ?? found[2]))}]`;
    if (all === "*") return "[^/]*";
    return all === "?" ? "[^/]" : literal(escaped ?? all);
  });
  try {
    return new RegExp(`^${source}$`, "u").test(name);
  } catch {
    return false; // a range such as [z-a]
  }
}

/** The live value of each term of the draft condition, for one robot. */
export class DraftTerms {
  #draft;
  #robots;

  /** @param {{draft: any, robots: any, views: any}} parts */
  constructor({ draft, robots, views }) {
    this.#draft = draft;
    this.#robots = robots;
    const poll = new WhyPoll(() => this.#question(), (result) => this.#show(result));
    draft.on("change", () => poll.update());
    robots.on("select", () => poll.update());
    views.on("show", () => poll.update());
    byId("composer").addEventListener("input", () => poll.update());
  }

  #question() {
    const spec = this.#draft.accepted;
    if (!spec || !byId("composer").offsetParent) return null;
    const robot = this.#robots.selected ?? this.#firstMatching();
    return robot === undefined ? null : { robot, condition: spec.condition };
  }

  /** Returns the first robot that the draft covers, a connected one if possible. @returns {string | undefined} */
  #firstMatching() {
    /** @type {{name: string, away: boolean}[]} */
    const matching = this.#robots.all.filter((/** @type {{name: string}} */ robot) => this.#covers(robot.name));
    return matching.sort((a, b) => Number(a.away) - Number(b.away) || byName(a.name, b.name))[0]?.name;
  }

  /** @param {string} robot */
  #covers(robot) {
    /** @type {string[]} */
    const patterns = this.#draft.accepted?.robots ?? ["*"];
    return patterns.some((pattern) => matchesPattern(pattern, robot));
  }

  /** @param {import("./whypoll.js").Result | null} result */
  #show(result) {
    const robot = result?.question.robot;
    byId("terms").hidden = !result;
    setText(byId("terms-title"), robot ? text.why.terms(robot, robot === this.#robots.selected, this.#covers(robot)) : "");
    // Without terms, the summary gives the cause, such as an absent robot.
    const terms = result?.answer?.terms ?? [];
    setText(byId("terms-problem"), result?.problem ?? (terms.length ? "" : result?.answer?.summary ?? ""));
    byId("terms-list").replaceChildren(...terms.map((term) => {
      const value = text.why.value(term.value);
      return h("li", { "data-value": value }, h("code", {}, term.text), " ", h("strong", {}, value), " ", h("span", { class: "hint" }, term.detail));
    }));
  }
}
