import { isOvertaken, isSuperseded } from "./commands.js";
import { CallboardError, unavailable } from "./errors.js";
import { cancelledBy, cancels, endsMotions, isHalt, shareRobot } from "./halts.js";
import { hasPattern, refusedByHold, requireConfirmed } from "./hold.js";

const bound = 0.5; // s that a velocity outlasts the step that sent or extended it
const extendBelow = 0.45; // s left
const eventDelay = 1; // s within which the broker reports an interruption
const longest = 3600; // s, of a duration that a broker accepts
// A velocity or extension delays the robot's next command by at most streamInterval. Of those
// that are then still unanswered, there are at most maxLaneOverlap for a robot.
const streamInterval = 0.08; // s
const maxLaneOverlap = 12;
const stopTTL = 1; // s
const tooSlow = `the loop did not renew it within ${bound} s`;
const takesNoPattern = "a live loop renews the velocity of each robot, so it takes no pattern; name each robot";
const renewedLate = "it was renewed too late, because the loop sends more commands than the connection carries";

/** @typedef {import("./callboard.js").Command & {ends_after?: number, streamed?: boolean}} Command */
/**
 * @typedef {object} Velocity
 * @property {number | undefined} index of its device
 * @property {number} until the broker's deadline, if all extensions succeed
 * @property {boolean} hasDuration the controller gave one
 * @property {string} why it is no longer extended
 */
/**
 * A command, and the velocity that it starts or extends. `until` then gives its last argument.
 * @typedef {{command: Command, velocity?: Velocity, until: number}} Job
 */
/**
 * Paces one robot's commands, so that a slow robot cannot fill the client's queue.
 * @typedef {object} Lane
 * @property {string} robot
 * @property {Job[]} jobs that wait
 * @property {Job} [latest] to be queued
 * @property {Job} [lastSent]
 * @property {Job | null} awaited the next job waits for its answer
 * @property {Set<Promise<void>>} unanswered
 * @property {Velocity | null} running
 * @property {boolean} goal one may be running
 * @property {number} confirmedUntil the latest deadline that the broker has confirmed since the robot started; 0: none
 */

/** @returns {number} local time in s */
export function now() { return performance.now() / 1000; }

/** Sends the commands of live steps. A velocity is bounded, and extended while the loop advances. */
export class Drive {
  /** @type {CallboardError | null} the first */
  refusal = null;
  #session;
  /** @type {Map<string, Lane>} */
  #lanes = new Map();
  /** @type {Map<string, string[]>} */
  #limitedBy = new Map();
  /** @type {Map<string, string>} */
  #interrupted = new Map();

  /** @param {import("./session.js").Session} session */
  constructor(session) { this.#session = session; }

  /**
   * Starts a step's commands, and extends the velocities that they leave running.
   * @param {Command[]} batch
   * @param {Map<string, string>} silent
   */
  turn(batch, silent) {
    const time = now();
    for (const lane of this.#lanes.values()) {
      if (lane.running && time >= lane.running.until) this.#expire(lane, lane.running);
    }
    const lanes = batch.map((command) => this.#start(command, time));
    for (const lane of lanes) this.#advance(lane); // only now, because a step's velocity replaces its earlier one
    for (const lane of this.#lanes.values()) {
      const v = lane.running;
      if (!v || lane.awaited || v.until >= time + extendBelow) continue;
      v.why ||= silent.get(lane.robot) ?? "";
      if (v.why) continue;
      v.until = time + bound;
      lane.latest = { command: { robot: lane.robot, index: v.index, name: "extend" }, velocity: v, until: v.until };
      this.#sendJob(lane, lane.latest);
    }
  }

  /**
   * Takes the broker's event. The answers to the loop's own commands report their interruptions sooner.
   * @param {{robot: string, reason: string}} interruption
   */
  noteInterrupted({ robot, reason }) {
    const lane = this.#lanes.get(robot);
    const isOfLoop = lane && (lane.running || (lane.confirmedUntil > 0 && now() < lane.confirmedUntil + eventDelay));
    if (!isOfLoop) this.#interrupted.set(robot, reason);
  }

  /** Returns the reductions and interruptions since the last call. */
  report() {
    const result = { limitedBy: this.#limitedBy, interrupted: this.#interrupted };
    this.#limitedBy = new Map();
    this.#interrupted = new Map();
    return result;
  }

  /** Stops the robots that the loop drives, and waits for all answers. */
  async halt() {
    const time = now();
    const lanes = [...this.#lanes.values()];
    for (const { robot, goal, running } of lanes) if (goal || (running && time < running.until)) this.#start({ robot, name: "stop", ttl: stopTTL }, time);
    for (const { unanswered } of lanes) while (unanswered.size > 0) await Promise.all(unanswered);
  }

  /**
   * Gives up a velocity that was not extended in time. Only the broker knows whether its duration
   * had passed first, because that counts the robot's time.
   * @param {Lane} lane
   * @param {Velocity} v
   */
  #expire(lane, v) {
    lane.running = null;
    const interrupt = () => this.#interrupt(lane, v.why || tooSlow);
    if (!v.hasDuration) return interrupt();
    const answer = this.#send({ robot: lane.robot, index: v.index, name: "extend", args: [0] }).catch(() => null).then((result) => {
      lane.unanswered.delete(answer);
      if (!result?.finished) interrupt();
    });
    lane.unanswered.add(answer);
  }

  /** @param {Command} command @returns {Promise<any>} */
  #send(command) { return this.#session.request({ op: "command", ...command }); }

  /**
   * @param {Command} command
   * @param {number} time
   * @returns {Lane} the command's
   */
  #start(command, time) {
    const { robot, name, index, args = [] } = command;
    const lane = this.#lanes.get(robot) ?? { robot, jobs: [], awaited: null, unanswered: new Set(), running: null, goal: false, confirmedUntil: 0 };
    this.#lanes.set(robot, lane);
    if (name === "velocity" && hasPattern(command)) {
      this.#failed(lane, { command, until: 0 }, new CallboardError({ code: "bad_message", message: takesNoPattern }));
      return lane;
    }
    const lasts = name === "velocity" ? duration(args) : 0;
    if (lasts) {
      const speeds = [...args, 0, 0].slice(0, 3);
      const velocity = { index, until: time + bound, hasDuration: lasts < Infinity, why: "" };
      if (!lane.running) lane.confirmedUntil = 0;
      lane.running = speeds.some(Boolean) ? velocity : null;
      const last = lane.jobs.at(-1)?.velocity;
      if (last && last.index === index) lane.jobs.pop(); // it would be replaced at once
      this.#queue(lane, { command: { ...command, args: speeds, untimed: true, streamed: true, ...velocity.hasDuration && { ends_after: lasts } }, velocity, until: velocity.until });
      return lane;
    }
    if (["stop", "goto", "goal"].includes(name)) {
      lane.running = null;
      lane.goal ||= name !== "stop";
    }
    this.#queue(lane, { command, until: 0 });
    return lane;
  }

