import { byId } from "./dom.js";

/** @typedef {{hold: (move: string) => void, letGo: (move: string) => void, release: () => void, stop: () => void, isDriving: () => boolean}} Controls */

/** @type {Record<string, string>} */
const arrows = { ArrowUp: "forward", ArrowDown: "back", ArrowLeft: "left", ArrowRight: "right" };
/** @type {Record<string, string>} */
const letters = { w: "forward", s: "back", a: "left", d: "right" };
const usesArrows = "input,textarea,select,[contenteditable],dialog,#time,#plot,#values";
const crosshairKeys = ["m", "n", "z"]; // after these, the arrows aim the map's crosshair

/** Drives with the keyboard while the robot's panel is open, unless the focused element needs the keys. */
export class DriveKeys {
  #controls;
  #pad = byId("drive-pad");
  #map = byId("map");
  #pickedOnMap = false; // the map has the focus only because a robot was clicked there
  #spaceStops = false; // the latest press was a stop, so its repeats must not press a button

  /** @param {import("./robots.js").Robots} robots @param {Controls} controls */
  constructor(robots, controls) {
    this.#controls = controls;
    robots.on("pick", () => { this.#pickedOnMap = true; });
    this.#map.addEventListener("focus", () => { this.#pickedOnMap = false; });
    document.addEventListener("keydown", (event) => this.#keyDown(event), { capture: true });
    document.addEventListener("keyup", (event) => this.#keyUp(event), { capture: true });
  }

  /** @param {KeyboardEvent} event */
  #keyDown(event) {
    const { key, target } = event;
    if (!key || !(target instanceof Element)) return; // autofill has no key
    if (event.ctrlKey || event.metaKey || event.altKey) return this.#controls.release(); // a shortcut can swallow the keyup
    if (crosshairKeys.includes(key.toLowerCase())) this.#pickedOnMap = false;
    if (key === " ") return this.#spaceDown(event, target);
    const move = arrows[key] ?? (this.#pad.contains(target) ? letters[key.toLowerCase()] : undefined);
    const switchesTab = target.matches("[role=tab]") && (move === "left" || move === "right") && !this.#controls.isDriving();
    if (!move || switchesTab || !this.#drivesFrom(target)) return;
    event.preventDefault();
    event.stopPropagation();
    if (!event.repeat) this.#controls.hold(move);
  }

  /** @param {KeyboardEvent} event @param {Element} target */
  #spaceDown(event, target) {
    if (!event.repeat) {
      const pressesButton = target.matches("button,summary") && !target.matches(".robot[aria-pressed=true],[role=tab],#drive-pad *");
      this.#spaceStops = this.#controls.isDriving() || (!pressesButton && this.#drivesFrom(target));
      if (this.#spaceStops) this.#controls.stop();
    }
    if (!this.#spaceStops) return;
    if (target.matches("#hold-all,#robot-hold")) return;
    event.preventDefault();
    event.stopPropagation();
  }

  /** Any release counts, wherever the focus is by now. @param {KeyboardEvent} event */
  #keyUp({ key }) {
    const move = arrows[key] ?? letters[key?.toLowerCase()];
    if (move) this.#controls.letGo(move);
  }

  /** @param {Element} target */
  #drivesFrom(target) {
    if (this.#pad.contains(target)) return true;
    const isOffered = this.#pad.offsetParent !== null && !this.#pad.closest(".recorded");
    if (!isOffered) return false;
    return target === this.#map ? this.#pickedOnMap : !target.closest(usesArrows);
  }
}
