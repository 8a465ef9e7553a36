import { Emitter } from "../emitter.js";
import { byId, setText, throttled } from "./dom.js";
import { fixed } from "./format.js";
import { requestFrame } from "./lag.js";
import { text } from "./text.js";
import { Camera } from "./camera.js";
import { Gestures } from "./gestures.js";
import { Box } from "./floorplan.js";
import { leastOfMany, outline, traceOutline } from "./outline.js";
import * as paint from "./paint.js";
import { paintCrowd, paintCrowdMatches } from "./crowd.js";
import { mastLabels, paintCoverage, paintNetwork } from "./coverage.js";
import { paintMatchLabels } from "./matchlabels.js";
import { Pairs } from "./pairs.js";
import { paintZones } from "./zones.js";

/** @typedef {{c: CanvasRenderingContext2D, camera: Camera, theme: any, ratio: number, world: string | null}} Frame */

const few = 60; // robots in view that are painted one by one, with trails and names
const fewOnSmallMap = 20;
const areaPerRobot = 5000; // square px that such a robot needs, with its name and marks

/**
 * The canvas: floor plan, robots, what they see. Draws only when something has changed. Events: view (another part is
 * shown), put {robot, x, y} (somebody wants a simulated robot there).
 */
export class WorldMap extends Emitter {
  #canvas = byId("map");
  #context = this.#canvas.getContext("2d", { alpha: false });
  #under = document.createElement("canvas"); // grid and floor plan, kept between frames
  #underKey = "";
  #camera = new Camera();
  #robots;
  #theme;
  #layers;
  #plans;
  #network;
  #zones;
  #marks;
  #matches;
  #labelled = []; // names of the matching robots that the last frame named
  #focus = null; // bounds to fit instead of the world's
  #world = null; // its name
  #selectedWorld; // of the selected robot, which an address can select before its world is known
  #touched = false; // the view is the user's now
  #following = false;
  #place = null; // {world, x, y, scale} to be shown once the world is known
  #ghost = null; // a reading of the past: {scan, pose, colour}
  #carried = null; // {robot, x, y} while a robot is dragged
  #frame = 0;
  #ratio = 1;
  // Of the last frame. Lists made anew for each would be megabytes of garbage a second, for which the browser takes memory.
  #placed = []; // robots of this world
  #inView = []; // see #seen
  frames = 0;
  covered = false; // by the overview, so nothing is painted
  pairs = new Pairs();
  /** @type {((frame: Frame) => void)[]} painted below the robots */
  overlays = [];
  trails = true; // false once an overlay draws whole paths
  /** @type {import("./goals.js").Goals | null} takes clicks on the floor while it is active */
  tool = null;

