import { Emitter } from "../emitter.js";
import { byId, setText } from "./dom.js";
import { text } from "./text.js";
import { colours } from "./theme.js";
import { timeAxis } from "./timeaxis.js";

/** @typedef {[time: number, x: number, y: number]} Point */

const rounding = 0.0005; // s, of a playback position

/** A recording's failure, and its robots' paths up to the playback position. Event: change. */
export class Paths extends Emitter {
  /** @type {Map<string, Point[]>} */
  #paths = new Map();
  /** @type {string[]} the robots in the plots */
  plotted = [];
  #replay;
  #robots;

  /** @param {{replay: any, robots: any, map: any, layers: any}} parts */
  constructor({ replay, robots, map, layers }) {
    super();
    this.#replay = replay;
    this.#robots = robots;
    replay.on("ready", () => this.#load(map));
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
    });
  }

  /** The visible part of each path, for tests. */
  get view() { return Object.fromEntries([...this.#paths.keys()].map((robot) => [robot, this.#until(robot, this.#replay.time)])); }

  /** The colour of a robot's path and plots. Of many robots, only the plotted ones have one. @param {string} robot @returns {number | null} */
  colour(robot) {
    const i = (this.#paths.size && this.#paths.size <= colours ? [...this.#paths.keys()] : this.plotted).indexOf(robot);
    return i < 0 ? null : i;
  }

  /** @param {{trails: boolean}} map */
  async #load(map) {
    const { failure } = this.#replay.view;
    if (failure) {
      byId("failure").hidden = false;
      setText(byId("failure-text"), text.recorded.failure(failure));
      setText(byId("failure-when"), failure.message.includes(failure.when) ? "" : failure.when);
      setText(byId("failure-seek"), text.recorded.seek(timeAxis.format(failure.cue * 1000)));
      if (failure.robot && !this.#robots.selected && !location.hash.includes("robot=")) this.#robots.want(failure.robot);
    }
    try {
      const all = await this.#replay.ask("replay/paths", {});
      this.#paths = new Map(all.map((/** @type {{robot: string, points: Point[]}} */ p) => [p.robot, p.points]));
      map.trails = false;
      this.emit("change");
    } catch (error) {
      setText(byId("replay-problem"), text.recorded.noPaths(/** @type {Error} */ (error).message));
    }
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
      for (let i = 0; i < points.length && points[i][0] <= end; i++) c.lineTo(points[i][1], points[i][2]);
      c.stroke();
    }
    c.globalAlpha = 1;
  }

  /** Circles the place of the failure. @param {import("./map.js").Frame} frame */
  #paintFailure({ c, camera, theme, ratio, world }) {
    const failure = this.#replay.view?.failure;
    const place = failure && this.#robots.get(failure.robot)?.world === world && this.#until(failure.robot, failure.cue).at(-1);
    if (!place) return;
    c.setTransform(ratio, 0, 0, ratio, 0, 0);
    c.strokeStyle = theme.danger;
    c.lineWidth = 2;
    c.beginPath();
    const [left, top] = camera.toScreen(place[1], place[2]);
    c.arc(left, top, Math.max(18, 0.6 * camera.scale), 0, 2 * Math.PI);
    c.stroke();
  }
}
