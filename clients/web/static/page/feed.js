import { isOverloaded } from "./lag.js";
import { timeAxis } from "./timeaxis.js";

/**
 * The page's own subscriptions, which the map lives on: positions of the robots
 * in view and, seldom, of the others; laser and sonar readings as far as they are
 * shown. A browser that falls behind asks for fewer readings, except from a
 * few robots. Their client is not the user's: its sequence waits for no other
 * notifications.
 */
const crowd = 40; // robots in view; above that only the selected one's scans are shown
const lookPeriod = 1000; // ms between looks at who is in view
const slowInterval = 1; // s between a robot's readings in an overloaded browser
const few = 8; // robots whose readings are never slowed

// How often, in s, a robot's reading is asked for, by how many are asked for.
const often = [[12, 0.1], [Infinity, 0.2]];
const kinds = {
  position: { condition: "position.time >= 0", intervals: [[100, 0.1], [300, 0.25], [Infinity, 1]] },
  others: { condition: "position.time >= 0", intervals: [[Infinity, 5]] },
  // A paused swarm takes no turns, so each of its robots is also requested once.
  first: { condition: "position.time >= 0", trigger: "rising", intervals: [[Infinity, 5]] },
  laser: { condition: "laser.count >= 0", intervals: often },
  sonar: { condition: "sonar.count >= 0", intervals: often },
};

// Robots of one simulation are all due at once, and a few hundred messages hold up several frames. So a swarm is asked
// for in parts, by the ends of names, which take turns: a part's condition holds for half of each round, and the first
// reading of that half comes. Turns go by the readings' own time, so neither a pause nor a new connection upsets them.
const swarm = 300; // robots
const round = 2.93; // s; no multiple of a usual period, so that no slow device always misses its turn
const parts = ["[^1-9]", ..."123456789"].flatMap((last) => [[`*[0-4]${last}`], [`*[^0-4]${last}`, last]]);
parts.forEach((_, i) => {
  const rounds = `position.time / ${round} + ${i / parts.length}`;
  kinds[`position${i}`] = { condition: `${rounds} >= round(${rounds})`, intervals: [[Infinity, 0.75 * round]] };
});

export class Feed {
  #client;
  #robots;
  #layers;
  #inView;
  #near = new Set(); // names that are subscribed to as in view
  #live = new Map(); // kind, or kind.index of a group → {name, text: wanted, applied: text, done: promise of the subscription}
  #changed;
  #basesOnly = false;
  #groupCounts = { laser: 0, sonar: 0 }; // of the subscriptions to groups of scanners
  #slowed = false;
  #isFrozen = false;

