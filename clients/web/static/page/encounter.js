import { partnersIn } from "./pairs.js";

/** @typedef {{robot: string, time: number, x: number, y: number}} Place a robot's latest, at a failure */

const maxAge = 1; // s; an older place is that of a robot that has gone away
const adjacent = 1; // m within which a robot is named although the rule does not refer to it

/** Reports whether a name matches a pattern with *, ? and [a-z]. @param {string} pattern @param {string} name */
function matches(pattern, name) {
  const source = pattern.replace(/\[[^\]]+\]|[^\w]/g, (token) => ({ "*": ".*", "?": "." })[token] ?? (token.length > 1 ? token : `\\${token}`));
  try {
    return new RegExp(`^${source}$`).test(name);
  } catch {
    return false; // a reversed range matches nothing
  }
}

/**
 * Returns the other robot of a failure: the nearest of those that the rule refers to.
 * @param {{when: string, cue: number}} failure @param {Place} own @param {Place[]} places of the robots in its world
 * @returns {(Place & {distance: number}) | null}
 */
export function otherRobot({ when, cue }, own, places) {
  const { nearest, named } = partnersIn(when);
  const candidates = places
    .filter((place) => place !== own && cue - place.time <= maxAge)
    .map((place) => ({ ...place, distance: Math.hypot(place.x - own.x, place.y - own.y) }))
    .sort((a, b) => a.distance - b.distance);
  if (nearest) return candidates[0] ?? null;
  if (named.length > 0) return candidates.find(({ robot }) => named.some((pattern) => matches(pattern, robot))) ?? null;
  return candidates.find(({ distance }) => distance <= adjacent) ?? null;
}
