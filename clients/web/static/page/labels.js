/** @typedef {{x: number, y: number, width: number}} Label a name on the map: its centre and width in px */

const lineHeight = 17; // px between the centres of a robot's name and a broker's that touch

/**
 * Reports whether a label would cover any of the others.
 * @param {Label} label
 * @param {Label[]} others
 */
export function coversAny({ x, y, width }, others) {
  return others.some((other) => Math.abs(other.y - y) <= lineHeight && 2 * Math.abs(other.x - x) <= other.width + width);
}