  /**
   * Adds a job to its lane, or sends it if it must not wait.
   * @param {Lane} lane
   * @param {Job} job
   */
  #queue(lane, job) {
    const { command } = job;
    const concerned = hasPattern(command) ? [...this.#lanes.values()] : [lane];
    lane.latest = job;
    if (command.name === "reset") for (const other of concerned) if (shareRobot(command, { robot: other.robot })) other.running = null;
    if (endsMotions(command)) for (const other of concerned) this.#cancelMotions(other, command);
    const isUrgent = isHalt(command) && !repeatsZero(lane, job);
    if (isUrgent || hasPattern(command)) {
      for (const other of concerned) this.#flush(other, command);
      this.#sendJob(lane, job);
    } else {
      lane.jobs.push(job);
    }
  }

  /**
   * Removes the waiting jobs that would undo a halt. A velocity that the loop has replaced is no loss.
   * @param {Lane} lane
   * @param {Command} halt
   */
  #cancelMotions(lane, halt) {
    for (const job of take(lane, (waiting) => cancels(halt, waiting))) {
      if (!job.velocity || job.velocity === lane.running) this.#failed(lane, job, cancelledBy(halt));
    }
  }

  /**
   * Sends the waiting jobs of a command's robots, so that it follows them.
   * @param {Lane} lane
   * @param {Command} command
   */
  #flush(lane, command) {
    for (const job of take(lane, (waiting) => shareRobot(command, waiting))) this.#sendJob(lane, job);
  }

  /**
   * Sends a lane's next job, unless it must wait for an answer.
   * @param {Lane} lane
   */
  #advance(lane) {
    const job = lane.awaited ? undefined : lane.jobs.shift();
    if (job) this.#sendJob(lane, job);
  }

  /**
   * Passes a job to the client's queue, and later records its outcome.
   * @param {Lane} lane
   * @param {Job} job
   */
  #sendJob(lane, job) {
    lane.lastSent = job;
    lane.awaited = job;
    const pacer = job.velocity && setInterval(() => {
      if (lane.unanswered.size <= maxLaneOverlap && this.#session.mayOverlap(job.command)) stopWaiting();
    }, streamInterval * 1000);
    const stopWaiting = () => {
      clearInterval(pacer);
      if (lane.awaited !== job) return;
      lane.awaited = null;
      this.#advance(lane);
    };
    const answer = this.#do(lane, job).catch((error) => this.#failed(lane, job, error)).then(() => {
      lane.unanswered.delete(answer);
      stopWaiting();
    });
    lane.unanswered.add(answer);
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
    if (result?.finished && lane.running === velocity) lane.running = null;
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
    if (isLate && command.name === "velocity" && this.#session.isBacklogged) this.#interrupt(lane, renewedLate);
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
    const isRepeated = lane.latest !== job && lane.latest?.command.name === name;
    if (hasPattern(job.command) && isRepeated && isOvertaken({ code, message })) return; // likewise
    const awaitedReset = code === "unavailable" && message.includes(" is being reset;") && name !== "reset";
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
    } else if (awaitedReset || (isOvertaken({ code, message }) && !hasPattern(job.command))) {
      this.#interrupt(lane, message);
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
    this.#session.lease.warnOfInterruption({ robot: lane.robot, reason: why });
  }
}

/**
 * @param {Lane} lane
 * @param {Job} halt
 * @returns {boolean} whether it only renews the velocity of 0 that was sent last
 */
function repeatsZero({ lastSent }, halt) {
  if (!lastSent?.velocity || !halt.velocity) return false;
  return isHalt(lastSent.command) && lastSent.command.index === halt.command.index;
}

/**
 * Removes the waiting jobs that match.
 * @param {Lane} lane
 * @param {(command: Command) => boolean} matches
 * @returns {Job[]} those jobs
 */
function take(lane, matches) {
  const taken = lane.jobs.filter((job) => matches(job.command));
  lane.jobs = lane.jobs.filter((job) => !matches(job.command));
  return taken;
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
