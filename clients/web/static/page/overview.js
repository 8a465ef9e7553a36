import { Emitter } from "../emitter.js";
import { blindCauses } from "./blind.js";
import { byId, setText, throttled } from "./dom.js";
import { text } from "./text.js";
import { WorldTile } from "./worldtile.js";

const period = 200; // ms between changes to the set of tiles
const minTileWidth = 140; // px; tiles that do not fit at this width scroll
const tileAspect = 1.25;

/**
 * @typedef {object} Parts
 * @property {import("./robots.js").Robots} robots
 * @property {import("./watches.js").Watches} watches
 * @property {import("./pauses.js").Pauses} pauses
 * @property {import("./matches.js").Matches} matches
 * @property {import("./map.js").WorldMap} map
 * @property {import("./marks.js").Marks} marks
 * @property {import("./floorplan.js").FloorPlans} plans
 * @property {any} theme
 */

/** All worlds side by side, in place of the map, until the user opens one. Event: change. */
export class Overview extends Emitter {
  #parts;
  #list = byId("overview-list");
  #onlyProblems = /** @type {HTMLInputElement} */ (byId("overview-problems"));
  /** @type {Map<string, WorldTile>} */
  #tiles = new Map();
  /** @type {WorldTile[]} */
  #visible = [];
  /** Whether the user wants the overview; null until they choose. @type {boolean | null} */
  #wanted = null;

  /** @param {Parts} parts */
  constructor(parts) {
    super();
    this.#parts = parts;
    parts.robots.on("list", throttled(period, () => this.#arrange()));
    parts.robots.on("select", (/** @type {string | null} */ name) => { if (name !== null) this.close(); });
    byId("overview-open").addEventListener("click", () => this.#open());
    byId("overview-plot").addEventListener("click", () => byId("plot-open").click());
    parts.matches.on("update", () => this.#update()); // in the same frame as the list of robots
  }

  get shown() {
    const { robots, map } = this.#parts;
    const worlds = robots.worlds();
    if (this.#wanted === null) return !map.touched && worlds.filter(Boolean).length > 1;
    return this.#wanted && worlds.length > 1;
  }

  /** The names of the robots on the screen, whether in tiles or on the map. @returns {string[]} */
  get inView() {
    const { map } = this.#parts;
    return map.covered ? this.#visible.flatMap((tile) => tile.robots.map((robot) => robot.name)) : map.inView;
  }

  close() {
    this.#wanted = false;
    this.#show();
  }

  #open() {
    const { robots, map } = this.#parts;
    robots.select(null); // nobody should drive a robot without its map
    this.#wanted = true;
    this.#show();
    this.#tiles.get(map.view.world ?? "")?.item.firstChild.focus();
  }

  /** @param {string} world */
  #enter(world) {
    this.#parts.map.enter(world);
    this.close();
    byId("map").focus();
  }

  #show() {
    const { map } = this.#parts;
    const shown = this.shown;
    if (shown === map.covered) return;
    byId("overview").hidden = !shown;
    map.covered = shown;
    map.draw();
    this.#update();
    this.emit("change");
  }

  /** Gives each world a tile, and each tile its robots. */
  #arrange() {
    const { robots } = this.#parts;
    const worlds = robots.worlds();
    const previous = this.#tiles;
    if (worlds.length !== previous.size || worlds.some((world) => !previous.has(world))) {
      this.#tiles = new Map(worlds.map((world) => [world, previous.get(world) ?? new WorldTile(world, () => this.#enter(world))]));
      this.#list.replaceChildren(...[...this.#tiles.values()].map((tile) => tile.item));
    }
    for (const tile of this.#tiles.values()) tile.robots = [];
    for (const robot of robots.all) this.#tiles.get(robot.world)?.robots.push(robot);
    byId("overview-open").hidden = worlds.length < 2;
    this.#show();
  }

  #update() {
    if (!this.#parts.map.covered || document.hidden) return;
    this.#describe();
    const listed = [...this.#tiles.values()].filter((tile) => !tile.item.hidden);
    const frame = this.#list.getBoundingClientRect();
    this.#list.style.setProperty("--columns", String(columnsFor(listed.length, frame)));
    this.#visible = listed.filter((tile) => {
      const { top, bottom } = tile.item.getBoundingClientRect();
      return bottom > frame.top && top < frame.bottom;
    });
    for (const tile of this.#visible) tile.paint(this.#parts);
  }

  #describe() {
    const { matches } = this.#parts;
    const watches = this.#parts.watches.all;
    const sampled = watches.some((watch) => watch.flood || watch.unshown > 0);
    const causes = watches.flatMap((watch) => blindCauses(watch, this.#parts.pauses));
    const blind = new Set(causes.flatMap((cause) => cause.robots));
    let troubled = 0;
    for (const [world, tile] of this.#tiles) {
      const problems = text.overview.problems(countProblems(tile.robots, blind));
      if (problems) troubled++;
      tile.describe(watches.length ? text.overview.matches(matches.count(tile.robots), sampled) : "", problems, this.#parts.pauses.worlds.has(world));
      tile.item.hidden = this.#onlyProblems.checked && !problems;
    }
    setText(byId("overview-count"), text.overview.count(this.#tiles.size, troubled));
  }
}

/**
 * @param {any[]} robots
 * @param {Set<string>} blind the robots for which a subscription is blind
 * @returns {[string, number][]} each problem with its number of robots, most urgent first
 */
function countProblems(robots, blind) {
  const { names } = text.marks;
  const present = robots.filter((robot) => !robot.away);
  const marked = (/** @type {string} */ mark) => robots.filter((robot) => robot.marks.includes(mark)).length;
  return [
    [names.breach, marked("breach")],
    [names.exceeded, marked("exceeded")],
    [text.robot.away, robots.length - present.length],
    [text.robot.stalled, present.filter((robot) => robot.position?.stall).length],
    [names.blind, present.filter((robot) => blind.has(robot.name) || robot.marks.includes("blind")).length],
    [names.held, marked("held")],
  ];
}

/** Returns the number of columns that makes the tiles largest. @param {number} tiles @param {DOMRect} frame */
function columnsFor(tiles, { width, height }) {
  const tileWidth = (/** @type {number} */ columns) => Math.min(width / columns, (tileAspect * height) / Math.ceil(tiles / columns));
  let best = 1;
  for (let columns = 2; columns <= width / minTileWidth; columns++) {
    if (tileWidth(columns) > tileWidth(best)) best = columns;
  }
  return best;
}
