import { byId } from "./dom.js";

/** Hides the robot list and the board while a recording's plots need the room, until the user chooses. */
export class Sidebars {
  #chosen = false;

  /** @param {{robots: any, watches: any, replay: any, plot: any}} parts */
  constructor({ robots, watches, replay, plot }) {
    byId("sidebars").addEventListener("click", () => {
      this.#chosen = true;
      this.#setHidden(!this.#hidden);
    });
    byId("skip").addEventListener("click", () => this.reveal());
    robots.on("pick", (/** @type {string | null} */ name) => { if (name !== null) this.reveal(); });
    plot.on("change", () => {
      const plotsRecording = replay.view !== null && plot.sources.length > 0;
      if (!this.#chosen) this.#setHidden(plotsRecording && watches.all.length === 0);
    });
  }

  /** Shows them, because the user has asked for something in them. */
  reveal() {
    this.#chosen ||= this.#hidden;
    this.#setHidden(false);
  }

  get #hidden() { return document.body.classList.contains("no-sidebars"); }

  /** @param {boolean} hidden */
  #setHidden(hidden) {
    document.body.classList.toggle("no-sidebars", hidden);
    byId("sidebars").setAttribute("aria-expanded", String(!hidden));
  }
}
