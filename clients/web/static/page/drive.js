import { Emitter } from "../emitter.js";
import { byId, setText } from "./dom.js";
import { DriveKeys } from "./drivekeys.js";
import { clock } from "./format.js";
import { Stick } from "./stick.js";
import { text } from "./text.js";

const period = 200; // ms between commands while a key, a button or the stick is held
const lasts = 1; // s of real time that a velocity holds: a page that is gone drives nothing
const ttl = 1; // s
const stop = { name: "stop", args: [] }; // without a ttl: a late stop must still arrive

const moves = {
  forward: { drive: 1 },
  back: { drive: -1 },
  left: { turn: 1 },
  right: { turn: -1 },
};

/** Velocity commands for the selected robot: sent while a button or key is held, zero when all are let go. Events: started, stopped (a robot). */
export class Drive extends Emitter {
  #client;
  #robots;
  #map;
  #joystick = new Stick(byId("drive-stick"), (at) => this.#pushed(at));
  #answer = byId("drive-answer");
  #obstacles = 0; // known causes of a refusal, at the last look
  #panel = byId("drive");
  #pad = byId("drive-pad");
  #held = new Set(); // of moves
  #entered = null; // the move that Enter holds
  #stick = null; // {drive, turn} from -1 to 1, while it is held
  #timer = 0;
  #forbidden = false;
  #words;
  #refresh;
  #reducedBy = []; // rules that the latest reply named

