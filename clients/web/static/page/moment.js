import { byId } from "./dom.js";
import { text } from "./text.js";

/** @typedef {{x: number, y: number, yaw: number}} Pose */
/** @typedef {{at: number, pose: Pose | null, notification: any}} Placed a notification from the viewer; at is in s on the timeline */

/** Returns a pose from the viewer, or null if a part of it is unknown. @param {Placed} placed @returns {Pose | null} */
export function knownPose({ pose }) { return pose && [pose.x, pose.y, pose.yaw].every(Number.isFinite) ? pose : null; }

/** Marks the map and the panel while they still show another time. @param {boolean} isLoading */
function showLoading(isLoading) {
  byId("replay-loading").hidden = !isLoading;
  for (const id of ["map", "robot-panel"]) byId(id).setAttribute("aria-busy", String(isLoading));
}

/**
 * Shows the readings at a recording's position, in a pause and at the highest speed.
 * They come from the viewer, since the broker's depend on the earlier seeks.
 */
export class Moment {
  #parts;
  /** @type {{time: number, request: AbortController, readings: Placed[] | null, hasFailed: boolean} | null} null while the broker's readings are shown */
  #paused = null;

  /** @param {{replay: any, robots: any, feed: any, sensors: any}} parts */
  constructor(parts) {
    this.#parts = parts;
    parts.replay.on("change", () => parts.robots.followRecording());
    parts.replay.on("change", () => this.#follow());
    parts.replay.on("retry", () => this.#follow());
    parts.robots.on("listed", () => this.#show());
    parts.robots.on("select", () => this.#show());
  }

  /** The time of the shown readings, in s on the timeline; null for the broker's, while they load, and after a failure. */
  get time() { return this.#paused?.readings && !this.#paused.hasFailed ? this.#paused.time : null; }

  async #follow() {
    const { replay, feed, sensors } = this.#parts;
    const { playing, speed, readings } = replay.view;
    const isStreamed = playing && speed !== 0;
    if (!isStreamed && this.#paused?.time === replay.time && !this.#paused?.hasFailed) return;
    this.#paused?.request.abort();
    this.#paused = null;
    showLoading(!isStreamed);
    if (isStreamed) {
      feed.freeze(null);
      sensors.freeze(null);
      return;
    }
    const paused = { time: replay.time, request: new AbortController(), readings: /** @type {Placed[] | null} */ (null), hasFailed: false };
    this.#paused = paused;
    try {
      paused.readings = readings ?? await replay.ask("replay/moment", { at: paused.time }, paused.request.signal);
    } catch (error) {
      if (paused.request.signal.aborted) return;
      paused.readings = []; // those of another time must not stay
      paused.hasFailed = true;
      replay.fail(text.replay.noMoment(/** @type {Error} */ (error).message));
    }
    if (paused !== this.#paused) return;
    showLoading(false);
    this.#show();
  }

  #show() {
    const readings = this.#paused?.readings;
    if (!readings) return;
    this.#parts.feed.freeze(readings.map((placed) => ({ ...placed.notification, pose: knownPose(placed) })));
    this.#parts.sensors.freeze(readings.map((placed) => placed.notification));
    this.#parts.robots.emit("moment");
  }
}
