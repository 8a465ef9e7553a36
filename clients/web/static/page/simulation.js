import { byId, h, setText } from "./dom.js";
import { text } from "./text.js";

const period = 1000; // ms between looks at how it goes
const speeds = [0.25, 0.5, 1, 2, 4, 8, 16, 0]; // 0: as fast as possible
const coloured = 60; // robots in view up to which their colours are asked for

/**
 * The simulation that the map's robots are in, if they are: pause, step and speed, robots' colours, and putting a robot
 * elsewhere. All of it is commands to a robot. Stage itself has only the last two.
 */
export class Simulation {
  #client;
  #robots;
  #map;
  #paused = false;
  #changes = 0; // an answer from before the last one is old
  #unpaced = new Set(); // "robot since" of sessions whose simulation has no speed, or does not tell this token

  constructor({ client, robots, map }) {
    this.#client = client;
    this.#robots = robots;
    this.#map = map;
    byId("simulation-speed").append(...speeds.map((s) => h("option", { value: String(s) }, text.replay.speed(s))));
    byId("simulation-speed").addEventListener("change", (e) => this.#change(["speed", Number(e.target.value)]));
    byId("simulation-pause").addEventListener("click", () => this.#change(["pause", !this.#paused]));
    byId("simulation-step").addEventListener("click", () => this.#change(["pause", true], ["step"]));
    map.on("put", (put) => this.#put(put));
    this.#watch();
  }

  /** A robot by which the simulation is reached. */
  get #any() { return this.#robots.all.find((r) => r.simulated && !r.away && r.world === this.#map.view.world); }

  #command(robot, name, ...args) { return this.#client.command({ robot: robot.name, name, args }); }

  async #watch() {
    for (;;) {
      if (!document.hidden && this.#client.status.name === "attached") await Promise.all([this.#look(), this.#colour()]);
      await new Promise((done) => setTimeout(done, period));
    }
  }

  async #look() {
    const [robot, changes] = [this.#any, this.#changes];
    const key = `${robot?.name} ${robot?.since}`;
    if (!robot || this.#unpaced.has(key)) return this.#show(null);
    try {
      const pace = { ...(await this.#command(robot, "get_speed")), ...(await this.#command(robot, "get_paused")) };
      if (changes === this.#changes) this.#show(pace);
    } catch (error) {
      if (!refused(error)) return;
      this.#unpaced.add(key);
      this.#show(null);
    }
  }

  #show(pace) {
    byId("simulation").hidden = !pace;
    if (!pace) return;
    this.#paused = pace.paused;
    byId("simulation-pause").setAttribute("aria-pressed", String(pace.paused));
    byId("simulation-pause").querySelector("use").setAttribute("href", pace.paused ? "#i-play" : "#i-pause");
    const [select, value] = [byId("simulation-speed"), String(pace.speed)];
    if (![...select.options].some((o) => o.value === value)) select.append(h("option", { value }, text.replay.speed(pace.speed)));
    if (select.value !== value) select.value = value;
  }

  async #colour() {
    if (this.#map.inView.length > coloured) return;
    for (const robot of this.#map.inView.map((name) => this.#robots.get(name))) {
      if (!robot?.simulated || robot.away || robot.colour !== null) continue;
      robot.colour = await this.#command(robot, "get_color").then((r) => r.color, (error) => (refused(error) ? "" : null));
      this.#map.draw();
    }
  }

  async #change(...commands) {
    const robot = this.#any;
    this.#changes++;
    if (robot) await this.#try(async () => { for (const command of commands) await this.#command(robot, ...command); });
    await this.#look();
  }

  /** Puts a robot at a place of the map. Unless the pose comes from the simulation, the map's frame may differ from the simulator's. */
  #put({ robot, x, y }) {
    const shown = { ...robot.position };
    const [dx, dy] = [x - shown.x, y - shown.y];
    return this.#try(async () => {
      const is = await this.#command(robot, "get_pose");
      const [same, turn] = [robot.poseSource === "simulation" || Math.hypot(is.x - shown.x, is.y - shown.y) < 1, is.yaw - shown.yaw];
      const to = same ? [x, y] : [is.x + dx * Math.cos(turn) - dy * Math.sin(turn), is.y + dx * Math.sin(turn) + dy * Math.cos(turn)];
      await this.#command(robot, "set_pose", ...to, is.yaw);
      if (this.#paused) robot.put(x, y, performance.now()); // no reading says so
      this.#map.draw();
    });
  }

  async #try(what) { setText(byId("simulation-problem"), await what().then(() => "", (error) => error.message)); }
}

/** Whether asking again is of no use. */
function refused(error) { return ["forbidden", "not_found"].includes(error.code); }