  /** @param {{client: object, robots: object, map: object, words: object, refresh: function}} parts refresh asks for the list of robots */
  constructor({ client, robots, map, words, refresh }) {
    super();
    this.#words = words;
    this.#refresh = refresh;
    words.on("change", () => this.#showLimits());
    this.#client = client;
    this.#robots = robots;
    this.#map = map;
    robots.on("select", (name) => this.#select(name));
    robots.on("list", () => this.#equipped());
    client.on("status", () => { this.#forbidden = false; this.#allow(); });
    client.on("status", () => this.#checkObstacles());
    robots.on("list", () => this.#checkObstacles());
    map.on("view", () => this.#checkObstacles());
    for (const name of Object.keys(moves)) {
      const button = byId(`drive-${name}`);
      button.addEventListener("pointerdown", (e) => { button.setPointerCapture(e.pointerId); this.#hold(name); });
      for (const end of ["pointerup", "pointercancel", "lostpointercapture"]) button.addEventListener(end, () => this.#let(name));
      button.addEventListener("keydown", (e) => { if (e.key === "Enter") this.#enter(name, e); });
      button.addEventListener("keyup", (e) => { if (e.key === "Enter") this.#let(name); });
      button.addEventListener("blur", () => { if (this.#entered === name) this.#let(name); }); // its keyup would go elsewhere
      button.addEventListener("contextmenu", (e) => e.preventDefault());
    }
    byId("drive-stop").addEventListener("click", () => this.#stop());
    for (const on of [true, false]) byId(`motors-${on ? "on" : "off"}`).addEventListener("click", () => this.#switchMotors(on));
    new DriveKeys(robots, {
      hold: (name) => this.#hold(name),
      letGo: (name) => this.#let(name),
      release: () => this.release(),
      stop: () => this.#stop(),
      isDriving: () => this.#isDriving,
    });
    document.addEventListener("visibilitychange", () => this.release());
    document.addEventListener("contextmenu", (e) => { if (!this.#panel.contains(e.target)) this.release(); }); // a menu swallows the keyup
    this.#pad.addEventListener("focusout", (e) => { if (!this.#pad.contains(e.relatedTarget)) this.release(); });
    window.addEventListener("blur", () => this.release());
    for (const name of ["speed", "turn"]) byId(`drive-${name}`).addEventListener("input", () => this.#dials());
    this.#dials();
  }

  #select(name) {
    this.release();
    this.#reducedBy = [];
    this.#equipped();
    setText(byId("drive-robot"), name ?? "");
    this.#say("");
    this.#checkObstacles();
    this.#allow();
  }

  /** Whether the map shows the selected robot's world. */
  get #isShown() { return !this.#map.covered && this.#robots.get(this.#robots.selected)?.world === this.#map.view.world; }

  /** Stops driving when the map leaves the robot's world, and removes a refusal when its cause ends. */
  #checkObstacles() {
    if (!this.#isShown) this.release();
    const robot = this.#robots.get(this.#robots.selected);
    const obstacles = [!this.#isShown, robot?.hold, robot?.away, this.#client.status.name !== "attached"].filter(Boolean).length;
    if (obstacles < this.#obstacles && this.#showsRefusal) this.#say("");
    this.#obstacles = obstacles;
  }

  /** Reports whether a control may start to drive. */
  #mayDrive() {
    if (this.#client.status.name !== "attached") this.#refuse(text.drive.detached);
    else if (this.#forbidden) this.#refuse(text.drive.forbidden);
    else if (!this.#isShown) this.#refuse(text.drive.otherWorld);
    else return true;
    return false;
  }

  get #showsRefusal() { return this.#answer.classList.contains("bad"); }

  #say(message) {
    this.#answer.classList.remove("bad");
    setText(this.#answer, message);
  }

  #refuse(message) {
    this.#answer.classList.add("bad");
    setText(this.#answer, message);
    if (!this.#panel.matches(":hover")) this.#answer.scrollIntoView({ block: "nearest" }); // the pad must not move under a pointer
  }

  /** Offers to drive what has wheels, as far as that is known. */
  #equipped() {
    const robot = this.#robots.get(this.#robots.selected);
    this.#panel.hidden = !robot || (robot.devices.length > 0 && !robot.devices.some((d) => d.interface === "position2d" && d.driver !== "published"));
    const driver = robot?.driver;
    setText(byId("drive-driver"), driver ? text.drive.driver(driver, driver.until ? clock(driver.until * 1000) : "") : text.drive.nobody(this.#robots.selected));
    this.#showLimits();
  }

  /** Names the rules that hold the robot back. A reply reports one sooner than the list does. */
  #showLimits() {
    const rules = this.#robots.get(this.#robots.selected)?.rules ?? [];
    const limiting = rules.filter((rule) => rule.limiting || rule.exceeded || this.#reducedBy.includes(rule.name));
    this.#panel.classList.toggle("recorded", this.#words.extras.includes("replay"));
    const strip = byId("drive-limit");
    strip.hidden = !rules.some((rule) => rule.limit ?? rule.computed);
    strip.classList.toggle("limiting", limiting.length > 0);
    strip.classList.toggle("exceeded", rules.some((rule) => rule.exceeded));
    setText(strip, text.drive.limits(limiting, this.#words.extras.includes("replay")));
  }

  /** @param {string[]} rules that reduced the latest command */
  #reduced(rules) {
    if (String(rules) === String(this.#reducedBy)) return;
    this.#reducedBy = rules;
    this.#showLimits();
    this.#refresh();
  }

  #allow() {
    const allowed = !this.#forbidden && this.#client.status.name === "attached";
    for (const b of this.#panel.querySelectorAll("button")) b.disabled = !allowed;
  }

  #dials() {
    setText(byId("drive-speed-text"), text.drive.speed(Number(byId("drive-speed").value)));
    setText(byId("drive-turn-text"), text.drive.turn(Number(byId("drive-turn").value)));
  }

  #hold(name) {
    if (!this.#mayDrive()) return;
    this.#held.add(name);
    byId(`drive-${name}`).classList.add("held");
    this.#go();
  }

  /** @param {string} name of a button's move @param {KeyboardEvent} keydown */
  #enter(name, keydown) {
    keydown.preventDefault();
    if (keydown.repeat) return;
    this.#entered = name;
    this.#hold(name);
  }

  /** The stick was moved; null: let go. */
  #pushed(at) {
    const isNewPush = this.#stick === null;
    if (isNewPush && !this.#mayDrive()) return this.#joystick.reset();
    this.#stick = at;
    if (!at) this.#rest();
    else if (isNewPush) this.#go();
  }

  /** Sends now if nothing is being sent, and goes on. */
  #go() {
    if (this.#timer) {
      if (this.#held.size) this.#send();
      return;
    }
    this.#send().then(() => this.emit("started"));
    this.#timer = setInterval(() => this.#send(), period);
  }

  #rest() {
    if (!this.#isDriving) this.#stop({ keepsRefusal: true });
    else if (this.#timer) this.#send();
  }

  #let(name) {
    if (this.#entered === name) this.#entered = null;
    if (!this.#held.delete(name)) return;
    byId(`drive-${name}`).classList.remove("held");
    this.#rest();
  }

  get #isDriving() { return this.#held.size > 0 || this.#stick !== null; }

  /** Lets go of all controls, which stops the robot if this tab drives it. */
  release() {
    if (this.#isDriving) this.#stop({ keepsRefusal: true });
  }

  #send() {
    let { drive, turn } = this.#stick ?? { drive: 0, turn: 0 };
    for (const name of this.#held) {
      drive += moves[name].drive ?? 0;
      turn += moves[name].turn ?? 0;
    }
    const vx = drive * Number(byId("drive-speed").value);
    const vyaw = (turn * Number(byId("drive-turn").value) * Math.PI) / 180;
    return this.#command([{ name: "velocity", args: [vx, 0, vyaw, lasts], ttl, untimed: true }], text.drive.moves(vx, (vyaw * 180) / Math.PI));
  }

  #stop(options) {
    this.#reset();
    this.#command([stop], text.drive.stopped, options);
  }

  /** Switching off also stops the robot, because simulators acknowledge the request and ignore it. */
  #switchMotors(on) {
    const robot = this.#robots.get(this.#robots.selected);
    const isSimulated = robot.simulated || robot.devices.some((d) => d.interface === "position2d" && d.driver === "stage");
    const power = { name: "motor_power", args: [on ? "on" : "off"], ttl };
    if (!on) this.#reset();
    this.#command(on ? [power] : [stop, power], isSimulated ? text.drive.motorsIgnored(on) : text.drive.motors(on));
  }

  /** Forgets the held controls, so that no velocity follows a stop. */
  #reset() {
    for (const name of this.#held) byId(`drive-${name}`).classList.remove("held");
    this.#held.clear();
    this.#stick = null;
    this.#joystick.reset();
    clearInterval(this.#timer);
    this.#timer = 0;
  }

  /** Sends commands at once, and says done when all have succeeded. With keepsRefusal, done does not replace a refusal. */
  async #command(commands, done, { keepsRefusal = false } = {}) {
    const robot = byId("drive-robot").textContent;
    if (!robot) return;
    try {
      if (this.#client.status.name !== "attached") throw new Error(text.drive.detached); // what waits for one would come late
      const [result] = await Promise.all(commands.map((command) => this.#client.command({ robot, ...command })));
      if (commands.includes(stop)) this.emit("stopped", robot);
      if (robot !== this.#robots.selected) return;
      this.#reduced(result?.limited_by ?? []);
      if (keepsRefusal && this.#showsRefusal) return;
      this.#say(result?.limited_by ? text.drive.reduced(done, result.limited_by) : done);
    } catch (error) {
      if (error.code === "unavailable" && /a later command of the same client/.test(error.message)) return; // the later command has its own reply
      if (robot !== this.#robots.selected) return this.#refuse(text.drive.earlierRobot(robot, error.message));
      this.#reduced([]);
      this.#refuse(error.code === "forbidden" ? text.drive.forbidden : error.message);
      this.#forbidden ||= error.code === "forbidden";
      this.#allow();
      if (error.code === "conflict") this.#refresh(); // the list names the holder
      this.release(); // the held controls drive again only after a new press
    }
  }
}
