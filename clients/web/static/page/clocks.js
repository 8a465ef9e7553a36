const tolerance = 5000; // ms by which two clocks may differ and still count as one
const disorder = 1000; // ms by which a timestamp may go back without being a restart
const settling = 2000; // ms of real time that one connection may run behind another
const maxSegments = 256; // per clock
const maxStreams = 1024; // per clock
const maxClocks = 20_000;

/** @typedef {{offset: number, from: number, to: number, created: number}} Segment timestamps between two jumps; timestamp + offset is axis time */
/** @typedef {{segments: Segment[], streams: Map<string, {time: number, segment: Segment}>, live: boolean}} Clock */

/** @type {(ms: number) => boolean} */
export const isUnixTime = (ms) => ms > 1e12;

/**
 * Places the timestamps of all robots on one axis that never runs backward. Clocks that agree share an offset. A clock
 * that differs, restarts or falls behind is shifted to the end of the axis. All times are in ms.
 */
export class Clocks {
  /** The newest axis time. */
  now = 0;
  /** @type {Map<string, Clock>} */
  #clocks = new Map();
  /** @type {Clock | null} the clock that labels the axis */
  #reference = null;
  /** @type {{from: number, offset: number}[]} */
  #labels = [];
  #lastOffset = 0;
  #sample = { real: -Infinity, now: 0 };
  #settled = 0; // an earlier value of now, which all connections should have reached

  /** @type {(at: number) => number} what the reference clock read at an axis time */
  reading = (at) => at - ((this.#labels.findLast((l) => l.from <= at) ?? this.#labels[0])?.offset ?? 0);

  /**
   * @param {{robot: string, stream: string, time: number, live: boolean}} reading a stream delivers in order; a live one keeps no backlog
   * @param {number} real the time of arrival
   * @returns {number} axis time
   */
  place({ robot, stream, time, live }, real) {
    if (!this.#reference) this.now = this.#sample.now = time;
    if (real - this.#sample.real >= settling) [this.#settled, this.#sample] = [this.#sample.now, { real, now: this.now }];
    const clock = this.#clock(`${isUnixTime(time)} ${robot}`); // a publisher may add Unix times to a simulated robot
    clock.live ||= live;
    const segment = this.#segment(clock, stream, time, live, real);
    if (clock.streams.size >= maxStreams) clock.streams.clear();
    clock.streams.set(stream, { time, segment });
    segment.to = Math.max(segment.to, time);
    const at = time + segment.offset;
    if (segment === clock.segments.at(-1)) this.#label(clock, segment, at);
    this.now = Math.max(this.now, at);
    return at;
  }

  /** @param {string} key */
  #clock(key) {
    let clock = this.#clocks.get(key);
    if (!clock) {
      if (this.#clocks.size >= maxClocks) this.#clocks.clear();
      this.#clocks.set(key, (clock = { segments: [], streams: new Map(), live: false }));
    }
    return clock;
  }

  /** @param {Clock} clock @param {string} stream @param {number} time @param {boolean} live @param {number} real */
  #segment(clock, stream, time, live, real) {
    const current = clock.segments.at(-1);
    const last = clock.streams.get(stream);
    if (!current) return this.#begin(clock, time, real);
    if (last && time < last.time - disorder) return last.segment === current ? this.#begin(clock, time, real) : current;
    if (last && last.segment !== current) { // the stream may still be delivering what came before the jump
      const restarted = current.from < last.segment.to;
      if (restarted ? time > current.to + disorder && real - current.created < settling : time < current.from) return last.segment;
    }
    const foreign = !clock.live && current.offset !== this.#labels.at(-1)?.offset;
    const behind = (live || foreign) && time > current.to && time + current.offset < this.#settled - tolerance;
    return behind ? this.#begin(clock, time, real) : current;
  }

  /** Starts a segment at the end of the axis. @param {Clock} clock @param {number} time @param {number} real */
  #begin(clock, time, real) {
    const before = clock.segments.at(-1);
    const earliest = Math.max(this.#settled - tolerance, before ? before.to + before.offset : -Infinity);
    const latest = this.now + (this.now - this.#settled) + tolerance;
    const shared = [this.#labels.at(-1)?.offset ?? 0, this.#lastOffset].find((o) => time + o >= earliest && time + o <= latest);
    // Whole seconds keep the tick labels round. The extra second separates a restart from what came before.
    this.#lastOffset = shared ?? 1000 * (Math.round((this.now - time) / 1000) + (before ? 1 : 0));
    const segment = { offset: this.#lastOffset, from: time, to: time, created: real };
    if (clock.segments.push(segment) > maxSegments) clock.segments.shift();
    return segment;
  }

  /** The first clock labels the axis, until it stops while another runs. @param {Clock} clock @param {Segment} segment @param {number} at */
  #label(clock, { offset }, at) {
    const reference = this.#reference?.segments.at(-1);
    if (!reference || (at > this.now && reference.to + reference.offset < this.#settled - tolerance)) this.#reference = clock;
    if (offset === this.#labels.at(-1)?.offset) return;
    if (clock === this.#reference && this.#labels.push({ from: at, offset }) > maxSegments) this.#labels.shift();
  }
}
