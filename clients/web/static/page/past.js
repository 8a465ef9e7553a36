import { Emitter } from "../emitter.js";
import { timeAxis } from "./timeaxis.js";

const most = 2000; // notifications kept whole
const mostMarks = 20_000;
const together = 250; // ms; notifications of one condition and robot that are closer are one mark
const longest = 2000; // ms; a longer bar is several marks, each with a reading to show

/**
 * What has fired while this page was open: the newest notifications whole, and
 * of all a mark of when, by condition and robot. Event: change.
 */
export class Past extends Emitter {
  #entries = []; // {at, robot, time, notification, matches, pose}, oldest first
  #dropped = 0; // entries before the first
  #marks = []; // {from, to (ms), watch, robot, count, entry: number}, oldest first
  #newest = new Map(); // "watch robot" → mark
  #holding = new Set(); // "watch robot" of sampled conditions that have held since their last mark

  constructor({ watches, robots }) {
    super();
    watches.on("notified", ({ notification, matches, recorded }) => {
      const pose = recorded ? recorded.pose : robots.get(notification.robot)?.poseAt(notification.time) ?? null;
      this.#take({ at: timeAxis.at(notification), robot: notification.robot, time: notification.time, notification, matches, pose }, reach(robots.get(notification.robot), notification));
    });
    watches.on("holds", ({ watch, robot }) => this.#holding.delete(`${watch.id} ${robot}`));
    watches.on("rewind", (earlier) => this.#rewind(watches, earlier));
    watches.on("list", () => this.#forget(watches));
  }

  get marks() { return this.#marks; }

  /** The notification of a mark, or null if it is not kept any more. */
  entry(mark) { return this.#entries[mark.entry - this.#dropped] ?? null; }

  /** The newest notifications of a robot, newest first. */
  of(robot, n) {
    const found = [];
    for (let i = this.#entries.length - 1; i >= 0 && found.length < n; i--) if (this.#entries[i].robot === robot && this.#entries[i].matches.some((m) => !m.watch.removed)) found.push(this.#entries[i]);
    return found;
  }

  /** The newest notification that passes a test, or null. */
  find(test) { return this.#entries.findLast(test) ?? null; }

  /** The notification of a robot that came next to a time (ms), or null. */
  near(robot, at) {
    let best = null;
    for (const e of this.#entries) if (e.robot === robot && (!best || Math.abs(e.at - at) < Math.abs(best.at - at))) best = e;
    return best;
  }

  #take(entry, within) {
    const number = this.#dropped + this.#entries.length;
    this.#entries.push(entry);
    if (this.#entries.length > most * 1.25) {
      this.#dropped += this.#entries.length - most;
      this.#entries.splice(0, this.#entries.length - most);
    }
    for (const { watch, state } of entry.matches) {
      if (state === false) continue;
      const key = `${watch.id} ${entry.robot}`;
      const last = this.#newest.get(key);
      const held = this.#holding.has(key);
      if (watch.flood?.holding.has(entry.robot)) this.#holding.add(key);
      if (last && entry.at >= last.from - within && (held || entry.at - last.to < within)) {
        last.to = Math.max(last.to, entry.at);
        if (last.to - last.from < longest) {
          last.count++;
          this.#newest.set(key, last);
          continue;
        }
      }
      const mark = { from: entry.at, to: entry.at, watch, robot: entry.robot, count: 1, entry: number };
      this.#newest.set(key, mark);
      this.#marks.push(mark);
    }
    if (this.#marks.length > mostMarks * 1.25) this.#marks.splice(0, this.#marks.length - mostMarks);
    this.emit("change");
  }

  /** Starts again with the marks of a recording's notifications that are not delivered. @param {object} watches @param {object} earlier see Watches.rewind */
  #rewind(watches, earlier) {
    const marksOf = (watch) => (earlier[watch.id]?.marks ?? []).map((m) => ({ ...m, from: m.from * 1000, to: m.to * 1000, watch, entry: -1 }));
    this.#marks = watches.all.flatMap(marksOf).sort((a, b) => a.from - b.from).slice(-mostMarks);
    this.#entries = [];
    this.#newest.clear();
    this.emit("change");
  }

  /** A subscription that has ended takes its marks with it. */
  #forget(watches) {
    const gone = this.#marks.some((m) => watches.get(m.watch.id) !== m.watch);
    if (!gone) return;
    this.#marks = this.#marks.filter((m) => watches.get(m.watch.id) === m.watch);
    for (const [key, mark] of this.#newest) if (watches.get(mark.watch.id) !== mark.watch) this.#newest.delete(key);
    this.emit("change");
  }
}

/**
 * Returns how far back, in ms, the previous match may lie for a notification to continue its bar.
 * @param {import("./robots.js").Robot | null} robot
 * @param {{interface: string, index: number}} n
 * @returns {number}
 */
function reach(robot, n) {
  const period = 1000 * (robot?.devices.find((d) => d.interface === n.interface && d.index === n.index)?.period ?? 0);
  return Math.max(together, 1.5 * period);
}
