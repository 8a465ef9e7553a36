import { byId, h, setText, throttled } from "./dom.js";
import { degrees, fixed } from "./format.js";
import { text } from "./text.js";

const few = 8; // robots that need no search
const many = 60; // rows that are laid out at first; twice as many each time that their end is near
const crowd = 200; // robots above which the order follows the matches with a delay, of 1 ms for each robot
const near = 100; // px beyond what is to be seen
const overflowShown = 10_000; // ms
const byName = new Intl.Collator("en", { numeric: true });

/** The list of robots: state, pose; one can be selected. */
export class Roster {
  #robots;
  #views;
  #matches;
  #pauses;
  #first = new Set(); // names that are listed before the others
  #list = byId("robots");
  #rows = new Map(); // name → parts, in the list's order
  #chosen = null; // the selected robot's row
  #shown = null; // how many the search leaves; null: nobody searches
  #most = many; // rows that are laid out: each costs whenever one changes
  #listed = []; // those, in order

  /** @param {{robots: object, views: object, watches: object, matches: object, pauses: object}} parts */
  constructor({ robots, views, watches, matches, pauses }) {
    this.#robots = robots;
    this.#views = views;
    this.#matches = matches;
    this.#pauses = pauses;
    pauses.on("change", () => this.#update());
    const arrange = throttled(200, () => this.#arrange());
    robots.on("list", arrange);
    const arrangeCrowd = throttled(() => robots.size, () => this.#arrange());
    matches.on("change", () => (robots.size > crowd ? arrangeCrowd() : this.#arrange()));
    watches.on("list", () => { byId("robots-order").hidden = watches.all.length === 0; });
    byId("robots-matching-first").addEventListener("change", () => {
      this.#arrange();
      this.#list.scrollTop = 0;
    });
    for (const event of ["pointerleave", "focusout"]) this.#list.addEventListener(event, arrange);
    byId("robots-filter").addEventListener("input", () => this.#filter());
    robots.on("pose", throttled(400, () => this.#update()));
    robots.on("moment", () => this.#update());
    robots.on("select", () => this.#select());
    document.addEventListener("scroll", throttled(50, () => this.#update()), { capture: true, passive: true });
    setInterval(() => this.#update(), 2000);
    this.#arrange();
  }

  #arrange() {
    const robots = this.#robots.all;
    const first = this.#wantedFirst();
    const reordered = first.size !== this.#first.size || [...first].some((name) => !this.#first.has(name));
    this.#first = first;
    if (reordered || robots.length !== this.#rows.size || robots.some((r) => !this.#rows.has(r.name))) this.#order(robots);
    byId("robots-empty").hidden = robots.length > 0;
    byId("robots-search").hidden = robots.length < few;
    this.#filter();
    this.#select();
  }

  /** The order is kept while the user is in the list, so that a click selects the intended robot. */
  #wantedFirst() {
    if (!byId("robots-matching-first").checked) return new Set();
    const inUse = this.#list.matches(":hover, :has(:focus-visible)");
    return inUse ? this.#first : new Set(this.#matches.current.keys());
  }

  /** Makes rows for new robots, takes away those of robots that are gone. */
  #order(robots) {
    const before = this.#rows;
    this.#rows = new Map();
    for (const robot of robots.sort((a, b) => this.#first.has(b.name) - this.#first.has(a.name) || byName.compare(a.name, b.name))) {
      this.#rows.set(robot.name, before.get(robot.name) ?? this.#make(robot));
      before.delete(robot.name);
    }
    for (const row of before.values()) row.item.remove();
    let next = this.#list.firstChild;
    for (const { item } of this.#rows.values()) {
      if (item === next) next = next.nextSibling;
      else this.#list.insertBefore(item, next);
    }
  }

  /** Hides the rows of robots that the search does not name. */
  #filter() {
    const words = byId("robots-filter").value.toLowerCase().split(/\s+/).filter(Boolean);
    let shown = 0;
    this.#listed = [];
    for (const row of this.#rows.values()) {
      const robot = this.#robots.get(row.name);
      const all = () => [row.name, robot?.world, this.#matches.current.has(row.name) ? text.robot.matching : "", robot?.away ? text.robot.away : robot?.state, robot?.position?.stall ? text.robot.stalled : "", robot?.isPoseUnknown ? text.robot.poseUnknown : "", ...(robot?.marks ?? []).map((mark) => text.marks.names[mark])].join(" ").toLowerCase();
      const hidden = !words.every((w) => all().includes(w)) || ++shown > this.#most;
      if (row.item.hidden !== hidden) row.item.hidden = hidden;
      if (!hidden) this.#listed.push(row);
    }
    this.#shown = words.length ? shown : null;
    this.#update();
  }

  /**
   * The rows that are to be seen, or nearly: only they are kept up to date. They are looked for when they are needed,
   * since a browser that observes a thousand rows does so in each frame of the map.
   */
  #inView() {
    const rows = this.#listed;
    if (rows.length < many) return rows;
    const box = this.#list.getBoundingClientRect();
    const first = (y) => {
      let [low, high] = [0, rows.length];
      while (low < high) {
        const middle = (low + high) >> 1;
        if (rows[middle].item.getBoundingClientRect().bottom < y) low = middle + 1;
        else high = middle;
      }
      return low;
    };
    return box.height ? rows.slice(first(Math.max(0, box.top) - near), first(Math.min(innerHeight, box.bottom) + near) + 1) : [];
  }

  #make(robot) {
    const name = robot.name;
    const parts = { state: h("span", { class: "lamp" }), pose: h("span", { class: "pose" }), note: h("span", { class: "note" }), match: h("span", { class: "unseen" }) };
    const button = h("button", { type: "button", class: "robot", "aria-pressed": "false", onclick: () => this.#pick(name) },
      parts.state, h("span", { class: "name" }, name), parts.note, parts.pose, parts.match);
    const item = h("li", { "data-robot": name }, button);
    return { name, item, button, ...parts };
  }

  /** A second time lets go of it, once it is to be seen. */
  #pick(name) { this.#robots.pick(this.#robots.selected === name && this.#views.current === "robot" ? null : name); }

  #update() {
    const rows = this.#inView();
    if (this.#listed.length === this.#most && rows.at(-1) === this.#listed.at(-1)) {
      this.#most *= 2;
      return this.#filter();
    }
    for (const row of rows) this.#describe(row);
    const away = this.#robots.all.filter((r) => r.away).length;
    setText(byId("robots-count"), this.#robots.size ? text.robot.count(this.#robots.size, this.#shown, away) : "");
  }

  #describe(row) {
    const robot = this.#robots.get(row.name);
    if (!robot) return; // until the list is arranged anew
    const p = robot.position;
    const pauseNote = this.#pauses.worlds.has(robot.world) ? text.robot.paused : "";
    row.pose.classList.toggle("unknown", robot.isPoseUnknown);
    const overflown = Date.now() - robot.overflowAt < overflowShown;
    row.item.dataset.state = robot.away ? "away" : overflown ? "overflow" : robot.state === "up" || robot.placed ? "up" : "unknown";
    row.item.dataset.mark = robot.marks[0] ?? "";
    const watch = this.#matches.current.get(row.name);
    row.item.classList.toggle("matching", watch !== undefined);
    row.item.dataset.colour = watch?.colour ?? "";
    setText(row.match, watch ? text.robot.matches(watch.spec.condition) : "");
    setText(row.pose, robot.isPoseUnknown ? text.robot.poseUnknown : p ? `${fixed(p.x, 1)}, ${fixed(p.y, 1)} · ${degrees(p.yaw)}` : robot.devices.some((d) => d.interface === "custom") ? text.robot.custom : text.robot.noPosition);
    setText(row.note, robot.away ? text.robot.away : overflown ? text.robot.overflow(robot.lost) : text.robot.note(robot) || pauseNote);
  }

  #select() {
    const { selected } = this.#robots;
    const row = this.#rows.get(selected) ?? null;
    if (row !== this.#chosen) {
      this.#chosen?.button.setAttribute("aria-pressed", "false");
      row?.button.setAttribute("aria-pressed", "true");
      this.#chosen = row;
    }
  }
}
