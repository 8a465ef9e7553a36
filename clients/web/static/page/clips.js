import { api, siteURL } from "./api.js";
import { byId, h, icon, setText } from "./dom.js";
import { clock, size } from "./format.js";
import { filterWords } from "./rules.js";
import { text } from "./text.js";

const period = 2000; // ms between requests while the tab is open, for each 1,000 clips
const most = 100; // clips shown

/** @typedef {{name: string, rule: string, robot: string, time: number, bytes: number}} Clip */

/** The clips of the broker that the web UI is connected to, with links that open and download them. */
export class Clips {
  #robots;
  #views;
  #words;
  /** @type {Clip[]} */
  #clips = []; // newest first
  #items = new Map(); // name → element
  #asking = false;
  /** @type {Set<string> | null} the names chosen on a state timeline */
  #chosen = null;

  /** @param {import("./rules.js").Parts} parts */
  constructor({ robots, views, words }) {
    this.#robots = robots;
    this.#views = views;
    this.#words = words;
    views.on("show", () => this.#ask());
    byId("rules-filter").addEventListener("input", () => this.#show());
    byId("clips-all").addEventListener("click", () => this.#choose(null));
    const poll = () => {
      this.#ask();
      setTimeout(poll, period * Math.max(1, this.#clips.length / 1000));
    };
    poll();
  }

  /** Newest first. */
  get all() { return this.#clips; }

  /** Returns a link that opens one clip, or a button that lists several. @param {Clip[]} clips @returns {HTMLElement} */
  link(clips) {
    const label = text.clips.link(clips, clock(clips[0].time * 1000));
    const named = { title: label, "aria-label": label };
    if (clips.length > 1) return h("button", { ...named, type: "button", onclick: () => this.#choose(clips) }, String(clips.length));
    return h("a", { ...named, ...opening(clips[0]) }, icon("play"));
  }

  /** @param {Clip[] | null} clips null lists all */
  #choose(clips) {
    this.#chosen = clips && new Set(clips.map((clip) => clip.name));
    byId("clips-all").hidden = !clips;
    this.#show();
    byId("clips").querySelector("a")?.focus();
  }

  async #ask() {
    if (this.#views.current !== "rules" || document.hidden || this.#asking) return;
    this.#asking = true;
    let problem = "";
    try {
      const answer = await api("clips", { signal: AbortSignal.timeout(30_000) });
      const result = await answer.json();
      if (!answer.ok) throw new Error(result.message);
      this.#clips = result;
    } catch (error) {
      problem = text.clips.failed(/** @type {Error} */ (error).message);
    }
    this.#asking = false;
    setText(byId("clips-problem"), problem);
    byId("clips-problem").hidden = !problem;
    this.#show();
  }

  #show() {
    const records = /** @type {import("./rules.js").RuledRobot[]} */ (this.#robots.all).some((r) => r.rules.some((rule) => rule.record)) && !this.#words.extras.includes("replay");
    byId("clips-section").hidden = !records && this.#clips.length === 0;
    const words = filterWords();
    const found = this.#clips.filter((c) => this.#chosen?.has(c.name) !== false && words.every((w) => `${c.robot} ${c.rule}`.toLowerCase().includes(w)));
    setText(byId("clips-count"), this.#chosen ? text.clips.chosen(found.length, most) : text.clips.count(found.length, most));
    const list = byId("clips");
    const before = this.#items;
    this.#items = new Map(found.slice(0, most).map((clip) => [clip.name, before.get(clip.name) ?? item(clip)]));
    for (const [name, element] of before) if (!this.#items.has(name)) element.remove();
    [...this.#items.values()].forEach((element, i) => {
      if (list.children[i] !== element) list.insertBefore(element, list.children[i] ?? null);
    });
  }
}

/** Returns the attributes of a link to a clip's viewer. @param {Clip} clip */
function opening(clip) { return { href: siteURL(`clips/${encodeURIComponent(clip.name)}/`).href, target: "_blank", rel: "noopener" }; }

/** @param {Clip} clip */
function item(clip) {
  const name = encodeURIComponent(clip.name);
  return h("li", { "data-clip": clip.name },
    h("span", { class: "what" }, h("strong", {}, clip.robot), ` ${clip.rule} `, h("span", { class: "hint" }, `${clock(clip.time * 1000)} · ${size(clip.bytes)}`)),
    h("a", { class: "quiet", ...opening(clip), "aria-label": `${text.clips.open} ${clip.name}` }, text.clips.open),
    h("a", { class: "quiet", href: siteURL(`api/clips/${name}`).href, download: true, "aria-label": `${text.clips.download} ${clip.name}` }, text.clips.download));
}
