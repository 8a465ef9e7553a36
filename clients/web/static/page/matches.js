import { Emitter } from "../emitter.js";

const markedFor = 3000; // ms after a match: long enough to read the robot's name
const period = 200; // ms between updates

/** @typedef {{colour: number, spec: {condition: string}, flood: object | null, unshown: number}} Watch */
/** @typedef {{markedUntil: Map<string, number>, counts: Map<string, number>}} Tally by robot name */
/** @typedef {import("./recordedmatches.js").Earlier} Earlier */

/** The robots that match the user's subscriptions now, and how often each has matched. Events: change, and update after each period. */
export class Matches extends Emitter {
  #watches;
  /** @type {WeakMap<Watch, Tally>} */
  #tallies = new WeakMap();
  /** The matching robots, each with the newest subscription that it matches. @type {Map<string, Watch>} */
  current = new Map();

  /** @param {import("./watches.js").Watches} watches */
  constructor(watches) {
    super();
    this.#watches = watches;
    watches.on("notified", (/** @type {{notification: {robot: string}, matches: {watch: Watch, state?: boolean}[], recorded: {isPast: boolean} | null}} */ event) => {
      for (const { watch, state } of event.matches) this.#record(watch, event.notification.robot, state, event.recorded?.isPast);
    });
    watches.on("rewind", (/** @type {Record<string, Earlier>} */ earlier) => this.#rewind(earlier));
    watches.on("holds", (/** @type {{watch: Watch, robot: string, holds: boolean}} */ { watch, robot, holds }) => {
      this.#tallyOf(watch).markedUntil.set(robot, holds ? Infinity : 0);
    });
    setInterval(() => this.#update(), period);
  }

  /** Counts the received matches of some robots. @param {{name: string}[]} robots */
  count(robots) {
    let sum = 0;
    for (const watch of this.#watches.all) {
      const { counts } = this.#tallyOf(watch);
      for (const { name } of robots) sum += counts.get(name) ?? 0;
    }
    return sum;
  }

  /** @param {Watch} watch @param {string} robot @param {boolean} [state] only with the trigger change @param {boolean} [isPast] */
  #record(watch, robot, state, isPast) {
    const { counts, markedUntil } = this.#tallyOf(watch);
    if (state !== false) counts.set(robot, (counts.get(robot) ?? 0) + 1);
    if (watch.flood) return; // a sample has "holds" events
    if (state === undefined) markedUntil.set(robot, isPast ? 0 : performance.now() + markedFor);
    else markedUntil.set(robot, state ? Infinity : 0);
  }

  /** Starts again with a recording's matches that are not delivered. @param {Record<string, Earlier>} earlier by subscription */
  #rewind(earlier) {
    this.#tallies = new WeakMap();
    for (const [id, { marks, states }] of Object.entries(earlier)) {
      const { counts, markedUntil } = this.#tallyOf(this.#watches.get(id));
      for (const { robot, count } of marks) counts.set(robot, (counts.get(robot) ?? 0) + count);
      for (const [robot, isTrue] of Object.entries(states)) if (isTrue) markedUntil.set(robot, Infinity);
    }
  }

  /** @param {Watch} watch */
  #tallyOf(watch) {
    let tally = this.#tallies.get(watch);
    if (!tally) {
      tally = { markedUntil: new Map(), counts: new Map() };
      this.#tallies.set(watch, tally);
    }
    return tally;
  }

  #update() {
    const now = performance.now();
    const previous = this.current;
    this.current = new Map();
    for (const watch of this.#watches.all) {
      const { markedUntil } = this.#tallyOf(watch);
      for (const [robot, until] of markedUntil) {
        if (until > now) this.current.set(robot, watch);
        else markedUntil.delete(robot);
      }
    }
    const same = previous.size === this.current.size && [...previous].every(([robot, watch]) => this.current.get(robot) === watch);
    if (!same) this.emit("change");
    this.emit("update");
  }
}
