/** Lines on the map between robots that matched a condition as a pair. */
const lifetime = 1500; // ms that a line stays after its last notification
const maxLines = 2000;
const tokens = /\bdistance_to\s*\(\s*(?:"([^"]*)"|'([^']*)')|"[^"]*"|'[^']*'|\/\/.*|(?<![\w.])(nearest)\./g;

/**
 * Returns the other robots that a condition refers to: the nearest one, and those that it names.
 * @param {string} condition
 * @returns {{nearest: boolean, named: string[]}}
 */
export function partnersIn(condition) {
  const found = [...condition.matchAll(tokens)];
  return { nearest: found.some((m) => m[3]), named: found.map((m) => m[1] ?? m[2]).filter(Boolean) };
}

/** @typedef {{a: string, b: string, colour: number, at: number}} Line */
/** @typedef {{id: string, colour: number, spec: {condition: string, select?: Record<string, string>}}} Watch */
/** @typedef {{placed: boolean, world: string, pose(now: number): {x: number, y: number}}} Robot */
/**
 * @typedef {object} Frame
 * @property {{toScreen(x: number, y: number): [number, number]}} camera
 * @property {{colour(index: number): string}} theme
 * @property {number} ratio
 * @property {{get(name: string): Robot}} robots
 * @property {string} world
 * @property {number} now
 */

export class Pairs {
  /** @type {Map<string, Line>} oldest first */
  #lines = new Map();

  /** @returns {string[][]} the two robots of each line */
  get names() { return [...this.#lines.values()].map(({ a, b }) => [a, b]); }

  /**
   * Adds the lines of one subscription's match.
   * @param {{robot: string, interface: string, reading?: {nearest?: {robot: string}}}} notification
   * @param {{watch: Watch, state?: boolean, values?: Record<string, string>}} match
   * @param {number} now ms
   */
  add(notification, { watch, state, values }, now) {
    if (notification.interface !== "proximity" || state === false) return;
    const { nearest, named } = partnersIn(watch.spec.condition);
    const selected = Object.entries(watch.spec.select ?? {}).find(([, expression]) => expression === "nearest.robot")?.[0];
    if (nearest) named.push(notification.reading?.nearest?.robot ?? values?.[selected ?? "nearest.robot"] ?? "");
    for (const other of named) {
      if (!other || other === notification.robot) continue;
      const [a, b] = [notification.robot, other].sort();
      const key = JSON.stringify([watch.id, a, b]);
      this.#lines.delete(key);
      this.#lines.set(key, { a, b, colour: watch.colour, at: now });
      if (this.#lines.size > maxLines) this.#lines.delete(this.#lines.keys().next().value ?? "");
    }
  }

  /**
   * Paints the lines of one world and drops expired ones.
   * @param {CanvasRenderingContext2D} c
   * @param {Frame} frame
   * @returns {boolean} whether another frame is needed
   */
  paint(c, { camera, theme, ratio, robots, world, now }) {
    if (!this.#lines.size) return false;
    c.save();
    c.setTransform(ratio, 0, 0, ratio, 0, 0);
    c.lineWidth = 3;
    c.lineCap = "round";
    for (const [key, { a, b, colour, at }] of this.#lines) {
      const age = Math.max(0, now - at) / lifetime;
      const ends = [robots.get(a), robots.get(b)];
      if (age >= 1) this.#lines.delete(key);
      if (age >= 1 || !ends.every((r) => r?.placed && r.world === world)) continue;
      c.strokeStyle = theme.colour(colour);
      c.globalAlpha = 1 - age ** 4;
      c.beginPath();
      for (const { x, y } of ends.map((r) => r.pose(now))) c.lineTo(...camera.toScreen(x, y));
      c.stroke();
    }
    c.restore();
    return true;
  }
}