  constructor({ robots, theme, layers, plans, network, zones, marks, matches }) {
    super();
    this.#marks = marks;
    this.#matches = matches;
    this.#zones = zones;
    this.#network = network;
    this.#robots = robots;
    this.#theme = theme;
    this.#layers = layers;
    this.#plans = plans;
    new Gestures(this.#canvas, this);
    new ResizeObserver(() => this.#resize()).observe(this.#canvas);
    theme.on("change", () => { this.#underKey = ""; this.draw(); });
    layers.on("change", () => this.draw());
    network.on("change", () => this.draw());
    matches.on("change", () => this.draw());
    zones.on("change", () => this.draw());
    robots.on("list", throttled(200, () => this.#listed()));
    robots.on("select", (name) => this.#selected(name));
    byId("zoom-in").addEventListener("click", () => this.zoom(1.4));
    byId("zoom-out").addEventListener("click", () => this.zoom(1 / 1.4));
    byId("zoom-fit").addEventListener("click", () => this.fit());
    byId("follow").addEventListener("click", () => this.follow());
    byId("world-select").addEventListener("change", (e) => this.enter(e.target.value));
    setInterval(() => this.#describe(), 2000);
    this.#resize();
  }

  /** The view, for tests and the curious. */
  get view() { return { world: this.#world, plan: Boolean(this.#plans.get(this.#world)), ...this.#camera, following: this.#following, crowded: this.#crowded, labelled: this.#labelled }; }

  /** Whether the robots in view are too many to paint one by one. */
  get #crowded() {
    const fitting = (this.#camera.width * this.#camera.height) / areaPerRobot;
    return this.#inView.length > Math.min(few, Math.max(fewOnSmallMap, fitting));
  }

  /** Whether somebody has chosen what is shown. */
  get touched() { return this.#touched; }

  /** Shows a part of a world, as soon as that is known. Without a scale, it shows the whole world. */
  look(world, x, y, scale) {
    this.#place = { world, x, y, scale };
    this.#arrive();
  }

  #arrive() {
    const place = this.#place;
    if (!place || (place.world && place.world !== this.#world && !this.#robots.worlds().includes(place.world))) return;
    this.#place = null;
    if (place.world && place.world !== this.#world) this.enter(place.world);
    if (place.scale === undefined) return;
    Object.assign(this.#camera, { x: place.x, y: place.y, scale: Math.min(Camera.most, Math.max(Camera.least, place.scale)) });
    this.#touched = true;
    this.draw();
  }

  /** Asks for a frame. */
  draw() {
    if (!this.#frame) this.#frame = requestFrame((now) => this.#paint(now));
  }

  /** Names of the robots that are to be seen, or nearly. */
  get inView() { return this.#inView.map(({ robot }) => robot.name); }

  pan(dx, dy) {
    this.#follow(false);
    this.#touched = true;
    this.#camera.pan(dx, dy);
    this.emit("view");
    this.draw();
  }

  zoom(factor, x, y) {
    this.#touched = true;
    if (this.#following) this.#camera.zoom(factor);
    else this.#camera.zoom(factor, x, y);
    this.emit("view");
    this.draw();
  }

  /** @param {number[] | null} bounds xmin, ymin, xmax, ymax; null: the whole world */
  fit(bounds = null) {
    this.#focus = bounds;
    this.#follow(false);
    this.#touched = false;
    this.#autofit();
    this.emit("view");
    this.draw();
  }

  /** Follows the selected robot, or stops following. */
  follow() { this.#follow(!this.#following && this.#robots.selected !== null); }

  pick(x, y) {
    if (this.#zones.drawing) return this.#zones.corner(...this.#camera.toWorld(x, y), this.#camera.scale);
    if (this.tool?.active && !this.#at(x, y)) return this.tool.place(...this.#camera.toWorld(x, y));
    this.#robots.pick(this.#at(x, y)?.name ?? null);
  }

  /** Takes up the selected robot, if it is there and can be put elsewhere. A drag at any other moves the map. */
  grab(x, y) { return Boolean(this.#movable) && this.#at(x, y) === this.#movable; }

  get #movable() {
    const robot = this.#robots.get(this.#robots.selected);
    return robot?.simulated && robot.placed && !this.#zones.drawing ? robot : null;
  }

  carry(px, py) {
    const [x, y] = this.#camera.toWorld(px, py);
    this.#carried = this.#movable && { robot: this.#movable, x, y };
    this.#follow(false);
  }

  drop(meant) {
    if (meant && this.#carried) this.emit("put", this.#carried);
    this.#carried = null;
    this.draw();
  }

  double(x, y) {
    if (this.#zones.drawing || this.#zones.drawn || this.tool?.active) return; // its clicks were corners or a goal
    if (this.#at(x, y)) this.#follow(true);
    else this.zoom(1.6, x, y);
  }

  /** A key while the map has the focus. Returns whether it means something here. */
  key(key) {
    const zones = this.#zones;
    if (this.tool?.key(key, this.#camera.x, this.#camera.y)) return true;
    if (key === "z") zones.toggle();
    else if (key === "p" && this.#movable) this.emit("put", { robot: this.#movable, x: this.#camera.x, y: this.#camera.y });
    else if (!zones.drawing) return false;
    else if (key === "Enter") zones.corner(this.#camera.x, this.#camera.y, this.#camera.scale);
    else if (key === "Backspace") zones.back();
    else if (key === "Escape") zones.cancel();
    else return false;
    return true;
  }

  hover(x, y) {
    if (x === null) return setText(byId("cursor"), "");
    const [wx, wy] = this.#camera.toWorld(x, y);
    this.#canvas.classList.toggle("over", this.#at(x, y) !== null);
    setText(byId("cursor"), `${fixed(wx, 2)}, ${fixed(wy, 2)} m`);
  }

  /** Shows a reading of the past where it was taken; null shows none. */
  showGhost(ghost) {
    this.#ghost = ghost;
    const robot = ghost && this.#robots.get(ghost.robot);
    if (robot && robot.world !== this.#world) this.enter(robot.world);
    this.draw();
  }

  #follow(on) {
    this.#following = on;
    byId("follow").setAttribute("aria-pressed", String(on));
    this.draw();
  }

  #selected(name) {
    byId("follow").disabled = name === null;
    if (name === null) this.#follow(false);
    const robot = this.#robots.get(name);
    this.#selectedWorld = robot?.world;
    if (robot && robot.world !== this.#world) this.enter(robot.world);
    const pose = robot?.pose(performance.now());
    if (pose && !this.#camera.sees(pose.x, pose.y, -20)) {
      Object.assign(this.#camera, { x: pose.x, y: pose.y });
      this.#touched = true;
    }
    this.draw();
  }

  #resize() {
    const { width, height } = this.#canvas.getBoundingClientRect();
    this.#ratio = window.devicePixelRatio || 1;
    this.#canvas.width = Math.round(width * this.#ratio);
    this.#canvas.height = Math.round(height * this.#ratio);
    this.#camera.resize(width, height);
    this.#underKey = "";
    if (!this.#touched) this.#autofit();
    this.#paint(performance.now()); // at once: a resized canvas is blank
  }

  /** The list of robots has changed: which worlds are there to show? */
  #listed() {
    const worlds = this.#robots.worlds();
    const selected = this.#robots.get(this.#robots.selected);
    if (selected && ![this.#selectedWorld, this.#world].includes(selected.world)) this.enter(selected.world);
    this.#selectedWorld = selected?.world;
    if (!worlds.includes(this.#world)) this.enter(worlds.find((w) => w) ?? worlds[0] ?? null);
    const choice = byId("world-choice");
    const select = byId("world-select");
    choice.hidden = worlds.length < 2;
    byId("world-name").hidden = worlds.length >= 2;
    if (select.dataset.worlds !== JSON.stringify(worlds)) {
      select.dataset.worlds = JSON.stringify(worlds);
      select.replaceChildren(...worlds.map((w) => new Option(w || text.map.noWorld, w)));
    }
    select.value = this.#world ?? "";
    byId("world-name").textContent = this.#world ?? "";
    this.#arrive();
    this.draw();
  }

  /** Shows the whole of a world. */
  enter(world) {
    this.#world = world;
    byId("world-select").value = world ?? "";
    this.#touched = false;
    this.#follow(false);
    this.refit();
    this.emit("view");
  }

  /** A floor plan has come. */
  refit() {
    this.#underKey = "";
    if (!this.#touched) this.#autofit();
    this.draw();
  }

  get #shown() { return this.#robots.all.filter((r) => r.world === this.#world); }

  /** What is to be seen: the floor plan, or else where robots are and what they see. */
  #bounds() {
    if (this.#focus) return this.#focus;
    const plan = this.#plans.get(this.#world);
    if (plan?.bounds) return plan.bounds;
    const box = new Box();
    for (const robot of this.#shown) {
      const pose = robot.pose(performance.now());
      if (!pose) continue;
      for (const d of [-2, 2]) box.add(pose.x + d, pose.y + d);
    }
    return box.bounds ?? [-5, -5, 5, 5];
  }

  #autofit() {
    const narrow = this.#camera.width < 520;
    this.#camera.fit(this.#bounds(), narrow ? 16 : 36, narrow ? 16 : 60); // the tools stand at the side
  }

  /** Without a floor plan the view widens when a robot leaves it. */
  #widen() {
    if (this.#touched || this.#focus || this.#following || this.#plans.get(this.#world)) return;
    const out = this.#placed.some((r) => !this.#camera.sees(r.poses.at(-1).x, r.poses.at(-1).y, -24));
    if (out) this.#autofit();
  }

  #at(x, y) {
    const now = performance.now();
    let best = null;
    let least = Infinity;
    for (const robot of this.#shown) {
      const pose = robot.pose(now);
      if (!pose) continue;
      const at = outline(this.#camera, robot.body, pose);
      const d = Math.hypot(at.x - x, at.y - y);
      if (d < least && d < Math.max(16, at.reach + 6)) [best, least] = [robot, d];
    }
    return best;
  }

  #paint(now) {
    this.#frame = 0;
    if (this.covered) return;
    if (this.#canvas.width === 0 || this.#canvas.height === 0) return; // drawImage throws on an empty canvas
    this.frames++;
    const robots = this.#placed;
    let count = 0;
    this.#robots.forEach((r) => { if (r.world === this.#world && r.placed) robots[count++] = r; });
    robots.length = count;
    this.#widen();
    if (this.#following) this.#centre(now);
    const c = this.#context;
    this.#paintUnder();
    c.setTransform(1, 0, 0, 1, 0, 0);
    c.drawImage(this.#under, 0, 0);
    this.#paintZones();
    for (const overlay of this.overlays) overlay({ c, camera: this.#camera, theme: this.#theme, ratio: this.#ratio, world: this.#world });
    const networked = this.#paintNetwork(robots, now);
    const shown = this.#seen(robots, now);
    const moving = shown.some(({ robot }) => robot.moving(now));
    const glowing = this.#paintRobots(shown, now);
    const paired = this.pairs.paint(c, { camera: this.#camera, theme: this.#theme, ratio: this.#ratio, robots: this.#robots, world: this.#world, now });
    if (networked || moving || glowing || paired) this.draw();
  }

  /** Robots in view, or nearly: {robot, pose, o: outline}. */
  #seen(robots, now) {
    const camera = this.#camera;
    const shown = this.#inView;
    let count = 0;
    for (const robot of robots) {
      const pose = robot.pose(now);
      if (!camera.sees(pose.x, pose.y)) continue;
      robot.drawn.pose = pose;
      shown[count++] = robot.drawn;
    }
    shown.length = count;
    const least = this.#crowded ? leastOfMany : undefined;
    for (const one of shown) outline(camera, one.robot.body, one.pose, least, one.o);
    return shown;
  }

  #centre(now) {
    const pose = this.#robots.get(this.#robots.selected)?.pose(now);
    if (pose) Object.assign(this.#camera, { x: pose.x, y: pose.y });
  }

  /** Grid and floor plan, painted anew only when the view or they have changed. */
  #paintUnder() {
    const { x, y, scale, width, height } = this.#camera;
    const plan = this.#plans.get(this.#world);
    const key = [x, y, scale, width, height, this.#ratio, this.#world, Boolean(plan)].join();
    if (key === this.#underKey) return;
    this.#underKey = key;
    this.#under.width = this.#canvas.width;
    this.#under.height = this.#canvas.height;
    const c = this.#under.getContext("2d");
    c.fillStyle = this.#theme.floor;
    c.fillRect(0, 0, this.#under.width, this.#under.height);
    paint.paintGrid(c, this.#camera, this.#theme, this.#ratio);
    if (plan) paint.paintFloor(c, this.#camera, this.#theme, this.#ratio, plan);
    paint.paintScale(c, this.#camera, this.#theme, this.#ratio);
  }

  get #showsNetwork() { return this.#layers.shows("network") && this.#network.size > 1; }

  /** What brokers cover, below the robots. Returns whether another frame is needed. */
  #paintNetwork(robots, now) {
    if (!this.#showsNetwork) return false;
    const [c, camera, theme, ratio, network, world] = [this.#context, this.#camera, this.#theme, this.#ratio, this.#network, this.#world];
    paintCoverage(c, camera, theme, ratio, network, world);
    return paintNetwork(c, camera, theme, ratio, { network, world, robots, selected: this.#robots.selected, now });
  }

  #paintZones() {
    if (this.#layers.shows("zones") || this.#zones.drawing || this.#zones.drawn) paintZones(this.#context, this.#camera, this.#theme, this.#ratio, this.#zones);
  }

  /** Returns whether a match still glows. */
  #paintRobots(shown, now) {
    const [c, camera, theme, ratio] = [this.#context, this.#camera, this.#theme, this.#ratio];
    const crowded = this.#crowded;
    const selected = shown.find(({ robot }) => robot.name === this.#robots.selected);
    const single = crowded ? (selected ? [selected] : []) : shown;
    if (this.trails && this.#layers.shows("trails")) for (const { robot } of single) paint.paintTrail(c, camera, theme, ratio, robot);
    const senses = { sonar: this.#layers.shows("sonar"), scans: this.#layers.shows("scans") };
    shown.forEach(({ robot }) => { if (robot.sonars.size || robot.scans.size) this.#paintSenses(robot, senses, now); });
    this.#paintGhost();
    let glowing = false;
    if (crowded) {
      glowing = paintCrowdMatches(c, theme, ratio, shown, now);
      paintCrowd(c, theme, ratio, shown);
    }
    for (const one of single) {
      if (!crowded) glowing = paint.paintMatches(c, theme, ratio, one.robot, one.o, now) || glowing;
      paint.paintRobot(c, theme, ratio, one.robot, one.o, one === selected);
    }
    const carried = this.#carried;
    if (carried) paint.paintRobot(c, theme, ratio, carried.robot, outline(camera, carried.robot.body, { ...carried, yaw: carried.robot.position.yaw }), true);
    const named = this.#layers.shows("names") ? single : selected ? [selected] : [];
    const frame = { c, camera, theme, ratio, world: this.#world };
    const masts = this.#showsNetwork ? mastLabels(frame, this.#network) : [];
    this.#labelled = this.#layers.shows("names") ? paintMatchLabels(frame, shown, this.#matches, masts) : [];
    for (const one of named) if (!this.#labelled.includes(one.robot.name)) paint.paintName(c, theme, ratio, one.robot, one.o, one === selected, masts);
    this.#marks.paint(c, ratio, shown, crowded);
    return glowing;
  }

  #paintSenses(robot, senses, now) {
    if (robot.isStale) return;
    const [c, camera, theme, ratio] = [this.#context, this.#camera, this.#theme, this.#ratio];
    const { time } = robot.poses.at(-1);
    const place = (reading) => {
      if (!reading.anchor || time < reading.time) reading.anchor = robot.poseNear(reading.time);
      return reading.anchor;
    };
    if (senses.sonar) {
      for (const [device, sonar] of robot.sonars) {
        const mount = robot.mounts.get(device);
        if (mount && paint.fresh(sonar, now, time)) paint.paintSonar(c, camera, theme, ratio, sonar, place(sonar), mount.elements);
      }
    }
    if (senses.scans) {
      for (const [device, scan] of robot.scans) if (paint.fresh(scan, now, time)) paint.paintScan(c, camera, theme, ratio, scan, robot.scannerAt(device, place(scan)));
    }
  }

  #paintGhost() {
    const ghost = this.#ghost;
    const robot = ghost?.pose && this.#robots.get(ghost.robot);
    if (robot?.world !== this.#world) return;
    const [c, camera, theme, ratio] = [this.#context, this.#camera, this.#theme, this.#ratio];
    const colour = theme.colour(ghost.colour);
    if (ghost.scan) paint.paintScan(c, camera, theme, ratio, ghost.scan, robot.scannerAt(ghost.scan.device, ghost.pose), { fill: "transparent", hit: colour });
    const mount = ghost.sonar && robot.mounts.get(ghost.sonar.device);
    if (mount) paint.paintSonar(c, camera, theme, ratio, ghost.sonar, ghost.pose, mount.elements);
    traceOutline(c, outline(camera, robot.body, ghost.pose), ratio);
    c.strokeStyle = colour;
    c.lineWidth = 2;
    c.setLineDash([4, 3]);
    c.stroke();
    c.setLineDash([]);
  }

  /** What a screen reader says of the canvas. */
  #describe() {
    const shown = this.#shown;
    const away = shown.filter((r) => r.away).length;
    const said = text.map.described(this.#world, shown.length, away);
    if (this.#canvas.getAttribute("aria-label") !== said) this.#canvas.setAttribute("aria-label", said);
  }
}
