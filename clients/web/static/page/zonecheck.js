/** Finds what makes a drawn zone unfit for a broker's configuration. */
import { text } from "./text.js";

/** @typedef {[number, number]} Point in whole cm, which keeps the arithmetic exact */
/** @typedef {[Point, Point]} Edge */

/**
 * @param {string} name
 * @param {[number, number][]} corners in m, rounded to cm
 * @returns {string} the problem, or "" if there is none
 */
export function zoneProblem(name, corners) {
  /** @type {Point[]} */
  const points = corners.map(([x, y]) => [Math.round(x * 100), Math.round(y * 100)]);
  /** @type {Edge[]} */
  const edges = points.map((point, i) => [point, points[(i + 1) % points.length]]);
  if (edges.some((edge) => edges.some((other) => straddles(edge, other) && straddles(other, edge)))) return text.zones.crossed;
  if (isFlat(edges)) return text.zones.flat;
  if (!name.trim()) return text.zones.unnamed;
  return /[\p{Cc}\p{Cs}]/u.test(name) ? text.zones.unprintable : "";
}

/** Returns twice the area of a triangle, which is positive if the point is left of the edge. @param {Edge} edge @param {Point} point */
function signedArea([from, to], [x, y]) { return (to[0] - from[0]) * (y - from[1]) - (to[1] - from[1]) * (x - from[0]); }

/** Reports whether the ends of an edge lie on different sides of another's line. @param {Edge} edge @param {Edge} other */
function straddles([from, to], other) { return signedArea(other, from) * signedArea(other, to) < 0; }

/** Reports whether a polygon is on average at most 1 cm wide, as a line is after rounding. @param {Edge[]} edges */
function isFlat(edges) {
  const twiceArea = edges.reduce((sum, edge) => sum + signedArea(edge, [0, 0]), 0);
  const perimeter = edges.reduce((sum, [from, to]) => sum + Math.hypot(to[0] - from[0], to[1] - from[1]), 0);
  return Math.abs(twiceArea) <= perimeter;
}
