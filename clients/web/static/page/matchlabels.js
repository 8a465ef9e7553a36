import { coversAny } from "./labels.js";

const height = 16; // px
const areaPerLabel = 6000; // square px: more labels would hide the robots
const maxLabels = 60;

/**
 * Names matching robots in their subscription's colour. A label goes below its robot, or else above it. It is left out
 * if it would cover another label or a broker's name in both places.
 * @param {Omit<import("./map.js").Frame, "world">} frame
 * @param {{robot: {name: string}, o: {x: number, y: number, reach: number}}[]} shown
 * @param {import("./matches.js").Matches} matches
 * @param {import("./labels.js").Label[]} [masts] the brokers' names
 * @returns {string[]} the names that were painted
 */
export function paintMatchLabels({ c, camera, theme, ratio }, shown, matches, masts = []) {
  /** @type {{name: string, x: number, y: number, width: number}[]} */
  const labels = [];
  const limit = Math.min(maxLabels, (camera.width * camera.height) / areaPerLabel);
  c.setTransform(ratio, 0, 0, ratio, 0, 0);
  c.font = `600 11px ${theme.font}`;
  c.textAlign = "center";
  c.textBaseline = "middle";
  for (const { robot: { name }, o } of shown) {
    if (labels.length >= limit) break;
    const watch = matches.current.get(name);
    if (!watch || o.x < 0 || o.x > camera.width) continue;
    const width = c.measureText(name).width + 10;
    const x = Math.max(width / 2, Math.min(camera.width - width / 2, o.x));
    const isFree = (/** @type {number} */ y) => !coversAny({ x, y, width }, labels) && !coversAny({ x, y, width }, masts);
    const offset = o.reach + 13;
    const y = [o.y + offset, o.y - offset].find((at) => at + height / 2 < camera.height && isFree(at));
    if (y === undefined) continue;
    const side = Math.sign(y - o.y);
    c.fillStyle = theme.colour(watch.colour);
    c.beginPath();
    c.roundRect(x - width / 2, y - height / 2, width, height, 4);
    c.fill();
    c.beginPath(); // a tail that points at the robot
    c.moveTo(o.x - 6, y - side * 6);
    c.lineTo(o.x, o.y + side * o.reach);
    c.lineTo(o.x + 6, y - side * 6);
    c.fill();
    c.fillStyle = theme.floor;
    c.fillText(name, x, y + 0.5);
    labels.push({ name, x, y, width });
  }
  return labels.map((label) => label.name);
}
