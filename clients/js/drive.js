import { isSuperseded } from "./commands.js";
import { CallboardError, unavailable } from "./errors.js";
import { isHalt } from "./halts.js";
import { hasPattern, refusedByHold, requireConfirmed } from "./hold.js";

const bound = 0.5; // s that a velocity outlasts the step that sent or extended it
const extendBelow = 0.45; // s left
const longest = 3600; // s, of a duration that a broker accepts
// A velocity or extension delays the robot's next command by at most streamInterval. Of those
// that are then still unanswered, there are at most maxLaneOverlap for a robot.
const streamInterval = 0.08; // s
const maxLaneOverlap = 12;
const stopTTL = 1; // s
const warnEvery = 10; // s, for each robot
const tooSlow = `the loop did not renew it within ${bound} s`;
const renewedLate = "it was renewed too late, because the loop sends more commands than the connection carries";

/** @typedef {import("./callboard.js").Command & {untimed?: boolean, streamed?: boolean}} Command */
/**
 * @typedef {object} Velocity
 * @property {number | undefined} index of its device
 * @property {number} until the broker's deadline, if all extensions succeed
 * @property {number} end of the duration that the controller gave
 * @property {string} why it is no longer extended
 */
/**
 * A command, and the velocity that it starts or extends. `until` then gives its last argument.
 * @typedef {{command: Command, velocity?: Velocity, until: number}} Job
 */
/**
 * One robot's commands, which are sent in order.
 * @typedef {object} Lane
 * @property {string} robot
 * @property {Job[]} jobs
 * @property {Job} [latest] to be queued
 * @property {Promise<void> | null} worker
 * @property {Set<Promise<void>>} overlap unanswered jobs that the worker no longer waits for
 * @property {Velocity | null} running
 * @property {boolean} goal one may be running
 * @property {number} warned
 * @property {number} confirmedUntil the latest deadline that the broker has confirmed since the robot started; 0: none
 */

/** @returns {number} local time in s */
export function now() { return performance.now() / 1000; }

/** Sends the commands of live steps. A velocity is bounded, and extended while the loop advances. */
export class Drive {
  /** @type {CallboardError | null} the first */
  refusal = null;
  #send;
  /** @type {Map<string, Lane>} */
  #lanes = new Map();
  /** @type {{command: Command, time: number}[]} a pattern waits for all lanes, and they wait for it */
  #deferred = [];
  /** @type {Lane | undefined} of the latest pattern */
  #pattern;
  #mayOverlap;
  #isBacklogged;
  /** @type {Map<string, string[]>} */
  #limitedBy = new Map();
  /** @type {Map<string, string>} */
  #interrupted = new Map();

  /**
   * @param {(command: Command) => Promise<any>} send
   * @param {(command: Command) => boolean} mayOverlap
   * @param {() => boolean} isBacklogged
   */
  constructor(send, mayOverlap, isBacklogged) {
    this.#send = send;
    this.#mayOverlap = mayOverlap;
    this.#isBacklogged = isBacklogged;
  }

