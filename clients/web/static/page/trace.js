/** @typedef {{at: number, time: number, device: string, value: number, trial?: number}} Sample at is axis time in ms, time the reading's in s */

const maxSamples = 10_000;

/** The samples of one plotted line, ordered by time. */
export class Trace {
  /** @type {Sample[]} */
  samples = [];
  /** @type {Map<string, number>} the time of each device's latest sample */
  #latest = new Map();

  /** @param {Sample} sample an earlier time from the same device is a seek, which drops all later samples */
  add(sample) {
    const { at, device } = sample;
    if (at < (this.#latest.get(device) ?? -Infinity)) {
      this.samples = this.samples.filter((s) => s.at < at);
      this.#latest.clear();
    }
    this.#latest.set(device, at);
    const i = this.#index(at);
    if (this.samples[i]?.at === at) this.samples[i] = sample;
    else this.samples.splice(i + 1, 0, sample);
    if (this.samples.length > maxSamples) this.samples.shift();
  }

  /** @param {number} at @returns {number} the latest value at that time; NaN in a gap */
  valueAt(at) {
    const sample = this.samples[this.#index(at + 0.001)]; // a replay's position is rounded
    return sample && at - sample.at <= this.maxInterval() ? sample.value : NaN;
  }

  /** @param {number} from @param {number} to @returns {[number[], (number | null)[]]} times and values; null breaks the line */
  columns(from, to) {
    const limit = this.maxInterval();
    const times = [];
    const values = [];
    let previous = Infinity;
    let previousTrial;
    for (const { at, value, trial } of this.samples.slice(Math.max(0, this.#index(from)), this.#index(to) + 2)) {
      const beginsTrial = times.length > 0 && trial !== previousTrial;
      previousTrial = trial;
      if (at - previous > limit || beginsTrial) {
        times.push((at + previous) / 2);
        values.push(null);
      }
      times.push(at);
      values.push(Number.isFinite(value) ? value : null);
      previous = at;
    }
    return [times, values];
  }

  /** @param {number} at */
  #index(at) { return this.samples.findLastIndex((s) => s.at <= at); }

  /** The longest silence that is not a gap: five usual intervals, and at least a second. */
  maxInterval() {
    const recent = this.samples.slice(-200);
    const intervals = recent.slice(1).map((s, i) => s.at - recent[i].at).sort((a, b) => a - b);
    return Math.max(1000, 5 * (intervals[Math.floor((intervals.length - 1) * 0.75)] ?? Infinity));
  }
}
