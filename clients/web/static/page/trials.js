/** @typedef {{trial: number, robots: string[], from: number, offset: number}} Stretch one trial of a world; a time of the timeline plus offset is a timestamp */

/** Lets a position in whole milliseconds include the readings that `query` prints with that time, in s. */
export const rounding = 0.0005;

/**
 * Converts between a recording's timeline, on which its trials follow each other, and the timestamps that `query` prints.
 * Times are in s. Without a robot's name, timestamps are those of the world that starts first.
 */
export class Trials {
  /** @type {Map<string, Stretch[]>} */
  #byRobot = new Map();
  /** The trials of the first world. @type {Stretch[]} */
  main;

  /** @param {Stretch[]} stretches by time */
  constructor(stretches) {
    for (const stretch of stretches) {
      for (const robot of stretch.robots) this.#byRobot.set(robot, [...(this.#byRobot.get(robot) ?? []), stretch]);
    }
    this.main = this.#byRobot.get(stretches[0]?.robots[0]) ?? [{ trial: 1, robots: [], from: 0, offset: 0 }];
    /** The stretches that start with a reset or restart. */
    this.boundaries = stretches.filter((stretch) => stretch.trial > stretches[0].trial && stretch.from > stretches[0].from);
  }

  /** Returns the stretch that a time of the timeline is in. @param {number} time @param {string} [robot] */
  at(time, robot = "") {
    const stretches = this.#byRobot.get(robot) ?? this.main;
    return stretches.findLast((stretch) => stretch.from <= time + rounding) ?? stretches[0];
  }

  /** @param {number} time on the timeline @param {string} [robot] */
  timestamp(time, robot) {
    const { offset } = this.at(time, robot);
    return offset ? Number((time + offset).toFixed(6)) : time;
  }

  /** Moves a time to the nearest timestamp that a label or a URL can hold. @param {number} time on the timeline */
  round(time) { return Number(this.timestamp(time).toFixed(3)) - this.at(time).offset; }

  /** Returns a timestamp's time on the timeline, or null without such a trial. @param {number} timestamp @param {number | null} trial null: the first */
  place(timestamp, trial) {
    const stretch = trial === null ? this.main[0] : this.main.find((one) => one.trial === trial);
    return stretch ? timestamp - stretch.offset : null;
  }
}
