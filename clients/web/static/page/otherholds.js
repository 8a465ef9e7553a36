import { byId, h, setText } from "./dom.js";
import { changeHold, describeEntry, holdsOf, isHoldAll, standingHolds } from "./holdentries.js";
import { text } from "./text.js";

/** @typedef {{robot: string, entries: import("./holdentries.js").Entry[]}} Row robot is "" for the standing holds */

/** The list of the holds that End Hold all leaves, with a button for each robot. */
export class OtherHolds {
  #parts;
  #isOpen = false;
  /** @type {Map<string, HTMLElement>} by robot; an element is kept, so that it keeps the focus */
  #items = new Map();

  /** @param {import("./holds.js").Parts} parts */
  constructor(parts) {
    this.#parts = parts;
    byId("other-holds-toggle").addEventListener("click", () => this.setOpen(!this.#isOpen));
  }

  /** @param {boolean} isOpen */
  setOpen(isOpen) {
    this.#isOpen = isOpen;
    setText(byId("other-holds-answer"), "");
    this.show();
  }

  /** A row has all holds of its robot, because the button ends them all. @returns {Row[]} */
  #rows() {
    const { robots, network } = this.#parts;
    const held = robots.all.map((robot) => ({ robot: robot.name, entries: holdsOf(robot) }));
    const standing = { robot: "", entries: standingHolds(network).filter((entry) => !isHoldAll(entry)) };
    return [...held, standing].filter((row) => !row.entries.every(isHoldAll));
  }

  /** @param {string} robot */
  async #release(robot) {
    const answer = await changeHold(this.#parts.client, robot, "release");
    setText(byId("other-holds-answer"), answer && text.holds.answer(robot, answer));
    this.show();
    this.#parts.refresh();
  }

  /** @param {string} robot @returns {HTMLElement} */
  #newItem(robot) {
    if (robot === "") return h("li", {}, h("strong", {}, text.holds.newRobots), h("span"));
    // The second click of a double click could hit the next robot, which has moved up.
    const onclick = (/** @type {MouseEvent} */ e) => { if (e.detail < 2) this.#release(robot); };
    const button = h("button", { class: "quiet", type: "button", "aria-label": text.holds.releaseRobot(robot), onclick }, text.holds.release);
    return h("li", { "data-robot": robot }, h("strong", {}, robot), h("span"), button);
  }

  /** @param {Row[]} rows */
  #fill(rows) {
    const list = byId("other-holds-list");
    const wanted = new Set(rows.map((row) => row.robot));
    for (const [robot, item] of this.#items) {
      if (wanted.has(robot)) continue;
      item.remove();
      this.#items.delete(robot);
    }
    for (const [i, { robot, entries }] of rows.entries()) {
      const item = this.#items.get(robot) ?? this.#newItem(robot);
      this.#items.set(robot, item);
      setText(item.children[1], entries.map((entry) => describeEntry(entry, this.#parts.client.id)).join("\n"));
      if (list.children[i] !== item) list.insertBefore(item, list.children[i] ?? null);
    }
  }

  show() {
    const rows = this.#rows();
    const hasContent = rows.length > 0 || byId("other-holds-answer").textContent !== "";
    if (!hasContent) this.#isOpen = false;
    byId("other-holds-toggle").hidden = !hasContent;
    byId("other-holds-toggle").setAttribute("aria-expanded", String(this.#isOpen));
    byId("other-holds").hidden = !this.#isOpen;
    this.#fill(this.#isOpen ? rows : []);
  }
}
