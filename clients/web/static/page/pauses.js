import { Emitter } from "../emitter.js";

/** The simulated worlds that are paused, and whether the recording is. Event: change. */
export class Pauses extends Emitter {
  /** @type {Set<string>} */
  worlds = new Set();
  /** @type {boolean | null} null while no recording is known */
  #isRecordingPaused = null;

  get isRecordingPaused() { return this.#isRecordingPaused === true; }
  get isRecordingPlaying() { return this.#isRecordingPaused === false; }

  /** Reports whether a robot's time is paused. @param {{world: string}} robot */
  covers(robot) { return this.isRecordingPaused || this.worlds.has(robot.world); }

  /** @param {string} world @param {boolean} isPaused */
  setWorld(world, isPaused) {
    if (this.worlds.has(world) === isPaused) return;
    if (isPaused) this.worlds.add(world);
    else this.worlds.delete(world);
    this.emit("change", null);
  }

  /** @param {boolean} isPaused */
  setRecording(isPaused) {
    if (this.#isRecordingPaused === isPaused) return;
    this.#isRecordingPaused = isPaused;
    this.emit("change", null);
  }
}
