import { Emitter } from "../emitter.js";
import { marksOf } from "./marks.js";
import { Mount, compose } from "./mount.js";

const history = 24; // poses kept, to place a scan where it was taken
const reachBack = 0.15; // s before the oldest pose in which it still counts
const reachAhead = 1; // s after the newest
const trailLength = 240; // places kept
const trailStep = 0.06; // m between them
const jump = 2; // m; more between two readings, and in a second, is no motion
const longestRecordedStep = 1; // s; fast playback has skipped the poses in a longer one
const longestGlide = 3000; // ms
const braking = 2000; // ms after a confirmed hold in which a robot may still move
const standstill = { speed: 0.05, turn: 0.1 }; // m/s and rad/s that are noise
const byName = new Intl.Collator("en", { numeric: true });
const tau = 2 * Math.PI;

/** Where a robot has been, oldest place first. One typed array, so that a place is not an object to collect. */
class Trail {
  length = 0;
  #places = new Float64Array(2 * trailLength);

  x(i) { return this.#places[2 * i]; }
  y(i) { return this.#places[2 * i + 1]; }

  /** Adds a place, unless it is near the last one. */
  add(x, y) {
    if (this.length && Math.hypot(x - this.x(this.length - 1), y - this.y(this.length - 1)) < trailStep) return;
    if (this.length === trailLength) this.#places.copyWithin(0, 2);
    else this.length++;
    this.#places.set([x, y], 2 * (this.length - 1));
  }
}

/**
 * One robot as the page knows it. A position is written into the objects that are there: garbage that has lived for some
 * seconds is collected late.
 */
export class Robot {
  name;
  world = "";
  source = "";
  broker = ""; // that reads it
  simulated = false; // commands reach a simulation that it is in
  colour = null; // "#rrggbb" that it has there; "": none; null: not asked for yet
  devices = [];
  mounts = new Map(); // "laser:0" → Mount, also of devices that are away
  state = "unknown"; // up, away; unknown until the broker tells
  since = null; // s, Unix
  lost = 0; // readings that did not reach the broker
  error = ""; // why it is away
  overflowAt = 0; // ms, when it was told of last
  position = null; // the latest reading of its base, with x, y and yaw in the world frame
  base = ""; // "position2d:0"; empty until the broker lists it
  poseSource = ""; // as conditions see pose.source
  isPoseUnknown = false; // its latest reading had no place in the world
  driver = null; // {name, command, until, tied} of its current motion
  rules = []; // the state of each rule that selects it
  hold = null; // why it refuses motions
  holdable = true; // false without a Player server
  stoppedAt = Infinity; // ms, since when it is listed with a confirmed hold and no taker
  marks = []; // of its rules and hold
  unreachable = false; // its broker is
  poses = []; // {time, x, y, yaw}, oldest first
  trail = new Trail();
  scans = new Map(); // "laser:0" → {reading, time, at, anchor}
  sonars = new Map(); // "sonar:0" → likewise
  matches = new Map(); // subscription id → {colour, at, begun}, ms; at is Infinity while the condition is known to hold
  drawn = { robot: this, pose: null, o: {} }; // as the map has painted it last
  isRecorded = false; // it is then drawn only at the poses of its readings
  #trial = 0; // of its latest position
  #mover = null; // the device whose position it is
  #equippedAt = null; // since, of the list that told its devices
  #shown = { x: 0, y: 0, yaw: 0 };
  #from = {};
  #arrived = 0;
  #period = 100; // ms between readings, smoothed

  constructor(name) { this.name = name; }

  get placed() { return this.position !== null; }
  get stoppedByHold() { return this.stoppedAt < Infinity && !this.movesDespiteHold; }
  get movesDespiteHold() {
    if (this.#arrived < this.stoppedAt + braking) return false;
    return this.position.speed > standstill.speed || Math.abs(this.position.vyaw) > standstill.turn;
  }
  get away() { return this.state === "away"; }
  /** Whether it may no longer be where it is drawn. */
  get isStale() { return this.away || this.isPoseUnknown; }
  /** Its body's Mount, or null: not told, or without a size. */
  get body() {
    const mount = this.mounts.get(this.#mover);
    return mount?.sized ? mount : null;
  }

  /** Takes the devices of a list, and where they sit; what is as before costs nothing. */
  equipped(devices, since) {
    const alike = (d, e) => ["interface", "index", "driver", "silent"].every((key) => d[key] === e[key]) && Boolean(d.geometry) === Boolean(e.geometry) && String(d.mount) === String(e.mount);
    if (since === this.#equippedAt && devices.length === this.devices.length && devices.every((d, i) => alike(d, this.devices[i]))) {
      devices.forEach(({ rate, period }, i) => Object.assign(this.devices[i], { rate, period }));
      return;
    }
    this.devices = devices;
    this.#equippedAt = since;
    for (const d of devices) {
      const mount = Mount.of(d);
      if (mount) this.mounts.set(`${d.interface}:${d.index}`, mount);
    }
  }

  /** Where a scanner is when the robot is at a pose; there too if its place on the robot is not known. */
  scannerAt(device, pose) {
    const mount = this.mounts.get(device);
    return mount ? compose(pose, mount) : pose;
  }

  /** Whether a position device is the base. Until the broker names one, the first by name stands in. */
  standsOn(device) {
    if (this.base) this.#mover = this.base;
    else if (this.#mover === null || device < this.#mover) this.#mover = device;
    return device === this.#mover;
  }

  /** A position reading has come, at now (ms). */
  moved(reading, time, now, trial = this.#trial) {
    this.isPoseUnknown = reading.pose === null;
    if (this.isPoseUnknown && this.position) this.position.stall = reading.stall;
    if (this.isPoseUnknown) return;
    const { x, y, yaw } = reading.pose ?? reading;
    if (![x, y, yaw].every(Number.isFinite)) return;
    const last = this.poses[this.poses.length - 1];
    const wasReset = trial !== this.#trial;
    this.#trial = trial;
    if (last?.time === time && !wasReset) return; // two subscriptions had it
    const hasSkipped = this.isRecorded && time - last?.time > longestRecordedStep;
    const jumped = !last || wasReset || hasSkipped || time < last.time || Math.hypot(x - last.x, y - last.y) > jump * Math.max(1, time - last.time);
    if (jumped) {
      this.poses = [];
      this.trail.length = 0;
      for (const scan of [...this.scans.values(), ...this.sonars.values()]) if (Math.abs(scan.time - time) < 1) scan.anchor = null; // it arrived first
    }
    Object.assign(this.#from, jumped || this.isRecorded ? { x, y, yaw } : this.pose(now));
    if (last) this.#period += Math.max(0.2, 1 / Math.max(1, this.poses.length)) * (Math.min(longestGlide, Math.max(20, now - this.#arrived)) - this.#period);
    this.#arrived = now;
    this.position = Object.assign(jumped ? {} : this.position, reading, { x, y, yaw, pose: undefined });
    if (reading.pose) this.poseSource = reading.pose.source;
    this.poses.push(Object.assign(this.poses.length === history ? this.poses.shift() : {}, { time, x, y, yaw }));
    this.trail.add(x, y);
  }

  /** Somebody has put it at a place. */
  put(x, y, now) {
    const { time } = this.poses.at(-1);
    this.poses = [];
    this.scans.clear();
    this.sonars.clear();
    this.moved({ ...this.position, x, y }, time, now);
  }

  /** The pose to show at now (ms): on the way from the last one to the newest. */
  pose(now) {
    const end = this.poses[this.poses.length - 1];
    if (!end) return null;
    const t = Math.max(0, Math.min(1, (now - this.#arrived) / this.#period)); // a frame's time can precede the arrival
    return between(this.#from, end, t, this.#shown);
  }

  /** Whether pose(now) still changes. */
  moving(now) {
    const end = this.poses[this.poses.length - 1];
    if (!end || now - this.#arrived >= this.#period) return false;
    return Math.abs(end.x - this.#from.x) + Math.abs(end.y - this.#from.y) + Math.abs(end.yaw - this.#from.yaw) > 1e-4;
  }

  /** Forgets its pose and scans. */
  forgetReadings() {
    this.position = null;
    this.isPoseUnknown = false;
    this.poses = [];
    this.scans.clear();
    this.sonars.clear();
  }

  /** Where it was at a reading's time (s), or null if the kept poses do not reach that time. */
  poseAt(time) {
    const isReached = time >= this.poses[0]?.time - reachBack && time <= this.poses.at(-1)?.time + reachAhead;
    return isReached ? this.poseNear(time) : null;
  }

  /** The kept pose that is nearest to a time (s), to draw a current scan at. */
  poseNear(time) {
    const poses = this.poses;
    const last = poses[poses.length - 1];
    if (!last) return null;
    if (time >= last.time) return this.#ahead(last, Math.min(0.3, time - last.time));
    for (let i = poses.length - 2; i >= 0; i--) {
      if (poses[i].time > time) continue;
      const span = poses[i + 1].time - poses[i].time;
      return between(poses[i], poses[i + 1], span > 0 ? (time - poses[i].time) / span : 1, {});
    }
    return { ...poses[0] };
  }

  #ahead(pose, dt) {
    const { vx = 0, vy = 0, vyaw = 0 } = this.position;
    const yaw = pose.yaw + (vyaw || 0) * dt;
    const [c, s] = [Math.cos(yaw), Math.sin(yaw)];
    return { x: pose.x + (vx * c - vy * s || 0) * dt, y: pose.y + (vx * s + vy * c || 0) * dt, yaw };
  }

  scanned(device, reading, time, now) {
    if (!Array.isArray(reading.ranges)) return;
    this.scans.set(device, { reading, time, at: now, anchor: null });
  }

  sounded(device, reading, time, now) {
    if (!Array.isArray(reading.ranges)) return;
    this.sonars.set(device, { reading, time, at: now, anchor: null });
  }

  /** A condition holds from now on, or no more. */
  holds(id, colour, holds, now) {
    if (holds) this.matches.set(id, { colour, at: Infinity, begun: now });
    else this.matches.delete(id);
  }

  matched(id, colour, now) {
    const before = this.matches.get(id);
    const begun = before && now - before.at < 1200 ? before.begun : now;
    this.matches.set(id, { colour, at: now, begun });
  }
}

/** The pose a share of the way from a to b; headings turn the short way. */
function between(a, b, t, into) {
  const turn = b.yaw - a.yaw - tau * Math.round((b.yaw - a.yaw) / tau);
  into.x = a.x + (b.x - a.x) * t;
  into.y = a.y + (b.y - a.y) * t;
  into.yaw = a.yaw + turn * t;
  return into;
}

/**
 * All robots that the page knows, and which one is selected.
 * Events: list (came, went, state, devices), listed (the broker's list arrived), told (a `robot` message), pose (something moved), select,
 * pick (by somebody, on the map or in the list), moment (all have the readings of a recording's position).
 */
export class Robots extends Emitter {
  #robots = new Map();
  selected = null; // a name
  listedAt = 0; // ms by performance.now, when the latest list was requested
  #wanted = null; // to be selected once it is known
  #isRecorded = false;

  get all() { return [...this.#robots.values()]; }
  forEach(f) { this.#robots.forEach(f); }
  get size() { return this.#robots.size; }
  /** ms between lists while they are polled. Large fleets have long lists. */
  get pollPeriod() { return Math.max(1000, 5 * this.size); }
  /** Whether several polls have gone unanswered. */
  get stale() { return performance.now() - this.listedAt > 6 * this.pollPeriod; }
  get(name) { return this.#robots.get(name) ?? null; }
  /** The sorted names of a broker's robots. */
  readBy(broker) { return this.all.filter((r) => r.broker === broker).map((r) => r.name).sort(byName.compare); }

  /** Marks all robots, also later ones, as those of a recording. */
  followRecording() {
    this.#isRecorded = true;
    this.forEach((robot) => { robot.isRecorded = true; });
  }

  /** The robot of that name, made if need be. */
  know(name) {
    let robot = this.#robots.get(name);
    if (!robot) {
      robot = new Robot(name);
      robot.isRecorded = this.#isRecorded;
      this.#robots.set(name, robot);
      this.emit("list");
      if (name === this.#wanted) this.select(name);
    }
    return robot;
  }

  /** Takes what `list robots` gives. */
  listed(objects, requested = performance.now()) {
    if (requested < this.listedAt) return;
    this.listedAt = requested;
    const names = new Set();
    for (const o of objects ?? []) {
      if (typeof o?.robot !== "string" || o.refused) continue; // the name is another broker's robot's
      names.add(o.robot);
      const robot = this.know(o.robot);
      Object.assign(robot, { world: o.world ?? "", source: o.source ?? "", simulated: o.simulated === true, state: o.state || robot.state, since: o.since ?? robot.since, lost: o.lost ?? robot.lost, error: o.error ?? "" });
      Object.assign(robot, { base: o.base ?? "", poseSource: o.pose_source ?? "", driver: o.driver ?? null, rules: o.rules ?? [] });
      robot.broker = o.broker ?? "";
      robot.hold = o.hold ?? null;
      robot.unreachable = o.unreachable === true;
      robot.stoppedAt = o.hold?.confirmed && !o.hold.taken ? Math.min(robot.stoppedAt, performance.now()) : Infinity;
      robot.holdable = !o.published;
      robot.marks = marksOf(robot);
      robot.equipped(o.devices ?? [], o.since ?? 0);
    }
    for (const name of this.#robots.keys()) if (!names.has(name)) this.#forget(name);
    this.emit("list");
    this.emit("listed");
  }

  #forget(name) {
    this.#robots.delete(name);
    if (this.selected === name) this.select(null);
  }

  /** Takes a `robot` message. */
  told(m) {
    const robot = this.know(m.robot);
    if (m.state === "overflow") {
      robot.lost += m.lost ?? 0;
      robot.overflowAt = Date.now();
    } else if (!m.device) { // else the robot goes on
      robot.state = m.state;
      robot.since = m.since ?? null;
    }
    this.emit("told", m);
    this.emit("list");
  }

  /** Selects a robot, as soon as it is known. */
  want(name) {
    if (this.#robots.has(name)) this.select(name);
    else this.#wanted = name;
  }

  select(name) {
    this.#wanted = null;
    if (name === this.selected) return;
    this.selected = name;
    this.emit("select", name);
  }

  /** Selects what somebody has pointed at: they want to see it. */
  pick(name) {
    this.select(name);
    this.emit("pick", name);
  }

  /** The worlds to offer maps of. A sensor node with only custom readings, or with none yet, adds none. */
  worlds() {
    const mapped = this.all.filter((r) => r.world || (r.holdable && !r.devices.length) || r.devices.some((d) => d.interface !== "custom"));
    return [...new Set(mapped.map((r) => r.world))].sort(byName.compare);
  }
}
