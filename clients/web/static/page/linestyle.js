/** Decides how a plot's lines are drawn, live and in a recording. */
import { colours } from "./theme.js";

/** @import { Trace } from "./trace.js" */

/** The dash pattern of each value that shares a plot, in px. plot.css repeats them for the legend. */
export const dashes = [[], [7, 3], [2, 2], [8, 2, 2, 2]];

const sensorType = /^sensor_msgs\/|^nav_msgs\/(?:msg\/)?Odometry$/;

// A field of another reading, or a function whose value changes between messages.
const otherInput = /(?<![.\w])[a-z_]\w*\s*\.|\b(?:age|\w+_over|delta|moved|elapsed)\s*\(/;

/** @param {string} expression @returns {string[]} the names of the topics that it reads */
function topicsOf(expression) {
  return [...expression.matchAll(/\btopic\s*\(\s*["']([^"']+)["']/g)].map((call) => call[1]);
}

/**
 * Reports whether an expression reads only topics that are no sensors, so that its value lasts until the next message.
 * @param {string} expression @param {import("./topics.js").Topic[]} topics
 */
export function readsEvents(expression, topics) {
  const names = topicsOf(expression);
  if (!names.length || otherInput.test(expression.replace(/"[^"]*"|'[^']*'/g, ""))) return false;
  return names.every((name) => {
    const topic = topics.find((t) => t.name === name) ?? topics.find((t) => name.endsWith(`/${t.name}`));
    return !sensorType.test(topic?.type ?? "");
  });
}

/** Reports whether a line has only whole numbers, as booleans, modes and counts do. Nothing lies between them. @param {Trace} trace */
export function isDiscrete(trace) {
  return trace.samples.every(({ value }) => Number.isInteger(value) || Number.isNaN(value));
}

/**
 * Returns a line's colour, which is its robot's. The values of a single robot get different colours.
 * @param {{colour: number, valueIndex: number}} line @param {{robot: string}[]} lines all of its plot
 */
export function colourOf(line, lines) {
  const oneRobot = lines.every((other) => other.robot === lines[0].robot);
  return (line.colour + (oneRobot ? line.valueIndex : 0)) % colours;
}

/** @param {string[]} units of the values that share a plot @returns {string} empty if they differ */
export function commonUnit(units) { return new Set(units).size === 1 ? units[0] : ""; }

/** Formats a number on the y axis. @param {number} v */
export const axisLabel = (v) => (Math.abs(v) >= 1e9 ? v.toExponential(3) : String(Number(v.toPrecision(9)))).replace("-", "−");
