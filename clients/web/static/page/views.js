import { Emitter } from "../emitter.js";
import { byId } from "./dom.js";

const names = ["conditions", "robot", "fleet", "rules"];

/** What the board shows: one of several panels, chosen by tabs. Event: show. */
export class Views extends Emitter {
  current = names[0];
  #unoffered = new Set(["rules"]); // their tabs are hidden unless they are current

  constructor() {
    super();
    for (const name of names) {
      const tab = byId(`tab-${name}`);
      tab.addEventListener("click", (e) => {
        this.show(name);
        const isByPointer = e.detail > 0;
        if (isByPointer && name === "robot") byId("view-robot").focus({ preventScroll: true }); // on the tab, Left and Right would not steer
      });
      tab.addEventListener("keydown", (e) => {
        const step = { ArrowRight: 1, ArrowLeft: -1 }[e.key];
        if (!step) return;
        e.preventDefault();
        const shown = names.filter((n) => !byId(`tab-${n}`).hidden);
        const next = shown.at((shown.indexOf(name) + step) % shown.length);
        this.show(next);
        byId(`tab-${next}`).focus();
      });
    }
    this.#arrange();
  }

  show(name) {
    if (!names.includes(name) || name === this.current) return;
    this.current = name;
    this.#arrange();
    this.emit("show", name);
  }

  /** Shows or hides a tab. @param {string} name @param {boolean} offered */
  offer(name, offered) {
    if (offered) this.#unoffered.delete(name);
    else this.#unoffered.add(name);
    this.#arrange();
  }

  #arrange() {
    document.body.dataset.view = this.current;
    for (const name of names) {
      const chosen = name === this.current;
      byId(`view-${name}`).hidden = !chosen;
      byId(`tab-${name}`).setAttribute("aria-selected", String(chosen));
      byId(`tab-${name}`).hidden = !chosen && this.#unoffered.has(name);
      byId(`tab-${name}`).tabIndex = chosen ? 0 : -1;
    }
  }
}
