import { byId, setText } from "./dom.js";
import { text } from "./text.js";

/** @typedef {{x: number, y: number, state: "sent" | "running" | "ended" | "refused", said: string, since: number}} Goal */

const doubleClick = 500; // ms in which a further click is ignored
const listed = 1500; // ms after which the list of robots is sure to reflect a goal

/** Sends the selected robot's planner a goal. The button arms one click, so that no pan or selection moves a robot. */
export class Goals {
  /** @type {Map<string, Goal>} the latest, by robot */
  #goals = new Map();
  #armed = false;
  #sent = -Infinity;
  #parts;

  /** @param {{client: any, robots: any, map: any, words: any, zones: any, drive: any}} parts */
  constructor(parts) {
    this.#parts = parts;
    const { robots, map, words, zones, drive } = parts;
    map.tool = this;
    map.overlays.push((/** @type {any} */ frame) => this.#paint(frame));
    robots.on("select", () => this.#arm(false));
    robots.on("list", () => this.#listed());
    words.on("change", () => this.#show());
    zones.on("change", () => this.#arm(false));
    drive.on("stopped", (/** @type {string} */ robot) => this.#end(robot, text.goal.stopped));
    byId("goal-set").addEventListener("click", () => this.#arm(!this.#armed));
    byId("goal-stop").addEventListener("click", () => this.#stop());
    document.addEventListener("keydown", (e) => { if (e.key === "Escape") this.#arm(false); });
  }

  /** The state, for tests. */
  get view() { return { armed: this.#armed, goals: Object.fromEntries(this.#goals) }; }

  /** Whether the list of robots must be polled for the end of a goal. */
  get running() { return [...this.#goals.values()].some((g) => g.state === "running"); }

  /** Whether a click on the map belongs to a goal. */
  get active() { return this.#armed || performance.now() - this.#sent < doubleClick; }

  /** The selected robot, if it can take a goal. */
  get #robot() {
    const { robots, words, zones } = this.#parts;
    const robot = robots.get(robots.selected);
    const plans = robot?.devices.some((/** @type {any} */ d) => d.interface === "planner" && d.driver !== "published");
    return plans && !words.extras.includes("replay") && !zones.drawing && !zones.drawn ? robot : null;
  }

  /** Handles a key on the map, whose centre is at x, y. @param {string} key @param {number} x @param {number} y @returns {boolean} whether it was used */
  key(key, x, y) {
    if (key === "n" && this.#robot) this.#arm(!this.#armed);
    else if (key === "Enter" && this.#armed) this.place(x, y);
    else if (key === " " && this.#robot) this.#stop();
    else return false;
    return true;
  }

  /** Sends a goal that faces away from the robot, if one is armed. @param {number} x @param {number} y in m */
  async place(x, y) {
    const robot = this.#armed && this.#robot;
    if (!robot) return;
    this.#sent = performance.now();
    if (robot.world !== this.#parts.map.view.world) return setText(byId("goal-said"), text.goal.otherWorld(robot.name));
    /** @type {Goal} */
    const goal = { x, y, state: "sent", said: text.goal.sending, since: 0 };
    this.#goals.set(robot.name, goal);
    this.#arm(false);
    try {
      const result = await this.#command(robot.name, "goal", [x, y, Math.atan2(y - (robot.position?.y ?? y), x - (robot.position?.x ?? x))]);
      if (goal.state === "sent") Object.assign(goal, { state: "running", said: text.goal.running(robot.name, x, y, result?.paused_by), since: performance.now() });
    } catch (error) {
      Object.assign(goal, { state: "refused", said: text.goal.refused(/** @type {Error} */ (error).message) });
    }
    this.#show();
  }

  /** @param {string} robot @param {string} name @param {number[]} args */
  async #command(robot, name, args) {
    const { client } = this.#parts;
    if (client.status.name !== "attached") throw new Error(text.drive.detached); // a queued command would come late
    return client.command({ robot, name, args });
  }

  async #stop() {
    const { name } = this.#robot;
    this.#arm(false);
    try {
      await this.#command(name, "stop", []);
      this.#end(name, text.goal.stopped);
    } catch (error) {
      const said = text.goal.notStopped(/** @type {Error} */ (error).message);
      this.#goals.set(name, { x: NaN, y: NaN, since: 0, state: "refused", ...this.#goals.get(name), said });
      this.#show();
    }
  }

  /** @param {string} robot @param {string} said */
  #end(robot, said) {
    const goal = this.#goals.get(robot);
    if (goal) Object.assign(goal, { state: "ended", said });
    this.#show();
  }

  /** Notes the goals that the broker no longer lists. */
  #listed() {
    for (const [name, goal] of this.#goals) {
      const robot = this.#parts.robots.get(name);
      if (goal.state !== "running" || this.#parts.robots.listedAt < goal.since) continue;
      if (robot?.driver?.command === "goal") {
        goal.said = text.goal.running(name, goal.x, goal.y, robot.driver.paused_by);
        continue;
      }
      if (performance.now() - goal.since < listed) continue;
      const rules = (robot?.rules ?? []).filter((/** @type {any} */ r) => r.limiting).map((/** @type {any} */ r) => r.name);
      this.#end(name, text.goal.ended(Math.hypot(robot?.position?.x - goal.x, robot?.position?.y - goal.y), rules, Boolean(robot?.hold)));
    }
    this.#show();
  }

  /** @param {boolean} armed */
  #arm(armed) {
    this.#armed = armed;
    if (armed) byId("map").focus({ preventScroll: true });
    this.#show();
  }

  #show() {
    const robot = this.#robot;
    const goal = this.#goals.get(robot?.name);
    this.#armed &&= robot !== null;
    byId("goal").hidden = !robot;
    byId("goal-set").setAttribute("aria-pressed", String(this.#armed));
    byId("map").classList.toggle("aiming", this.#armed);
    byId("goal-said").classList.toggle("bad", !this.#armed && goal?.state === "refused");
    setText(byId("goal-said"), this.#armed ? text.goal.armed(robot.name) : goal?.said ?? "");
    this.#parts.map.draw();
  }

  /** @param {import("./map.js").Frame} frame */
  #paint({ c, camera, theme, ratio, world }) {
    /** @param {number} x @param {number} y @param {string} colour @param {number} radius */
    const cross = (x, y, colour, radius) => {
      c.setTransform(ratio, 0, 0, ratio, 0, 0);
      Object.assign(c, { strokeStyle: colour, lineWidth: 2 });
      c.beginPath();
      c.arc(x, y, radius, 0, 2 * Math.PI);
      for (const [dx, dy] of [[11, 0], [0, 11]]) {
        c.moveTo(x - dx, y - dy);
        c.lineTo(x + dx, y + dy);
      }
      c.stroke();
    };
    const { robots } = this.#parts;
    for (const [name, { x, y, state }] of this.#goals) {
      const shown = state === "refused" ? name === robots.selected : state !== "ended";
      const [left, top] = camera.toScreen(x, y);
      if (shown && robots.get(name)?.world === world) cross(left, top, state === "refused" ? theme["ink-3"] : theme.accent, 7);
    }
    if (this.#armed) cross(camera.width / 2, camera.height / 2, theme["ink-2"], 0);
  }
}
