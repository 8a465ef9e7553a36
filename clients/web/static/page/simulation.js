import { byId, h, setText } from "./dom.js";
import { text } from "./text.js";
import { timeAxis } from "./timeaxis.js";
import { WorldReset } from "./worldreset.js";

const period = 1000; // ms between looks at how it goes
const speeds = [0.25, 0.5, 1, 2, 4, 8, 16, 0]; // 0: as fast as possible
const coloured = 60; // robots in view up to which their colours are asked for

/**
 * The simulation that the map's robots are in, if they are: pause, step and speed, a reset, robots' colours, and putting a robot
 * elsewhere. All of it is commands to robots. Stage itself has only the last three.
 */
export class Simulation {
  #client;
  #robots;
  #map;
  #pauses;
  #poseAt = new Map(); // world → ms, when a pose last arrived
  #scope = ""; // the session that a shown problem is about
  #changes = 0; // an answer from before the last one is old
  #unpaced = new Set(); // "robot since" of sessions whose simulation has no speed, or does not tell this token

  constructor({ client, robots, map, pauses }) {
    this.#client = client;
    this.#robots = robots;
    this.#map = map;
    this.#pauses = pauses;
    robots.on("pose", (robot) => this.#poseAt.set(robot.world, performance.now()));
    client.on("status", (s) => { if (s.name === "attached" && byId("simulation-problem").textContent.endsWith(text.drive.detached)) this.#report(""); });
    byId("simulation-speed").append(...speeds.map((s) => h("option", { value: String(s) }, text.replay.speed(s))));
    byId("simulation-speed").addEventListener("change", (e) => this.#change(["speed", Number(e.target.value)]));
    byId("simulation-pause").addEventListener("click", () => this.#change(["pause", !this.#paused]));
    byId("simulation-step").addEventListener("click", () => this.#change(["pause", true], ["step"]));
    map.on("put", (put) => this.#put(put));
    new WorldReset({ client, robots, map });
    this.#repeat(() => Promise.all([this.#look(), this.#colour()]));
    this.#repeat(() => this.#lookAtOthers()); // a world that hangs must not delay the open one
  }

  /** A robot by which the simulation is reached. */
  get #any() { return this.#robots.all.find((r) => r.simulated && !r.away && r.world === this.#map.view.world); }

  get #paused() { return this.#pauses.worlds.has(this.#map.view.world); }

  #command(robot, name, ...args) { return this.#client.command({ robot: robot.name, name, args }); }

  async #repeat(look) {
    for (;;) {
      if (!document.hidden && this.#client.status.name === "attached") await look();
      this.#markPause();
      await new Promise((done) => setTimeout(done, period));
    }
  }

  async #look() {
    const [robot, changes] = [this.#any, this.#changes];
    const key = sessionOf(robot);
    if (robot && this.#scope && key !== this.#scope) this.#report("");
    if (robot) this.#scope = key;
    if (!robot || this.#unpaced.has(key)) return this.#show(null);
    try {
      const pace = { ...(await this.#command(robot, "get_speed")), ...(await this.#command(robot, "get_paused")) };
      if (changes !== this.#changes || robot.world !== this.#map.view.world) return;
      this.#pauses.setWorld(robot.world, pace.paused);
      this.#show(pace);
    } catch (error) {
      if (!refused(error)) return;
      this.#unpaced.add(key);
      this.#show(null);
    }
  }

  /** Asks the other worlds whether they are paused, unless their poses show that they run. */
  async #lookAtOthers() {
    const present = this.#robots.all.filter((r) => r.simulated && !r.away).reverse();
    const byWorld = new Map(present.map((robot) => [robot.world, robot]));
    for (const world of this.#pauses.worlds) if (!byWorld.has(world)) this.#pauses.setWorld(world, false);
    byWorld.delete(this.#map.view.world);
    const mayBePaused = ({ world }) => this.#pauses.worlds.has(world) || performance.now() - (this.#poseAt.get(world) ?? -Infinity) > period;
    const toAsk = [...byWorld.values()].filter((robot) => mayBePaused(robot) && !this.#unpaced.has(sessionOf(robot)));
    await Promise.all(toAsk.map((robot) => this.#askPaused(robot)));
  }

  async #askPaused(robot) {
    try {
      const { paused } = await this.#command(robot, "get_paused");
      if (robot.world !== this.#map.view.world) this.#pauses.setWorld(robot.world, paused);
    } catch (error) {
      if (refused(error)) this.#unpaced.add(sessionOf(robot));
    }
  }

  #markPause() {
    byId("simulation-paused").hidden = !this.#paused;
    const isStill = this.#paused && !this.#map.covered;
    timeAxis.standStill(isStill ? this.#robots.all.filter((r) => r.world === this.#map.view.world).map((r) => r.name) : []);
  }

  #show(pace) {
    byId("simulation").hidden = !this.#any;
    for (const id of ["simulation-pause", "simulation-step", "simulation-speed"]) byId(id).hidden = !pace;
    if (!pace) return;
    this.#markPause();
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

  async #try(what) { this.#report(await what().then(() => "", (error) => error.message)); }

  #report(problem) { setText(byId("simulation-problem"), problem); }
}

/** Identifies a robot's connection to its simulation. */
function sessionOf(robot) { return `${robot?.name} ${robot?.since}`; }

/** Whether asking again is of no use. */
function refused(error) { return ["forbidden", "not_found"].includes(error.code); }
