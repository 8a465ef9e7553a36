import { CallboardError } from "./errors.js";
import { refusedByHold } from "./hold.js";
import { Live } from "./live.js";
import { checkSize, previousSession } from "./messages.js";
import { checked, shapes } from "./options.js";

/** @typedef {import("./callboard.js").Step} Step */
/** @typedef {import("./callboard.js").StepCommand} StepCommand */

/** The steps loop: in lockstep under `callboard run`, and otherwise live. A loop that was left can be resumed. */
export class Lockstep {
  #session;
  #queue;
  /** @type {import("./connection.js").Connection | null} */
  #connection = null;
  /** @type {StepCommand[]} */
  #batch = [];
  /** @type {Live | null} */
  #live = null;
  #number = 0; // of the last step
  #done = false;
  /** @type {unknown} */
  #error = null;

  /**
   * @param {import("./session.js").Session} session
   * @param {import("./queue.js").Queue} queue
   */
  constructor(session, queue) {
    this.#session = session;
    this.#queue = queue;
  }

  /**
   * @param {AsyncGenerator<any, void, void>} events
   * @param {() => void} endEvents ends events, even while it waits
   * @returns {AsyncGenerator<Step, void, void>}
   */
  async *steps(events, endEvents) {
    if (this.#error) throw this.#error;
    try {
      while (!this.#done) yield await (this.#live ? this.#liveStep(this.#live, events) : this.#receive(events, this.#send()));
    } catch (error) {
      this.#error = error;
      this.#queue.lockstep = false;
      throw error;
    } finally {
      await this.#live?.leave(endEvents);
      await events.return();
    }
  }

  /**
   * @param {Live} live
   * @param {AsyncGenerator<any, void, void>} events
   * @returns {Promise<Step>}
   */
  async #liveStep(live, events) { return this.#step({ number: this.#number + 1, ...await live.step(events, this.#batch.splice(0)) }); }

  /**
   * @param {Omit<Step, "command" | "velocity">} fields
   * @returns {Step}
   */
  #step(fields) {
    this.#number = fields.number;
    this.#done = fields.done;
    return {
      ...fields,
      command: (command, ...surplus) => { this.#batch.push(checked(shapes.stepCommand, command, surplus)); },
      velocity: (robot, forward, sideways, turn, ...surplus) => {
        checked(shapes.velocity, { robot, forward, sideways, turn }, surplus);
        this.#batch.push({ robot, name: "velocity", args: [forward, sideways, turn] });
      },
    };
  }

  /** @returns {StepCommand[]} the commands that were sent */
  #send() {
    this.#connection ??= this.#session.connection;
    if (!this.#connection || this.#connection.over) throw lost();
    const message = { op: "step", commands: this.#batch.splice(0) };
    checkSize(message);
    this.#queue.lockstep = true;
    this.#connection.send(message);
    return message.commands;
  }

  /**
   * @param {AsyncGenerator<any, void, void>} events
   * @param {StepCommand[]} sent
   * @returns {Promise<Step>}
   */
  async #receive(events, sent) {
    const notifications = [];
    for (;;) {
      const { value: event, done } = await events.next();
      if (done) throw new CallboardError({ code: "closed", message: "the client is closed" });
      if (event.type === "gap" && event.source === previousSession) continue;
      switch (event.type) {
        case "notification":
          notifications.push(event);
          break;
        case "stepped":
          for (const error of event.errors ?? []) {
            if (!refusedByHold(error) || !sent[error.index]) throw refused(error, sent);
          }
          return this.#step({
            number: event.step, time: event.time, done: Boolean(event.done), notifications, skipped: 0,
            interrupted: new Map((event.errors ?? []).map((/** @type {any} */ error) => [sent[error.index]?.robot, error.message])),
            limitedBy: new Map((event.limited ?? []).map((/** @type {any} */ l) => [l.robot, l.limited_by])),
          });
        case "attached":
          if (this.#session.connection && this.#session.connection !== this.#connection) throw lost();
          break;
        case "failure":
          if (this.#number > 0 || !refusesSteps(event.error)) throw event.error;
          this.#queue.lockstep = false;
          this.#live = new Live(this.#session, notifications);
          return this.#liveStep(this.#live, events);
        case "detached":
          if (this.#connection?.over) throw Object.assign(lost(), { cause: event.error });
          break; // of a connection before the first step
        case "gap":
        case "fault": throw new CallboardError({ code: "lost", message: `notifications from ${event.source} are missing or out of sequence` });
      }
    }
  }
}

/**
 * @param {CallboardError} error
 * @returns {boolean} whether it is a live broker's answer to a step message
 */
function refusesSteps({ id, code, message }) { return !id && code === "bad_message" && message.includes('"step"'); }

/** @returns {CallboardError} */
function lost() { return new CallboardError({ code: "lost", message: "the connection to the simulation was lost" }); }

/**
 * @param {{index: number, code?: string, message?: string}} info
 * @param {StepCommand[]} sent
 * @returns {CallboardError}
 */
function refused({ index, code, message }, sent) {
  const command = sent[index];
  return new CallboardError({ code, message: command ? `command "${command.name}" for robot "${command.robot}": ${message}` : message });
}
