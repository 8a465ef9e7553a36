import { Trace } from "./trace.js";

/** @import { Sample } from "./trace.js" */

const edge = 0.01; // ms that a step takes, because a plot's times must differ
const denseSamples = 200; // a topic of events leaves fewer extremes

/** A line whose every value lasts until the next, as a command does. */
export class Steps extends Trace {
  maxInterval() { return Infinity; }

  /** @param {number} at */
  valueAt(at) {
    const sample = this.samples.findLast((s) => s.at <= at + edge);
    return sample && at - sample.at <= this.maxInterval() ? sample.value : NaN;
  }

  /** @param {number} from @param {number} to @returns {[number[], (number | null)[]]} */
  columns(from, to) {
    const limit = this.maxInterval();
    const times = [from];
    const values = [this.valueAt(from)];
    let latest = this.samples.findLast((s) => s.at <= from + edge)?.at ?? from;
    /** Continues the line up to a time, or breaks it if its value has expired by then. @param {number} end */
    const continueTo = (end) => {
      const hasExpired = end - latest > limit;
      times.push(end);
      values.push(hasExpired ? NaN : values[values.length - 1]);
    };
    for (const { at, value } of this.samples.filter((s) => s.at > from + edge && s.at < to)) {
      continueTo(at - edge);
      times.push(at);
      values.push(value);
      latest = at;
    }
    continueTo(to);
    return [times, values.map((value) => (Number.isFinite(value) ? value : null))];
  }
}

/** The steps of a ROS topic. Once it has had a steady rate, a silence is a gap, as it is for conditions. */
export class TopicSteps extends Steps {
  /** The longest silence that is not a gap, in ms. */
  silence = Infinity;
  /** The samples are only the extremes of many, so their intervals do not show the rate. */
  isReduced = false;

  maxInterval() {
    const isDense = this.isReduced && this.samples.length >= denseSamples;
    if (isDense || isSteady(this.samples)) this.silence = Trace.prototype.maxInterval.call(this);
    return this.silence;
  }
}

/** @param {Sample[]} samples */
function isSteady(samples) {
  const recent = samples.slice(-200);
  const intervals = recent.slice(1).map((s, i) => s.at - recent[i].at).sort((a, b) => a - b);
  const quartile = Math.floor((intervals.length - 1) / 4);
  return intervals.length >= 5 && intervals[intervals.length - 1 - quartile] <= 1.5 * intervals[quartile];
}