  /** @param {{inView: () => string[], changed: function}} parts inView names the robots that the map shows; changed is called for what came */
  constructor({ client, robots, layers, inView, changed, lag }) {
    this.#client = client;
    this.#robots = robots;
    this.#layers = layers;
    this.#inView = inView;
    this.#changed = changed;
    robots.on("list", () => this.adjust());
    robots.on("select", () => this.adjust());
    layers.on("change", () => this.adjust());
    lag?.on("overload", () => { if (!this.#slowed) this.adjust(); });
    setInterval(() => { if (!document.hidden && this.#robots.size > crowd) this.adjust(); }, lookPeriod);
    this.adjust();
  }

  /** Whether too many robots are in view to show all their scans. */
  get crowded() { return Math.min(this.#near.size || Infinity, this.#robots.size) > crowd; }

  /**
   * Shows the readings of a paused recording instead of the broker's.
   * @param {object[] | null} notifications each with the robot's `pose` at that reading; null ends that
   */
  freeze(notifications) {
    this.#isFrozen = notifications !== null;
    if (!notifications) return;
    const longAgo = -Infinity; // so that only its timestamp makes a scan current
    this.#robots.forEach((robot) => robot.forgetReadings());
    for (const { robot: name, interface: interf, index, reading, time, trial, pose } of notifications) {
      const robot = this.#robots.know(name);
      const device = `${interf}:${index}`;
      const isPosition = interf === "position2d" || interf === "position3d";
      const showsScans = !this.crowded || name === this.#robots.selected;
      if (isPosition && robot.standsOn(device)) {
        robot.moved(reading, time, performance.now(), trial);
        this.#robots.emit("pose", robot);
      } else if (showsScans && Array.isArray(reading?.ranges)) {
        const scans = reading.angle_min === undefined ? robot.sonars : robot.scans;
        scans.set(device, { reading, time, at: longAgo, anchor: pose });
      }
    }
    this.#changed();
  }

  /** Brings the subscriptions to what is shown. */
  adjust() {
    this.#look();
    this.#slowed = isOverloaded();
    this.#basesOnly = basesOnly(this.#robots.all);
    const near = this.#near.size ? [...this.#near].map(exactly) : []; // all: no list
    const parted = !near.length && this.#robots.size > swarm;
    this.#want("position", parted ? null : near);
    parts.forEach((patterns, i) => this.#want(`position${i}`, parted ? patterns : null));
    this.#want("first", parted ? [] : null);
    this.#want("others", near.length ? [] : null);
    const isListed = this.#robots.all.some((robot) => robot.devices.length > 0); // before that, a crowd's scans could fill the socket
    for (const kind of ["laser", "sonar"]) {
      const shown = this.#layers.shows(kind === "laser" ? "scans" : "sonar");
      const selected = this.#robots.selected;
      if (!shown || !isListed || (this.crowded && !selected)) this.#wantScans(kind, null);
      else this.#wantScans(kind, this.crowded ? [exactly(selected)] : near);
    }
  }

  /**
   * `min_interval` counts per robot, so one scanner's readings could suppress all of another's. They therefore get different subscriptions.
   * @param {"laser" | "sonar"} kind
   * @param {?string[]} robots patterns; null for none
   */
  #wantScans(kind, robots) {
    const groups = groupScanners(competingScanners(robots ? this.#scanned() : [], kind));
    for (let index = groups.length; index < this.#groupCounts[kind]; index++) this.#want(kind, null, { index });
    for (const group of groups) this.#want(kind, robots, group);
    this.#groupCounts[kind] = groups.length;
    this.#want(kind, robots);
  }

  /** @returns {import("./robots.js").Robot[]} those whose scans the map shows */
  #scanned() {
    if (!this.crowded && !this.#near.size) return this.#robots.all;
    const names = this.crowded ? [this.#robots.selected] : [...this.#near];
    return names.map((name) => this.#robots.get(name)).filter(Boolean);
  }

  /** Looks who is in view. The set stays while it serves, since each change is a message. */
  #look() {
    const seen = this.#inView();
    if (this.#robots.size <= crowd || !seen.length || seen.length > this.#robots.size / 2) return this.#near.clear();
    const whole = seen.every((name) => this.#near.has(name));
    if (!whole || this.#near.size > 2 * seen.length + 10) this.#near = new Set(seen);
  }

  /**
   * @param {string} kind
   * @param {?string[]} robots patterns, whose number sets the interval; null for none
   * @param {{index: number, devices?: string[], robots?: string[]}} [group] makes it a separate subscription to some of their scanners
   */
  #want(kind, robots, group) {
    const name = group ? `${kind}.${group.index}` : kind;
    const count = robots?.length || this.#robots.size;
    const condition = kinds[kind].condition.replaceAll("position.", this.#basesOnly ? "pose." : "position.");
    const usual = kinds[kind].intervals.find(([most]) => count <= most)[1];
    const interval = this.#slowed && count > few ? Math.max(usual, slowInterval) : usual;
    const wanted = robots && { condition, min_interval: interval, robots: group?.robots.map(exactly) ?? robots, devices: group?.devices };
    const text = JSON.stringify(wanted);
    const live = this.#live.get(name) ?? { name, text: "null", done: Promise.resolve(null) };
    if (live.text === text) return;
    this.#live.set(name, live);
    live.text = text;
    live.done = live.done.then((subscription) => this.#change(kind, subscription, live)).catch((error) => {
      if (error.code !== "closed") console.warn(`callboard: ${name} subscription failed:`, error.message);
      live.text = live.applied = "null"; // asked for again when what is shown changes
      return null;
    });
  }

  /** One step towards what is wanted by now. */
  async #change(kind, subscription, live) {
    const wanted = JSON.parse(live.text);
    if (!wanted) {
      await subscription?.unsubscribe();
      live.applied = "null";
      if (live.name === "laser") this.#robots.all.forEach((r) => r.scans.clear());
      if (live.name === "sonar") this.#robots.all.forEach((r) => r.sonars.clear());
      return null;
    }
    if (subscription) {
      if (live.applied !== live.text) await subscription.update(wanted);
      live.applied = JSON.stringify(wanted);
      return subscription;
    }
    live.applied = live.text;
    const spec = { id: `page.${live.name}`, keep: "latest", initial: true, trigger: kinds[kind].trigger, ...wanted };
    return this.#client.subscribe(spec, { notify: (n) => this.#arrived(kind, n), changed: (s) => this.#markUnknownPoses(s.blind) });
  }

  /** A subscription to `pose` gets no reading while the pose is unknown. @param {readonly import("../callboard.js").BlindCause[]} causes */
  #markUnknownPoses(causes) {
    if (this.#isFrozen) return;
    for (const name of causes.flatMap(({ cause, robots }) => (cause === "no_pose" ? robots : []))) {
      const robot = this.#robots.know(name);
      robot.isPoseUnknown = true;
      this.#robots.emit("pose", robot);
      this.#changed();
    }
  }

  #arrived(kind, n) {
    if (!n.reading || this.#isFrozen) return;
    const robot = this.#robots.know(n.robot);
    const now = performance.now();
    timeAxis.observe(n, kind);
    const device = `${n.interface}:${n.index}`;
    if (kind === "laser") robot.scanned(device, n.reading, n.time, now);
    else if (kind === "sonar") robot.sounded(device, n.reading, n.time, now);
    else if (robot.standsOn(device)) {
      robot.moved(n.reading, n.time, now, n.trial);
      this.#robots.emit("pose", robot);
    }
    this.#changed();
  }
}

/**
 * Reports whether to subscribe to `pose`, which only bases trigger. `min_interval` counts per robot, so a second position
 * device could take all of the base's turns.
 * @param {import("./robots.js").Robot[]} robots
 * @returns {boolean}
 */
function basesOnly(robots) {
  const positions = (r) => r.devices.reduce((n, d) => n + (d.interface === "position2d" || d.interface === "position3d"), 0);
  return robots.some((r) => positions(r) > 1);
}

/**
 * Maps each scanner's name to the robots that have it and at least one more scanner of that kind.
 * @param {import("./robots.js").Robot[]} robots
 * @param {"laser" | "sonar"} kind
 * @returns {Map<string, string[]>}
 */
function competingScanners(robots, kind) {
  const robotsByDevice = new Map();
  for (const robot of robots) {
    // A subscription to a ranger that a laser or sonar mirrors would be blind.
    const mayHaveConverter = robot.devices.some((device) => device.interface === kind);
    const mayBeMirrored = (device) => mayHaveConverter && device.interface === "ranger" && !device.annotation?.distinct;
    const scanners = robot.devices.filter((device) => kindOf(device) === kind && !mayBeMirrored(device));
    if (scanners.length < 2) continue;
    for (const device of scanners) {
      const name = `${device.interface}:${device.index}`;
      robotsByDevice.set(name, [...(robotsByDevice.get(name) ?? []), robot.name]);
    }
  }
  return robotsByDevice;
}

/** Reports whether conditions combine several of a robot's scanners. @param {import("./robots.js").Robot} robot */
export function hasSeveralScanners(robot) { return competingScanners([robot], "laser").size > 0; }

/**
 * Puts scanners into few groups, in each of which a robot has at most one.
 * @param {Map<string, string[]>} robotsByDevice
 * @returns {{index: number, devices: string[], robots: string[]}[]}
 */
function groupScanners(robotsByDevice) {
  const groups = [];
  for (const [device, robots] of robotsByDevice) {
    const found = groups.find((group) => !robots.some((name) => group.robots.includes(name)));
    if (found) {
      found.devices.push(device);
      found.robots.push(...robots);
    } else {
      groups.push({ index: groups.length, devices: [device], robots: [...robots] });
    }
  }
  return groups;
}

/**
 * Returns the name under which conditions see a scanner. For a ranger, that depends on its elements.
 * @param {{interface: string, geometry?: {elements?: number[][]}}} device
 * @returns {string}
 */
function kindOf(device) {
  const elements = device.geometry?.elements?.length ?? 0;
  if (device.interface !== "ranger" || elements === 0) return device.interface;
  return elements === 1 ? "laser" : "sonar";
}

/** A pattern that matches this name only. */
export function exactly(name) { return name.replace(/[\\*?[]/g, "\\$&"); }
