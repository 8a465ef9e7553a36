import { knownPose } from "./moment.js";
import { text } from "./text.js";
import { timeAxis } from "./timeaxis.js";
import { rounding } from "./trials.js";

/** @typedef {{count: number, marks: {robot: string, from: number, to: number, count: number}[], states: Record<string, boolean>}} Earlier */
/** @typedef {{notifications: import("./moment.js").Placed[], skipped: number, earlier: Record<string, Earlier>, until: number}} Answer */
/** @typedef {Answer & {key: string, from: number}} Excerpt serves the positions from `from` to `until`, for the subscriptions in `key` */

const lookAhead = 60; // s of playback that one request covers
const recent = 0.25; // s before a sought position in which a match still lights its robot
const nothing = { key: "", count: 0, time: NaN };

/**
 * Delivers the user's notifications in a recording: those that `query` prints up to the playback position.
 * The broker's would repeat after a seek, and its triggers and windows would start there.
 */
export class RecordedMatches {
  #replay;
  #watches;
  /** @type {Excerpt | null} */
  #excerpt = null;
  /** @type {{key: string, request: AbortController} | null} */
  #loading = null;
  #failedKey = "";
  /** The subscriptions, the number of their notifications, and the position, as last delivered. */
  #delivered = nothing;

  /** @param {{replay: any, watches: any}} parts */
  constructor({ replay, watches }) {
    this.#replay = replay;
    this.#watches = watches;
    replay.on("change", () => {
      if (!replay.view.playing) this.#failedKey = "";
      this.#follow();
    });
    replay.on("retry", () => {
      this.#failedKey = "";
      this.#follow();
    });
    watches.on("list", () => this.#follow());
  }

  /** The position up to which all notifications are delivered, in s on the timeline; null while they load. */
  get time() { return this.#loading || Number.isNaN(this.#delivered.time) ? null : this.#delivered.time; }

  /** The subscriptions that the broker has accepted. */
  get #subscriptions() {
    return this.#watches.all.filter((/** @type {any} */ watch) => watch.subscription).map((/** @type {any} */ { spec }) => {
      const { id, condition, robots, devices, trigger, min_interval: interval, for: held, select } = spec;
      return { id, condition, robots, devices, trigger, min_interval: interval, for: held, select };
    });
  }

  #follow() {
    if (!this.#replay.view) return;
    const subscriptions = this.#subscriptions;
    const key = JSON.stringify(subscriptions);
    const { time, view: { playing } } = this.#replay;
    if (this.#delivered.key !== key) this.#delivered = nothing; // a later subscription may reuse an ID, but has no matches yet
    if (this.#loading && this.#loading.key !== key) {
      this.#loading.request.abort();
      this.#loading = null;
    }
    if (!subscriptions.length) this.#excerpt = { key, from: -Infinity, until: Infinity, notifications: [], skipped: 0, earlier: {} };
    const excerpt = this.#excerpt?.key === key ? this.#excerpt : null;
    const isCovered = excerpt && time >= excerpt.from && time + rounding < excerpt.until;
    const isOutrun = excerpt && playing && time >= excerpt.from; // playback may pass each excerpt before it arrives
    if (excerpt && (isCovered || isOutrun)) this.#deliver(excerpt, time);
    if (!isCovered && !this.#loading && this.#failedKey !== key) this.#load(subscriptions, key);
  }

  /** @param {object[]} subscriptions @param {string} key */
  async #load(subscriptions, key) {
    const { time: at, view: { speed, length } } = this.#replay;
    const until = at + lookAhead * Math.max(1, speed || length);
    const request = new AbortController();
    this.#loading = { key, request };
    try {
      /** @type {Answer} */
      const answer = await this.#replay.ask("replay/matches", { subscriptions, at, until }, request.signal);
      if (request.signal.aborted) return;
      this.#excerpt = { ...answer, key, from: answer.skipped ? at : -Infinity };
    } catch (error) {
      if (request.signal.aborted) return;
      this.#failedKey = key;
      this.#replay.fail(text.replay.noMatches(/** @type {Error} */ (error).message));
    }
    this.#loading = null;
    this.#follow();
  }

  /** Continues the delivered notifications up to a time, or starts them again if it cannot. @param {Excerpt} excerpt @param {number} time */
  #deliver({ key, notifications, skipped, earlier }, time) {
    const before = this.#delivered;
    const count = skipped + notifications.findLastIndex((placed) => placed.at <= time + rounding) + 1;
    const continues = before.key === key && before.count >= skipped && before.count <= count;
    const isPlayed = continues && this.#replay.view.playing;
    this.#delivered = { key, count, time };
    if (!continues) this.#watches.rewind(earlier, skipped);
    for (let number = continues ? before.count : skipped; number < count; number++) {
      const placed = notifications[number - skipped];
      const notification = { ...placed.notification, source: "view", seq: number + 1 };
      timeAxis.pin(notification, placed.at * 1000);
      this.#watches.deliver(notification, { pose: knownPose(placed), isPast: !isPlayed && placed.at < time - recent });
    }
  }
}
