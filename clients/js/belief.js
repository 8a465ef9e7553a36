/**
 * The robots and states of a session's belief, at two stages. Hello reports what was
 * received, so that nothing arrives twice. The saved state has what was handled, because
 * the queue ends with the program.
 *
 * @typedef {"received" | "handled"} Stage
 * @typedef {Record<Stage, Map<string, any>>} Table values by robot
 * @typedef {[Table, string, any][]} Revision what one message changes. It refers to the tables
 *   themselves, so a queued message cannot affect a later session or subscription.
 * @typedef {import("./callboard.js").Belief} Fields
 */

const corrections = "~corrections.1";
const maxRobots = 100_000;
const maxStates = 250_000;
const maxBytes = 32 << 20; // half of a hello

/** @returns {Table} */
const table = () => ({ received: new Map(), handled: new Map() });

export class Belief {
  #sources = table();
  /** @type {Map<string, Table>} by subscription */
  #states = new Map();

  /** @param {Fields} [saved] */
  constructor(saved = {}) {
    /** @type {Revision} */
    const revision = Object.entries(saved.robots ?? {}).map(([robot, source]) => [this.#sources, robot, source]);
    for (const s of saved.states ?? []) revision.push([this.#statesOf(s.id), s.robot, believed(s, s)]);
    apply(revision, "received");
    apply(revision, "handled");
  }

  /**
   * @param {string} id
   * @returns {Table}
   */
  #statesOf(id) {
    let states = this.#states.get(id);
    if (!states) this.#states.set(id, (states = table()));
    return states;
  }

  /**
   * Records a notify or robot message as received.
   * @param {Record<string, any>} m
   * @param {Map<string, unknown>} subscriptions those that have not ended
   * @returns {Revision | undefined} to apply when the message is handled
   */
  receive(m, subscriptions) {
    const { robot, source } = m;
    /** @type {Revision | undefined} */
    let revision;
    if (!robot) return revision;
    if (source && source !== corrections && this.#sources.received.get(robot) !== source) revision = [[this.#sources, robot, source]];
    for (const match of (m.op === "notify" && m.subscriptions) || []) {
      if (typeof match.state === "boolean" && subscriptions.has(match.id)) (revision ??= []).push([this.#statesOf(match.id), robot, believed(match, m)]);
    }
    apply(revision, "received");
    return revision;
  }

  /**
   * Drops the states of ended subscriptions, and the robots if no subscription is left.
   * @param {Iterable<string>} ids
   * @param {boolean} last
   */
  forget(ids, last) {
    for (const id of ids) this.#states.delete(id);
    if (last) this.#sources = table();
  }

  /**
   * @param {Stage} stage
   * @param {NonNullable<Fields["cursors"]>} cursors
   * @param {{id: string}[]} subscriptions those to resume
   * @returns {Fields}
   */
  fields(stage, cursors, subscriptions) {
    const robots = this.#sources[stage];
    const states = subscriptions.flatMap(({ id }) => [...(this.#states.get(id)?.[stage].values() ?? [])]);
    return {
      ...(Object.keys(cursors).length > 0 && { cursors }),
      ...(robots.size > 0 && { robots: Object.fromEntries(robots) }),
      ...(states.length > 0 && { states }),
    };
  }
}

/**
 * @param {Revision | undefined} revision
 * @param {Stage} stage
 */
export function apply(revision, stage) {
  if (revision) for (const [values, robot, value] of revision) values[stage].set(robot, value);
}

/**
 * Takes back the states of a dropped message, unless later ones have replaced them.
 * @param {Revision} revision
 */
export function retract(revision) {
  for (const [{ received, handled }, robot, value] of revision) {
    const isState = typeof value === "object";
    if (!isState || received.get(robot) !== value) continue;
    if (handled.has(robot)) received.set(robot, handled.get(robot));
    else received.delete(robot);
  }
}

/**
 * @param {Fields} fields
 * @returns {boolean} whether a hello has room for them
 */
export function withinLimits(fields) {
  return Object.keys(fields.robots ?? {}).length <= maxRobots && (fields.states?.length ?? 0) <= maxStates &&
    new TextEncoder().encode(JSON.stringify(fields)).length <= maxBytes;
}

/**
 * @param {{id: string, state: boolean}} match
 * @param {{robot?: string, interface?: string, index?: number, time?: number}} reading
 * @returns {object} an entry of a belief's states
 */
function believed({ id, state }, { robot, interface: name, index, time }) {
  const reading = state && { ...(name && { interface: name }), ...(index && { index }), ...(time && Number.isFinite(time) && { time }) };
  return Object.freeze({ id, robot, state, ...reading });
}
