import { Trace } from "./trace.js";

const edge = 0.01; // ms that a step takes, because a plot's times must differ

/** A line whose every value lasts until the next, as a command does. */
export class Steps extends Trace {
  /** @param {number} at */
  valueAt(at) { return this.samples.findLast((s) => s.at <= at + edge)?.value ?? NaN; }

  /** @param {number} from @param {number} to @returns {[number[], (number | null)[]]} */
  columns(from, to) {
    const changes = this.samples.filter((s) => s.at > from + edge && s.at < to);
    const times = [from];
    const values = [this.valueAt(from)];
    for (const { at, value } of changes) {
      times.push(at - edge, at);
      values.push(values[values.length - 1], value);
    }
    times.push(to);
    values.push(values[values.length - 1]);
    return [times, values.map((value) => (Number.isFinite(value) ? value : null))];
  }
}
