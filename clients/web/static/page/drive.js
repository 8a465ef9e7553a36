import { Emitter } from "../emitter.js";
import { byId, setText } from "./dom.js";
import { DriveKeys } from "./drivekeys.js";
import { clock } from "./format.js";
import { Stick } from "./stick.js";
import { text } from "./text.js";

const period = 200; // ms between commands while a key, a button or the stick is held
const lasts = 1; // s that a velocity holds: a page that is gone drives nothing

const moves = {
  forward: { drive: 1 },
  back: { drive: -1 },
  left: { turn: 1 },
  right: { turn: -1 },
};

/** Velocity commands for the selected robot: sent while a button or key is held, zero when all are let go. Event: stopped (a robot). */
export class Drive extends Emitter {
  #client;
  #robots;
  #panel = byId("drive");
  #pad = byId("drive-pad");
  #held = new Set(); // of moves
  #stick = null; // {drive, turn} from -1 to 1, while it is held
  #timer = 0;
  #forbidden = false;
  #words;
  #refresh;
  #reducedBy = []; // rules that the latest reply named

  /** @param {{client: object, robots: object, words: object, refresh: function}} parts refresh asks for the list of robots */
  constructor({ client, robots, words, refresh }) {
    super();
    this.#words = words;
    this.#refresh = refresh;
    words.on("change", () => this.#showLimits());
    this.#client = client;
    this.#robots = robots;
    robots.on("select", (name) => this.#select(name));
    robots.on("list", () => this.#equipped());
    client.on("status", () => { this.#forbidden = false; this.#allow(); });
    for (const name of Object.keys(moves)) {
      const button = byId(`drive-${name}`);
      button.addEventListener("pointerdown", (e) => { button.setPointerCapture(e.pointerId); this.#hold(name); });
      for (const end of ["pointerup", "pointercancel", "lostpointercapture"]) button.addEventListener(end, () => this.#let(name));
      button.addEventListener("keydown", (e) => { if (e.key === "Enter" || e.key === " ") { e.preventDefault(); if (!e.repeat) this.#hold(name); } });
      button.addEventListener("keyup", (e) => { if (e.key === "Enter" || e.key === " ") this.#let(name); });
      button.addEventListener("contextmenu", (e) => e.preventDefault());
    }
    byId("drive-stop").addEventListener("click", () => this.#stop());
    new Stick(byId("drive-stick"), (at) => this.#pushed(at));
    for (const on of [true, false]) byId(`motors-${on ? "on" : "off"}`).addEventListener("click", () => this.#command("motor_power", [on ? "on" : "off"], text.drive.motors(on)));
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
    setText(byId("drive-answer"), "");
    this.#allow();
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
    if (byId("drive-stop").disabled) return;
    this.#held.add(name);
    byId(`drive-${name}`).classList.add("held");
    this.#go();
  }

  /** The stick was moved; null: let go. */
  #pushed(at) {
    if (byId("drive-stop").disabled) return;
    this.#stick = at;
    if (at) this.#go();
    else this.#rest();
  }

  /** Sends now if nothing is being sent, and goes on. */
  #go() {
    if (this.#timer) {
      if (this.#held.size) this.#send();
      return;
    }
    this.#send();
    this.#timer = setInterval(() => this.#send(), period);
  }

  #rest() {
    if (this.#held.size || this.#stick) return this.#send();
    this.#stop();
  }

  #let(name) {
    if (!this.#held.delete(name)) return;
    byId(`drive-${name}`).classList.remove("held");
    this.#rest();
  }

  get #isDriving() { return this.#held.size > 0 || this.#stick !== null; }

  /** Lets go of all controls, which stops the robot if this tab drives it. */
  release() {
    if (this.#isDriving) this.#stop();
  }

  #send() {
    let { drive, turn } = this.#stick ?? { drive: 0, turn: 0 };
    for (const name of this.#held) {
      drive += moves[name].drive ?? 0;
      turn += moves[name].turn ?? 0;
    }
    const vx = drive * Number(byId("drive-speed").value);
    const vyaw = (turn * Number(byId("drive-turn").value) * Math.PI) / 180;
    this.#command("velocity", [vx, 0, vyaw, lasts], text.drive.moves(vx, (vyaw * 180) / Math.PI));
  }

  #stop() {
    this.#reset();
    this.#command("stop", [], text.drive.stopped);
  }

  /** Forgets the held controls, so that no velocity follows a stop. */
  #reset() {
    for (const name of this.#held) byId(`drive-${name}`).classList.remove("held");
    this.#held.clear();
    this.#stick = null;
    clearInterval(this.#timer);
    this.#timer = 0;
  }

  async #command(name, args, done) {
    const robot = byId("drive-robot").textContent;
    if (!robot) return;
    const answer = byId("drive-answer");
    try {
      if (this.#client.status.name !== "attached") throw new Error(text.drive.detached); // what waits for one would come late
      const result = await this.#client.command({ robot, name, args, ttl: name === "stop" ? undefined : 1 }); // a late stop must still arrive
      if (robot === this.#robots.selected) this.#reduced(result?.limited_by ?? []);
      if (name === "stop") this.emit("stopped", robot);
      answer.classList.remove("bad");
      setText(answer, result?.limited_by ? text.drive.reduced(done, result.limited_by) : done);
    } catch (error) {
      if (error.code === "unavailable" && /a later command of the same client/.test(error.message)) return; // the later command has its own reply
      this.#reduced([]);
      answer.classList.add("bad");
      setText(answer, error.code === "forbidden" ? text.drive.forbidden : error.message);
      this.#forbidden ||= error.code === "forbidden";
      this.#allow();
      if (this.#forbidden) this.#held.clear();
      if (error.code === "conflict") this.#refresh(); // the list names the holder
      this.#stick = null;
      clearInterval(this.#timer);
      this.#timer = 0;
    }
  }
}
