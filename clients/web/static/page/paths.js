import { Emitter } from "../emitter.js";
import { byId, setText } from "./dom.js";
import { otherRobot } from "./encounter.js";
import { text } from "./text.js";
import { colours } from "./theme.js";
import { timeAxis } from "./timeaxis.js";
import { rounding } from "./trials.js";

/** @typedef {[time: number, x: number, y: number]} Point */

const surroundings = 2.5; // m around the event of a clip that the map opens with

/** A recording's failure, and its robots' paths up to the playback position. Event: change. */
export class Paths extends Emitter {
  /** @type {Map<string, Point[]>} */
  #paths = new Map();
  /** @type {Map<string, number[]>} when each robot's trials start, in s */
  #trialStarts = new Map();
  /** @type {string[]} the robots in the plots */
  plotted = [];
  /** @type {import("./encounter.js").Place[]} every robot's at the failure */
  #places = [];
  /** @type {import("./encounter.js").Place[]} those of the failure's robot and of the other one, if any */
  #involved = [];
  #replay;
  #robots;

  /** @param {{replay: any, robots: any, map: any, layers: any}} parts */
  constructor({ replay, robots, map, layers }) {
    super();
    this.#replay = replay;
    this.#robots = robots;
    replay.on("ready", () => this.#load(map));
    robots.on("listed", () => this.#explain(map));
    replay.on("change", () => map.draw());
    this.on("change", () => map.draw());
    map.overlays.push((/** @type {any} */ frame) => {
      if (layers.shows("trails")) this.#paintPaths(frame);
      this.#paintFailure(frame);
    });
    byId("failure-seek").addEventListener("click", () => {
      const { cue, robot } = replay.view.failure;
      if (robot) robots.want(robot);
      replay.seek(cue, false);
      if (replay.view.failure.clip) map.fit(this.#eventBounds());
    });
  }

  /** The visible part of each path, for tests. */
  get view() { return Object.fromEntries([...this.#paths.keys()].map((robot) => [robot, this.#until(robot, this.#replay.time)])); }

  /** The colour of a robot's path and plots. Of many robots, only the plotted ones have one. @param {string} robot @returns {number | null} */
  colour(robot) {
    const i = (this.#paths.size && this.#paths.size <= colours ? [...this.#paths.keys()] : this.plotted).indexOf(robot);
    return i < 0 ? null : i;
  }

  /** @param {import("./map.js").WorldMap} map */
  async #load(map) {
    const { failure } = this.#replay.view;
    if (failure) {
      byId("failure").hidden = false;
      setText(byId("failure-text"), text.recorded.failure(failure));
      setText(byId("failure-when"), failure.message.includes(failure.when) ? "" : failure.when);
      setText(byId("failure-seek"), text.recorded.seek(timeAxis.format(failure.cue * 1000, 3)));
      if (failure.robot && !this.#robots.selected && !location.hash.includes("robot=")) this.#robots.want(failure.robot);
    }
    try {
      const all = await this.#replay.ask("replay/paths", {});
      this.#paths = new Map(all.map((/** @type {{robot: string, points: Point[]}} */ p) => [p.robot, p.points]));
      for (const { robot, trial_starts: starts } of all) this.#trialStarts.set(robot, starts ?? []);
      for (const { robot, at_failure: point } of all) if (point) this.#places.push({ robot, time: point[0], x: point[1], y: point[2] });
      this.#explain(map);
      map.trails = false;
      this.emit("change");
    } catch (error) {
      setText(byId("replay-problem"), text.recorded.noPaths(/** @type {Error} */ (error).message));
    }
  }

  /** Names the other robot and zooms to a clip's event, once the places and the robots' worlds are known. @param {import("./map.js").WorldMap} map */
  #explain(map) {
    const failure = this.#replay.view?.failure;
    const own = this.#places.find((place) => place.robot === failure.robot);
    if (!own || this.#involved.length > 0 || !this.#robots.listedAt) return;
    const worldOf = (/** @type {{robot: string}} */ place) => this.#robots.get(place.robot)?.world;
    const other = otherRobot(failure, own, this.#places.filter((place) => worldOf(place) === worldOf(own)));
    this.#involved = other ? [own, other] : [own];
    if (other) setText(byId("failure-other"), text.recorded.other(other));
    if (failure.clip && !map.touched) map.fit(this.#eventBounds());
    map.draw();
  }

  /** @returns {number[] | null} xmin, ymin, xmax, ymax */
  #eventBounds() {
    if (this.#involved.length === 0) return null;
    const xs = this.#involved.map((place) => place.x);
    const ys = this.#involved.map((place) => place.y);
    return [Math.min(...xs) - surroundings, Math.min(...ys) - surroundings, Math.max(...xs) + surroundings, Math.max(...ys) + surroundings];
  }

  /** @param {string} robot @param {number} time @returns {Point[]} */
  #until(robot, time) {
    const points = this.#paths.get(robot) ?? [];
    return points.slice(0, points.findLastIndex((p) => p[0] <= time + rounding) + 1);
  }

  /** @param {import("./map.js").Frame} frame */
  #paintPaths({ c, camera, theme, ratio, world }) {
    camera.apply(c, ratio);
    c.lineJoin = c.lineCap = "round";
    for (const [robot, points] of this.#paths) {
      if (this.#robots.get(robot)?.world !== world) continue;
      const [colour, selected, end] = [this.colour(robot), robot === this.#robots.selected, timeAxis.now / 1000 + rounding];
      c.strokeStyle = colour === null ? theme["ink-3"] : theme.colour(colour);
      c.globalAlpha = selected ? 1 : 0.6;
      c.lineWidth = (selected ? 2.5 : 1.5) / camera.scale;
      c.beginPath();
      const starts = this.#trialStarts.get(robot) ?? [];
      let begun = 0; // trials
      for (const [time, x, y] of points) {
        if (time > end) break;
        if (time >= starts[begun]) c.moveTo(x, y);
        else c.lineTo(x, y);
        while (time >= starts[begun]) begun++;
      }
      c.stroke();
    }
    c.globalAlpha = 1;
  }

  /** Circles the place of the failure, and joins it to that of the other robot. @param {import("./map.js").Frame} frame */
  #paintFailure({ c, camera, theme, ratio, world }) {
    const [place, other] = this.#involved;
    if (!place || this.#robots.get(place.robot)?.world !== world) return;
    c.setTransform(ratio, 0, 0, ratio, 0, 0);
    c.strokeStyle = theme.danger;
    c.lineWidth = 2;
    c.beginPath();
    const [left, top] = camera.toScreen(place.x, place.y);
    c.arc(left, top, Math.max(18, 0.6 * camera.scale), 0, 2 * Math.PI);
    if (other) {
      const [otherLeft, otherTop] = camera.toScreen(other.x, other.y);
      c.moveTo(left, top);
      c.lineTo(otherLeft, otherTop);
    }
    c.stroke();
  }
}