  /**
   * Starts a step's commands, and extends the velocities that they leave running.
   * @param {Command[]} batch
   * @param {Map<string, string>} silent
   */
  turn(batch, silent) {
    const time = now();
    for (const lane of this.#lanes.values()) {
      const v = lane.running;
      if (!v || time < v.until) continue;
      lane.running = null;
      if (v.until < v.end) this.#interrupt(lane, v.why || tooSlow);
    }
    for (const command of batch) this.#deferred.push({ command, time });
    this.#startDeferred();
    if (this.#deferred.length > 0) return; // they may end the velocities
    for (const lane of this.#lanes.values()) {
      const v = lane.running;
      if (!v || lane.worker || v.until >= Math.min(v.end, time + extendBelow)) continue;
      v.why ||= silent.get(lane.robot) ?? "";
      if (v.why) continue;
      v.until = Math.min(v.end, time + bound);
      this.#queue(lane, { command: { robot: lane.robot, index: v.index, name: "extend" }, velocity: v, until: v.until });
    }
  }

  /** Starts commands up to the first that must wait. */
  #startDeferred() {
    let started = 0;
    for (const { command, time } of this.#deferred) {
      if (this.#pattern?.worker || (hasPattern(command) && this.#workers().length > 0)) break;
      this.#start(command, time);
      started++;
      if (hasPattern(command)) this.#pattern = this.#lanes.get(command.robot);
    }
    this.#deferred.splice(0, started);
  }

  #workers() { return [...this.#lanes.values()].flatMap((lane) => [lane.worker, ...lane.overlap]).filter(Boolean); }

  /** Returns the reductions and interruptions since the last call. */
  report() {
    const result = { limitedBy: this.#limitedBy, interrupted: this.#interrupted };
    this.#limitedBy = new Map();
    this.#interrupted = new Map();
    return result;
  }

  /** Stops the robots that the loop drives, and waits for all answers. */
  async halt() {
    while (this.#deferred.length > 0) await Promise.all(this.#workers());
    const time = now();
    const lanes = [...this.#lanes.values()];
    for (const { robot, goal, running } of lanes) if (goal || (running && time < running.until)) this.#start({ robot, name: "stop", ttl: stopTTL }, time);
    while (this.#workers().length > 0) await Promise.all(this.#workers());
  }

  /**
   * @param {Command} command
   * @param {number} time
   */
  #start(command, time) {
    const { robot, name, index, args = [] } = command;
    const lane = this.#lanes.get(robot) ?? { robot, jobs: [], worker: null, overlap: new Set(), running: null, goal: false, warned: -Infinity, confirmedUntil: 0 };
    this.#lanes.set(robot, lane);
    const lasts = name === "velocity" ? duration(args) : 0;
    if (lasts) {
      const speeds = [...args, 0, 0].slice(0, 3);
      const velocity = { index, until: time + Math.min(lasts, bound), end: time + lasts, why: "" };
      if (!lane.running) lane.confirmedUntil = 0;
      lane.running = speeds.some(Boolean) ? velocity : null;
      const last = lane.jobs.at(-1)?.velocity;
      if (last && last.index === index) lane.jobs.pop(); // it would be replaced at once
      this.#queue(lane, { command: { ...command, args: speeds, streamed: true, ...lasts === Infinity && { untimed: true } }, velocity, until: velocity.until });
      return;
    }
    if (["stop", "goto", "goal"].includes(name)) {
      lane.running = null;
      lane.goal ||= name !== "stop";
    }
    this.#queue(lane, { command, until: 0 });
  }

  /**
   * @param {Lane} lane
   * @param {Job} job
   */
  #queue(lane, job) {
    lane.latest = job;
    lane.jobs.push(job);
    lane.worker ??= this.#work(lane);
  }

  /** @param {Lane} lane */
  async #work(lane) {
    while (lane.jobs.length > 0) {
      await null; // the step's later commands may still replace the job
      const job = /** @type {Job} */ (lane.jobs.shift());
      const answer = this.#do(lane, job).catch((error) => this.#failed(lane, job, error));
      if (!await this.#overlaps(lane, job, answer)) await answer;
    }
    lane.worker = null;
    this.#startDeferred();
  }

  /**
   * @param {Lane} lane
   * @param {Job} job
   * @param {Promise<void>} answer
   * @returns {Promise<boolean>} whether the lane continues without the job's answer, because that is slow
   */
  async #overlaps(lane, job, answer) {
    if (hasPattern(job.command)) return false;
    do {
      if (await endsWithin(answer, streamInterval)) return false;
    } while (!this.#mayPass(lane, job));
    const forgotten = answer.then(() => {
      lane.overlap.delete(forgotten);
      this.#startDeferred();
    });
    lane.overlap.add(forgotten);
    return true;
  }

  /**
   * A stop passes any job that may still be queued, and cancels it if it is a motion.
   * @param {Lane} lane
   * @param {Job} job
   * @returns {boolean} whether the lane's next job may go before this one's answer
   */
  #mayPass(lane, job) {
    if (this.#isBacklogged() && lane.jobs.some((next) => isHalt(next.command))) return true;
    return job.velocity !== undefined && lane.overlap.size < maxLaneOverlap && this.#mayOverlap(job.command);
  }

  /**
   * @param {Lane} lane
   * @param {Job} job
   */
  async #do(lane, job) {
    const { command, velocity, until } = job;
    const left = until - now();
    if (velocity && left <= 0) throw unavailable("the velocity expired behind earlier commands");
    const result = await this.#send(velocity ? { ...command, args: [...command.args ?? [], left] } : command);
    if (hasPattern(command)) requireConfirmed(result);
    if (["velocity", "stop"].includes(command.name) && command.index === undefined && lane.latest === job) lane.goal = false;
    if (result?.limited_by) this.#limitedBy.set(lane.robot, result.limited_by);
    if (velocity && lane.running) this.#confirm(lane, job);
  }

  /**
   * Reports a velocity that the queue has delayed beyond the end of the one before.
   * Without a backlog, only the reply may be late. The broker itself refuses a late extension.
   * @param {Lane} lane
   * @param {Job} job
   */
  #confirm(lane, { command, until }) {
    const isLate = lane.confirmedUntil > 0 && now() > lane.confirmedUntil;
    if (isLate && command.name === "velocity" && this.#isBacklogged()) this.#interrupt(lane, renewedLate);
    lane.confirmedUntil = Math.max(lane.confirmedUntil, until);
  }

  /**
   * @param {Lane} lane
   * @param {Job} job
   * @param {CallboardError} error
   */
  #failed(lane, job, { code, message }) {
    const { command: { name }, velocity: v } = job;
    if (v && lane.latest !== job && isSuperseded({ code, message })) return; // the later command has its own answer
    if (v && name === "extend") {
      v.why = `the broker did not extend it: ${message}`;
      if (code !== "conflict" || lane.running !== v) return;
      lane.running = null;
      this.#interrupt(lane, v.why);
    } else if (refusedByHold({ code, message }) || code === "cancelled") {
      if (lane.running === v) lane.running = null;
      this.#interrupt(lane, message);
    } else if (v && ["unavailable", "overloaded", "lost"].includes(code)) {
      v.why = message;
      this.#interrupt(lane, v.why);
    } else {
      const refusal = new CallboardError({ code, message: `command "${name}" for robot "${lane.robot}": ${message}` });
      console.warn(`callboard: ${refusal.message}`); // the loop may have been left
      this.refusal ??= refusal;
    }
  }

  /**
   * @param {Lane} lane
   * @param {string} why
   */
  #interrupt(lane, why) {
    this.#interrupted.set(lane.robot, why);
    if (now() - lane.warned < warnEvery) return;
    lane.warned = now();
    console.warn(`callboard: the velocity of robot "${lane.robot}" was interrupted: ${why}`);
  }
}

/**
 * @param {Promise<void>} promise
 * @param {number} seconds
 * @returns {Promise<boolean>}
 */
function endsWithin(promise, seconds) {
  return new Promise((resolve) => {
    const timer = setTimeout(() => resolve(false), seconds * 1000);
    void promise.then(() => {
      clearTimeout(timer);
      resolve(true);
    });
  });
}

/**
 * @param {readonly unknown[]} args
 * @returns {number} how long a velocity should last, or 0 if the broker has to judge its arguments
 */
function duration(args) {
  if (args.length >= 1 && args.length <= 3) return Infinity;
  const seconds = args[3];
  return args.length === 4 && typeof seconds === "number" && seconds > 0 && seconds <= longest ? seconds : 0;
}
