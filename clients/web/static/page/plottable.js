/** Arranges the lines of a live plot as the rows of its CSV. */

/** @import { Line } from "./plot.js" */
/** @import { Sample } from "./trace.js" */

/**
 * Returns a row of time, robot, devices and values for each moment at which a robot has a reading.
 * A value without a reading at that moment is its latest, as in the legend. It is NaN before the first and in a gap.
 * @param {Line[]} lines
 * @param {number} valueCount
 * @returns {(string | number)[][]}
 */
export function plotTable(lines, valueCount) {
  /** @type {Map<string, {at: number, cells: (string | number)[]}>} */
  const rows = new Map();
  for (const line of lines) {
    const columns = Array.from({ length: valueCount }, (_, valueIndex) => lineBeside(line, valueIndex, lines));
    const columnsKey = columns.map((column) => column && lines.indexOf(column)).join();
    const readers = columns.map(latestSampleReader);
    for (const { at, time } of line.trace.samples) {
      const samples = readers.map((read) => read(at));
      const devices = new Set(samples.flatMap((sample) => sample?.device ?? []));
      const values = samples.map((sample) => sample?.value ?? NaN);
      rows.set(`${columnsKey} ${at}`, { at, cells: [time, line.robot, [...devices].join(" "), ...values] });
    }
  }
  return [...rows.values()].sort((a, b) => a.at - b.at).map((row) => row.cells);
}

/**
 * Returns the line of a value that shares a line's rows. As in a condition, its device has the same index, or else the lowest.
 * @param {Line} line @param {number} valueIndex @param {Line[]} lines
 * @returns {Line | undefined}
 */
function lineBeside(line, valueIndex, lines) {
  if (valueIndex === line.valueIndex) return line;
  const candidates = lines.filter((other) => other.robot === line.robot && other.valueIndex === valueIndex);
  candidates.sort((a, b) => deviceIndex(a) - deviceIndex(b));
  return candidates.find((other) => deviceIndex(other) === deviceIndex(line)) ?? candidates[0];
}

/** @param {Line} line */
function deviceIndex(line) { return Math.min(...line.devices.values()); }

/**
 * Returns a function that finds a line's latest sample at a time. The times must not decrease.
 * @param {Line | undefined} line
 * @returns {(at: number) => Sample | undefined}
 */
function latestSampleReader(line) {
  if (!line) return () => undefined;
  const { samples } = line.trace;
  const maxAge = line.trace.maxInterval();
  let next = 0;
  return (at) => {
    while (next < samples.length && samples[next].at <= at) next++;
    const latest = samples[next - 1];
    return latest && at - latest.at <= maxAge ? latest : undefined;
  };
}
