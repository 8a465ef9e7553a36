import { throttled } from "./dom.js";
import { rounding } from "./trials.js";

const mostConditions = 8; // in an address
const period = 300; // ms between changes of it

/**
 * What is shown, in the page's address, so that it can be shared: the panel, the
 * robot, the part of the map, the user's conditions, and the time: of a replay
 * or its shown match, or that the time line ends at.
 */
export class Address {
  #parts;
  #written = "";
  #wantedMatch = null; // {name, timestamp, trial} until its notification is delivered
  #write = throttled(period, () => this.#note());

  /** @param {{views: object, robots: object, watches: object, map: object, overview: object, timeline: object, replay: object, plot: object, ghost: object, past: object}} parts */
  constructor(parts) {
    this.#parts = parts;
    const { views, robots, watches, map, timeline, replay, plot } = parts;
    views.on("show", this.#write);
    robots.on("select", this.#write);
    watches.on("list", this.#write);
    map.on("view", this.#write);
    parts.overview.on("change", this.#write);
    timeline.on("window", this.#write);
    replay.on("change", this.#write);
    plot.on("change", this.#write);
    parts.ghost.on("change", this.#write);
    parts.past.on("change", throttled(period, () => this.#showMatch()));
    replay.on("seek", () => this.#wantMatch(null));
    window.addEventListener("hashchange", () => { if (location.hash !== this.#written) this.take(); });
  }

  /** Shows what the address says. */
  take() {
    this.#written = location.hash;
    const said = new URLSearchParams(location.hash.slice(1));
    const { views, robots, watches, map, timeline, replay, plot } = this.#parts;
    if (said.has("robot")) robots.want(said.get("robot"));
    if (said.has("world") || said.has("map")) this.#parts.overview.close();
    if (said.has("view")) views.show(said.get("view"));
    const [x, y, scale] = (said.get("map") ?? "").split(",").map(Number);
    if ([x, y, scale].every(Number.isFinite) && scale > 0) map.look(said.get("world"), x, y, scale);
    else if (said.has("world")) map.look(said.get("world"));
    const until = Date.parse(said.get("until") ?? "");
    if (Number.isFinite(until)) timeline.look(until);
    const timestamp = Number(said.get("at") ?? NaN);
    const trial = said.has("trial") ? Number(said.get("trial")) : null;
    if (Number.isFinite(timestamp)) {
      replay.begin(timestamp, trial);
      this.#wantMatch(said.has("match") ? { name: said.get("match"), timestamp, trial } : null);
    }
    if (said.get("plot")) plot.restore(said.getAll("plot").slice(0, mostConditions), said.get("plot-robots") ?? "");
    for (const text of said.getAll("condition").slice(0, mostConditions)) watches.want(spec(text));
  }

  /** Replaces the shown match. @param {{name: string, timestamp: number, trial: number | null} | null} match */
  #wantMatch(match) {
    this.#wantedMatch = match;
    this.#parts.ghost.show(null);
    this.#showMatch();
  }

  #showMatch() {
    const { replay, past, ghost } = this.#parts;
    if (!this.#wantedMatch || !replay.view) return;
    const { name, timestamp, trial } = this.#wantedMatch;
    const time = replay.trials.place(timestamp, trial);
    const entry = past.find((e) => matchName(e) === name && Math.abs(e.at / 1000 - time) <= rounding + 1e-6);
    if (!entry) return;
    this.#wantedMatch = null;
    ghost.show(entry);
  }

  /** Adds the time of the shown match, or else that of a pause. @param {URLSearchParams} said */
  #noteMoment(said) {
    const { replay, ghost: { entry } } = this.#parts;
    if (!entry && replay.view.playing) return;
    const time = entry ? entry.at / 1000 : replay.time;
    said.set("at", replay.trials.timestamp(time).toFixed(3).replace(/0{1,2}$/, ""));
    if (replay.trials.main.length > 1) said.set("trial", replay.trials.at(time).trial);
    if (entry) said.set("match", matchName(entry));
  }

  #note() {
    if (location.hash !== this.#written) return; // somebody has changed it, and hashchange follows
    const { views, robots, watches, map, timeline, replay, plot } = this.#parts;
    const said = new URLSearchParams();
    if (views.current !== "conditions") said.set("view", views.current);
    if (robots.selected !== null) said.set("robot", robots.selected);
    const { view } = map;
    const showsMap = !this.#parts.overview.shown;
    if (showsMap && view.world && (map.touched || robots.worlds().length > 1)) said.set("world", view.world);
    if (showsMap && map.touched) said.set("map", [view.x.toFixed(2), view.y.toFixed(2), view.scale.toPrecision(4)].join());
    if (!timeline.window.following) said.set("until", new Date(timeline.window.to).toISOString());
    if (replay.view) this.#noteMoment(said);
    for (const source of plot.sources) said.append("plot", source);
    if (plot.sources.length && plot.patterns) said.set("plot-robots", plot.patterns);
    for (const { spec: s } of watches.all.slice(0, mostConditions)) said.append("condition", words(s));
    this.#written = said.size ? `#${said}` : "";
    if (location.hash !== this.#written) history.replaceState(null, "", this.#written || location.pathname + location.search);
    this.#written = location.hash;
  }
}

/** Distinguishes the notifications of one moment. */
function matchName({ notification: n }) { return `${n.robot} ${n.interface}:${n.index}`; }

/** A subscription in the address: its condition, and what is not by default as JSON behind it. */
function words({ id: _, condition, ...options }) {
  return Object.keys(options).length ? `${condition} ${JSON.stringify(options)}` : condition;
}

/** The other way round. */
function spec(text) {
  const at = text.lastIndexOf(" {");
  if (at < 0) return { condition: text };
  try {
    return { ...JSON.parse(text.slice(at + 1)), condition: text.slice(0, at) };
  } catch {
    return { condition: text }; // its braces are its own
  }
}
