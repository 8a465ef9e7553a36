const defaultTTL = 2; // s, of a command without a key
const drift = 200e-6; // the assumed limit on how much clock rates differ
const keepClock = 30; // s that a reading is preferred to newer ones

/** @typedef {{op: string, name?: string, args?: unknown[], ttl?: number, issued?: number}} Message */
/** @typedef {{number: number, issued: number}} Ticket */

/** @returns {number} local time in s */
function now() { return performance.now() / 1000; }

/**
 * @param {Message} m
 * @returns {number} the duration of a timed velocity in s, and otherwise Infinity
 */
function duration(m) {
  const seconds = m.name === "velocity" ? m.args?.[3] : undefined;
  return typeof seconds === "number" && seconds > 0 ? seconds : Infinity;
}

/**
 * @param {Message} m
 * @param {Ticket} ticket
 * @returns {number} for how many more s it may start
 */
export function remaining(m, ticket) {
  if (m.op !== "command" || ((m.name === "stop" || m.name === "hold") && !m.ttl)) return Infinity;
  return Math.min(m.ttl || defaultTTL, duration(m)) - (now() - ticket.issued);
}

/** Sends commands in the order issued, each with its issue time in the connection's clock. */
export class Commands {
  #send;
  #counter = 0;
  /** @type {{seconds: number, received: number} | null} */
  #clock = null;
  /** @type {[Message, Ticket][] | null} */
  #waited = null;

  /** @param {(message: Message) => void} send */
  constructor(send) { this.#send = send; }

  /** @returns {Ticket} for a command that is issued now */
  ticket() { return { number: ++this.#counter, issued: now() }; }

  /**
   * Starts a connection.
   * @param {unknown} clock of the welcome
   * @param {() => void} sendWaiting calls send for the commands that waited, in any order
   */
  attached(clock, sendWaiting) {
    this.#clock = null;
    this.observe(clock);
    this.#waited = [];
    sendWaiting();
    const waited = this.#waited.sort((a, b) => a[1].number - b[1].number);
    this.#waited = null;
    for (const [m, ticket] of waited) this.send(m, ticket);
  }

  /**
   * Takes a reading of the clock, unless a recent one was delayed less.
   * @param {unknown} seconds
   */
  observe(seconds) {
    if (typeof seconds !== "number" || !(seconds > 0 && seconds < Infinity)) return;
    const received = now();
    const old = this.#clock;
    if (!old || received - old.received > keepClock || seconds > clockAt(old, received)) this.#clock = { seconds, received };
  }

  /**
   * @param {Message} m
   * @param {Ticket} ticket
   */
  send(m, ticket) {
    if (this.#waited) this.#waited.push([m, ticket]);
    else this.#send(this.#clock && m.op === "command" ? { ...m, issued: clockAt(this.#clock, ticket.issued) } : m);
  }
}

/**
 * @param {{seconds: number, received: number}} reading
 * @param {number} time local
 * @returns {number} a lower bound on what the connection's clock showed then
 */
function clockAt({ seconds, received }, time) { return seconds + (time - received) - Math.abs(time - received) * drift; }
