// Decides which commands bypass the queue, and which queued ones they cancel.
import { CallboardError } from "./errors.js";
import { hasPattern } from "./hold.js";

/** @typedef {{robot?: string, name?: string, index?: number, args?: readonly unknown[], interface?: string}} Message */

const motions = ["velocity", "extend", "goto", "goal"];

/**
 * @param {Message} m
 * @returns {boolean} whether it is a stop, a hold or a velocity of 0
 */
export function isHalt(m) {
  if (m.name !== "velocity") return m.name === "stop" || m.name === "hold";
  const speeds = m.args?.slice(0, 3) ?? [];
  return speeds.length > 0 && speeds.every((speed) => speed === 0) && (!m.interface || m.interface === "position2d");
}

/**
 * @param {Message} m
 * @returns {boolean} whether it cancels the queued motions of its robots. A reset does, but keeps its place in the queue.
 */
export function endsMotions(m) { return isHalt(m) || m.name === "reset"; }

/**
 * @param {Message} halt
 * @param {Message} queued
 * @returns {boolean} whether the queued message would undo the halt that overtakes it
 */
export function cancels(halt, queued) {
  const { name = "" } = queued;
  const isOtherDevice = halt.index !== undefined && queued.index !== undefined && halt.index !== queued.index;
  const undoes = halt.name === "hold" ? [...motions, "release", "take"].includes(name) : motions.includes(name) && !isOtherDevice;
  return undoes && !isHalt(queued) && shareRobot(halt, queued);
}

/**
 * @param {Message} halt
 * @returns {CallboardError} that of a command that it has cancelled
 */
export function cancelledBy({ name, robot }) {
  return new CallboardError({ code: "cancelled", message: `the command was not sent, because a later "${name}" for "${robot}" cancelled it` });
}

/**
 * @param {Message} first
 * @param {Message} second
 * @returns {boolean} whether they may name the same robot. Any two patterns may.
 */
export function shareRobot(first, second) {
  const a = { robot: first.robot ?? "", name: first.name ?? "" };
  const b = { robot: second.robot ?? "", name: second.name ?? "" };
  if (hasPattern(b)) return hasPattern(a) || matches(b.robot, a.robot);
  return hasPattern(a) ? matches(a.robot, b.robot) : a.robot === b.robot;
}

/**
 * Matches as the broker does.
 * @param {string} pattern
 * @param {string} robot
 * @returns {boolean}
 */
function matches(pattern, robot) {
  const source = pattern.replace(/\[(\^?)((?:\\.|[^\]\\])+)\]|\\(.)|(.)/gsu, (_, negation, members, escaped, plain) => {
    if (members) return `[${negation}${String(members).replace(/\\(.)|([^-])/gsu, (__, quoted, member) => literal(quoted ?? member))}]`;
    if (plain === "*") return "[^/]*";
    return plain === "?" ? "[^/]" : literal(escaped ?? plain);
  });
  try {
    return new RegExp(`^${source}$`, "u").test(robot);
  } catch {
    return false; // the broker refuses the pattern
  }
}

/**
 * @param {string} character
 * @returns {string} a regular expression for it
 */
function literal(character) { return `\\u{${character.codePointAt(0)?.toString(16)}}`; }
