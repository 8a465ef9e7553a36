import { Drive, now } from "./drive.js";
import { CallboardError } from "./errors.js";
import { previousSession } from "./messages.js";
import { Replay } from "./replay.js";
import { notListening } from "./unread.js";

/** @typedef {import("./callboard.js").Notification} Notification */

const idle = 0.15; // s after which a step is due, even without notifications
const quiet = 0.01; // s without a notification that complete a step
const longestRush = 0.05; // s for which a replay's backlog may keep the event loop from running

/** The steps loop against a live broker: forms steps from the readings as they arrive. */
export class Live {
  #session;
  #drive;
  #replay;
  #started = now();
  #pausedAt = now();
  /** @type {Map<string | symbol, Notification>} */
  #pending = new Map();
  #skipped = 0;
  #arrivals = 0;
  #wasLeft = false;
  /** @type {import("./belief.js").Fields["cursors"]} the last notifications that arrived before this loop */
  #stale = {};
  /** @type {unknown} */
  #error = null;
  /** @type {Promise<void> | null} */
  #reader = null;

  /**
   * @param {import("./session.js").Session} session
   * @param {Notification[]} first
   */
  constructor(session, first) {
    this.#session = session;
    this.#drive = new Drive(session);
    this.#replay = new Replay(session, () => this.#mergeHeld());
    this.#replay.ask();
    for (const n of first) this.#add(n);
  }

  /**
   * Sends the batch, and waits for the next step.
   * @param {AsyncGenerator<any, void, void>} events
   * @param {import("./callboard.js").StepCommand[]} batch
   */
  async step(events, batch) {
    this.#check();
    if (this.#wasLeft) this.#reenter();
    this.#reader ??= this.#read(events);
    this.#drive.turn(batch, this.#silent());
    await this.#awaitStep();
    return this.#takeStep();
  }

  async #awaitStep() {
    const replay = this.#replay;
    if (replay.isReplayed && now() - this.#pausedAt > longestRush) await this.#pause(0);
    let due = now() + idle;
    while (!(replay.isReplayed && (replay.hasLaterTimestamp || replay.hasAll))) {
      const before = this.#arrivals;
      await this.#pause(quiet);
      this.#check();
      const isQuiet = this.#arrivals === before;
      if (replay.isReplayed && !isQuiet) due = now() + idle;
      if (now() >= due || (isQuiet && this.#hasLiveStep())) return replay.ask();
    }
  }

  /** @param {number} seconds */
  async #pause(seconds) {
    await new Promise((resolve) => { setTimeout(resolve, 1000 * seconds); });
    this.#pausedAt = now();
  }

  #hasLiveStep() {
    if (this.#replay.state === "none") return !this.#replay.isEmpty && !this.#replay.mayBeBacklog;
    return this.#pending.size > 0;
  }

  #takeStep() {
    const replay = this.#replay;
    const notifications = [...this.#pending.values(), ...replay.take()];
    const time = replay.isReplayed ? replay.time : now() - this.#started;
    const step = { time, done: replay.isEmpty && replay.hasAll, notifications, skipped: this.#skipped, ...this.#drive.report() };
    this.#pending.clear();
    this.#skipped = 0;
    return step;
  }

  /**
   * Stops the robots, and leaves the client's events to the program.
   * @param {() => void} endEvents ends the stream that step was given
   */
  async leave(endEvents) {
    const error = this.#error;
    endEvents();
    this.#wasLeft = true;
    this.#replay.wakeReader();
    await this.#reader;
    this.#reader = null;
    this.#error = error; // the end of the stream is none
    await this.#drive.halt();
  }

  /** Skips the readings that have waited since the last loop, because they may be of any age. */
  #reenter() {
    this.#wasLeft = false;
    this.#stale = this.#session.received;
    for (const key of this.#pending.keys()) {
      const isTransition = typeof key === "symbol";
      if (isTransition) continue;
      this.#pending.delete(key);
      this.#skipped++;
    }
  }

  #check() {
    const error = this.#drive.refusal ?? this.#error;
    if (error) throw error;
  }

  /** @returns {Map<string, string>} the robots whose readings have stopped, with the cause */
  #silent() {
    const silent = new Map();
    for (const s of this.#session.subscriptions.values()) {
      for (const c of s.blind) if (c.cause === "silent" || c.cause === "away") for (const robot of c.robots) silent.set(robot, c.message || c.cause);
    }
    return silent;
  }

  /**
   * Also runs while the loop's body awaits, so that no backlog forms at the broker.
   * @param {AsyncGenerator<any, void, void>} events
   */
  async #read(events) {
    try {
      for await (const event of events) {
        if (event.type === "gap" && (event.source === previousSession || this.#skipUnread(event))) continue;
        switch (event.type) {
          case "notification":
            this.#add(event);
            while (this.#replay.isFull && !this.#wasLeft) await this.#replay.taken();
            break;
          case "robot":
            this.#skipped += event.lost ?? 0;
            break;
          case "interrupted":
            this.#drive.noteInterrupted(event);
            break;
          case "failure": throw event.error;
          case "gap":
          case "fault": throw new CallboardError({ code: "lost", message: `notifications from ${event.source} are missing or out of sequence` });
        }
      }
      throw new CallboardError({ code: "closed", message: "the client is closed" });
    } catch (error) {
      this.#error = error;
    }
  }

  /** @param {string} id */
  #reportsTransitions(id) { return ["rising", "change"].includes(this.#session.subscriptions.get(id)?.spec.trigger); }

  /**
   * Skips the readings that were dropped between two loops, and the stale ones before them.
   * @param {{source: string, from: number, to: number, why: string}} gap
   * @returns {boolean} false if the gap has another cause, or may hide a transition
   */
  #skipUnread({ source, from, to, why }) {
    if (why !== notListening || this.#replay.isReplayed || [...this.#session.subscriptions.keys()].some((id) => this.#reportsTransitions(id))) return false;
    this.#skipped += to - from + 1;
    for (const [key, n] of this.#pending) {
      if (n.source !== source) continue;
      this.#pending.delete(key);
      this.#skipped++;
    }
    return true;
  }

  /** @param {Notification} n */
  #add(n) {
    this.#arrivals++;
    this.#skipped += n.skipped ?? 0;
    if (this.#replay.state === "live") this.#merge(n);
    else this.#replay.add(n);
  }

  #mergeHeld() {
    for (const n of this.#replay.take()) this.#merge(n);
  }

  /**
   * Replaces the device's older notification, unless either reports a transition.
   * @param {Notification} n
   */
  #merge(n) {
    const ids = (n.subscriptions ?? []).map((match) => match.id);
    const transition = ids.some((id) => this.#reportsTransitions(id));
    const isStale = n.seq <= (this.#stale?.[n.source]?.seq ?? 0);
    if (isStale && !transition) {
      this.#skipped++;
      return;
    }
    const key = transition ? Symbol() : JSON.stringify([n.robot, n.interface, n.index, ids]);
    this.#skipped += Number(this.#pending.delete(key));
    this.#pending.set(key, n);
  }
}
