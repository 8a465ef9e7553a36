// Decides which commands bypass the queue, and which queued ones they cancel.
import { hasPattern } from "./hold.js";

/** @typedef {import("./commands.js").Message} Message */

const motions = ["velocity", "extend", "goto", "goal"];

/**
 * @param {{name?: string, args?: readonly unknown[], interface?: string}} m
 * @returns {boolean} whether it is a stop, a hold or a velocity of 0
 */
export function isHalt(m) {
  if (m.name !== "velocity") return m.name === "stop" || m.name === "hold";
  const speeds = m.args?.slice(0, 3) ?? [];
  return speeds.length > 0 && speeds.every((speed) => speed === 0) && (!m.interface || m.interface === "position2d");
}

/**
 * @param {Message} halt
 * @param {Message} queued
 * @returns {boolean} whether the queued message would undo the halt that overtakes it
 */
export function cancels(halt, queued) {
  const { robot = "", name = "" } = queued;
  const isOtherDevice = halt.index !== undefined && queued.index !== undefined && halt.index !== queued.index;
  const undoes = halt.name === "hold" ? [...motions, "release", "take"].includes(name) : motions.includes(name) && !isOtherDevice;
  if (!undoes || isHalt(queued)) return false;
  const halted = { robot: halt.robot ?? "", name: halt.name ?? "" };
  if (hasPattern({ robot, name })) return hasPattern(halted) || matches(robot, halted.robot); // two patterns may share a robot
  return hasPattern(halted) ? matches(halted.robot, robot) : halted.robot === robot;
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
