import { byId, h, setText } from "./dom.js";
import { fixed, value } from "./format.js";
import { polar } from "./polar.js";
import { sectorNames } from "./sectors.js";
import { text } from "./text.js";

const staleAfter = 2; // s
/** The names that conditions use most come first. */
const leading = ["laser.min", "laser.front", "sonar.min", "bumper.any", "power.percent", "position.speed", "position.stall", "pose.x", "pose.y", "pose.yaw", "laser.left", "laser.right", "position.vyaw"];

/** @typedef {{name: string, interface: string, reading: Record<string, any>}} Device */
/** @typedef {{devices: Map<string, Device>, sectors: import("./sectors.js").Sectors, ageOf(device: any): number}} Sensors */
/** @typedef {{name: string, interfaces: string[], fields: {name: string, unit?: string}[]}} Kind */
/** @typedef {{name: string, value: string, note: string}} Row */

/** The top of a robot's panel: its scan, and its current values with the names and units of conditions. */
export class SensorValues {
  #list = byId("values-list");
  #words;
  /** @type {object | undefined} */
  #drawnScan;

  /** @param {{kinds: Kind[]}} words */
  constructor(words) { this.#words = words; }

  /** @param {import("./robots.js").Robot} robot @param {Sensors} sensors */
  show(robot, sensors) {
    const devices = [...sensors.devices.values()];
    const scanners = devices.filter((device) => this.#kindOf(device)?.name === "laser");
    sensors.sectors.watch(scanners.length > 1 ? robot.name : null);
    const sorted = devices.toSorted((a, b) => a.name.localeCompare(b.name));
    const rank = (/** @type {Row} */ { name }) => (leading.includes(name) ? leading.indexOf(name) : leading.length);
    const rows = sorted.flatMap((device) => this.#rowsOf(device, sensors, robot.base));
    this.#showRows(rows.sort((a, b) => rank(a) - rank(b)));
    const scanner = sorted.find((device) => this.#kindOf(device)?.name === "laser" && device.reading.ranges?.length);
    if (scanner?.reading === this.#drawnScan) return;
    this.#drawnScan = scanner?.reading;
    byId("values-scan").replaceChildren(...(scanner ? [polar(scanner.reading, robot.mounts.get(scanner.name))] : []));
  }

  /** A ranger is a laser or a sonar, which only its reading shows. @param {Device} device */
  #kindOf(device) {
    if (device.interface === "ranger") return this.#kindNamed("angle_min" in device.reading ? "laser" : "sonar");
    return this.#words.kinds.find((kind) => kind.interfaces.includes(device.interface));
  }

  /** @param {string} name */
  #kindNamed(name) { return this.#words.kinds.find((kind) => kind.name === name); }

  /** @param {Device} device @param {Sensors} sensors @param {string} base the device that has the robot's pose @returns {Row[]} */
  #rowsOf(device, sensors, base) {
    const { reading } = device;
    const kind = this.#kindOf(device);
    const ambiguous = [...sensors.devices.values()].some((other) => other !== device && this.#kindOf(other) === kind);
    const age = sensors.ageOf(device);
    const note = [ambiguous && device.name, age > staleAfter && text.robot.ago(age, false)].filter(Boolean).join(", ");
    const isCombined = ambiguous && kind?.name === "laser";
    const rows = scalarRows(kind, isCombined ? { ...withoutSectors(reading), ...sensors.sectors.of(device.name) } : reading, note);
    const hasPose = device.name === base && reading.pose !== null;
    if (hasPose) rows.push(...scalarRows(this.#kindNamed("pose"), reading.pose ?? reading, note));
    return rows;
  }

  /** Reuses the elements, so that a name can be selected and copied. @param {Row[]} rows */
  #showRows(rows) {
    const items = this.#list.children;
    while (items.length > rows.length) items[rows.length].remove();
    while (items.length < rows.length) this.#list.append(h("li", {}, h("code"), h("small"), h("span")));
    rows.forEach((row, i) => {
      const [name, note, current] = items[i].children;
      setText(name, row.name);
      setText(note, row.note);
      setText(current, row.value);
    });
    byId("values-empty").hidden = rows.length > 0;
  }
}

/** @param {Record<string, any>} reading */
function withoutSectors(reading) { return Object.fromEntries(Object.entries(reading).filter(([name]) => !sectorNames.includes(name))); }

/** @param {Kind | undefined} kind @param {Record<string, any>} reading @param {string} note @returns {Row[]} */
function scalarRows(kind, reading, note) {
  if (!kind) return [];
  return Object.entries(reading).flatMap(([name, current]) => {
    const field = kind.fields.find((known) => known.name === name);
    const inConditions = field !== undefined || kind.name === "custom";
    const isScalar = current === null || typeof current !== "object";
    if (!inConditions || !isScalar || name === "index" || name === "time") return [];
    const digits = field?.unit === "deg" ? 6 : 2; // degrees are latitudes and longitudes
    const shown = field?.unit && typeof current === "number" ? `${fixed(current, digits)} ${field.unit}` : value(current);
    return [{ name: `${kind.name}.${name}`, value: shown, note }];
  });
}
