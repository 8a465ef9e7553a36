import { Camera } from "./camera.js";
import { paintCrowd } from "./crowd.js";
import { h, setText } from "./dom.js";
import { Box } from "./floorplan.js";
import { paintMatchLabels } from "./matchlabels.js";
import { leastOfMany, outline } from "./outline.js";
import { paintFloor } from "./paint.js";
import { text } from "./text.js";

const roomPerRobot = 6000; // square px that a robot needs to be drawn with its body

/** One world in the overview: a button with a small map and counts. */
export class WorldTile {
  /** @type {any[]} */
  robots = [];
  #world;
  #camera = new Camera();
  #floor = h("canvas"); // below the robots, and painted only when it changes
  #floorKey = "";
  #canvas = h("canvas");
  #size = h("span", { class: "tile-robots" });
  #matches = h("span", { class: "tile-matches" });
  #problems = h("span", { class: "tile-problems" });
  #visited = new Box(); // the bounds of a world without a floor plan

  /** @param {string} world @param {() => void} open */
  constructor(world, open) {
    this.#world = world;
    const name = world || text.map.noWorld;
    this.item = h("li", { "data-world": world }, h("button", { type: "button", class: "tile", title: name, onclick: open },
      h("span", { class: "tile-line" }, h("strong", {}, name), this.#size),
      h("span", { class: "tile-map", "aria-hidden": "true" }, this.#floor, this.#canvas),
      h("span", { class: "tile-line" }, this.#matches, this.#problems)));
  }

  /** @param {string} matches @param {string} problems @param {boolean} isPaused */
  describe(matches, problems, isPaused) {
    setText(this.#size, text.overview.size(this.robots.length, isPaused));
    setText(this.#matches, matches);
    setText(this.#problems, problems);
    this.item.classList.toggle("troubled", problems !== "");
  }

  /** @param {import("./overview.js").Parts} parts */
  paint({ plans, theme, marks, matches }) {
    const camera = this.#camera;
    const ratio = devicePixelRatio;
    const placed = this.robots.filter((robot) => robot.placed);
    const plan = plans.get(this.#world);
    camera.resize(this.#canvas.clientWidth, this.#canvas.clientHeight);
    camera.fit(plan?.bounds ?? this.#boundsAround(placed), 3);
    this.#paintFloor(plan, theme, ratio);

    const crowded = placed.length * roomPerRobot > camera.width * camera.height;
    const now = performance.now();
    const shown = placed.map((robot) => ({ robot, o: /** @type {any} */ (outline(camera, robot.body, robot.pose(now), crowded ? leastOfMany : undefined)) }));
    const c = this.#canvas.getContext("2d");
    c.resetTransform();
    c.clearRect(0, 0, this.#canvas.width, this.#canvas.height);
    paintCrowd(c, theme, ratio, shown);
    paintMatchLabels({ c, camera, theme, ratio }, shown, matches);
    marks.paint(c, ratio, shown, true);
  }

  /** @param {{position: {x: number, y: number}}[]} robots */
  #boundsAround(robots) {
    for (const { position } of robots) {
      for (const margin of [-2, 2]) this.#visited.add(Math.round(position.x) + margin, Math.round(position.y) + margin);
    }
    return this.#visited.bounds ?? [-5, -5, 5, 5];
  }

  /** @param {object | null | undefined} plan @param {{isDark: boolean}} theme @param {number} ratio */
  #paintFloor(plan, theme, ratio) {
    const camera = this.#camera;
    const key = [camera.width, camera.height, ratio, theme.isDark, Boolean(plan)].join();
    if (key === this.#floorKey) return;
    this.#floorKey = key;
    for (const canvas of [this.#floor, this.#canvas]) {
      canvas.width = Math.round(camera.width * ratio);
      canvas.height = Math.round(camera.height * ratio);
    }
    if (plan) paintFloor(this.#floor.getContext("2d"), camera, theme, ratio, plan);
  }
}
