import { h } from "./dom.js";
import { text } from "./text.js";

const maxCauses = 4;
const maxRobots = 6;
// In a paused recording, the broker has had few readings or none, so these causes count only if playback has shown them.
const untilPlayed = ["no_reading", "no_pose", "other_robot", "filling", "no_sample"];

/** @typedef {{blind: import("../callboard.js").BlindCause[]}} Blinded */

/** @type {WeakMap<object, string[]>} the causes that each watch had during playback */
const causesWhilePlaying = new WeakMap();

/**
 * Returns the causes for which a subscription is known to be blind.
 * @param {{subscription: Blinded | null, flood: Blinded | null}} watch
 * @param {import("./pauses.js").Pauses} pauses
 */
export function blindCauses(watch, pauses) {
  const causes = watch.subscription?.blind ?? watch.flood?.blind ?? [];
  if (pauses.isRecordingPlaying) causesWhilePlaying.set(watch, causes.map(({ cause }) => cause));
  if (!pauses.isRecordingPaused) return causes;
  const confirmed = causesWhilePlaying.get(watch) ?? [];
  return causes.filter(({ cause }) => !untilPlayed.includes(cause) || confirmed.includes(cause));
}

/**
 * Shows for which robots a condition lacks an input, one item for each cause.
 * @param {HTMLElement} list
 * @param {{message: string, robots: string[], count?: number}[]} causes count: of all robots, if only some are named
 */
export function showBlind(list, causes) {
  const size = (/** @type {(typeof causes)[number]} */ c) => c.count ?? c.robots.length;
  const lines = causes.slice(0, maxCauses).map((c) => {
    const named = [...c.robots].sort(new Intl.Collator("en", { numeric: true }).compare).slice(0, maxRobots);
    return text.blind.cause(named, size(c) - named.length, c.message);
  });
  const others = causes.slice(maxCauses).reduce((sum, c) => sum + size(c), 0);
  if (others) lines.push(text.blind.others(others));
  list.hidden = lines.length === 0;
  list.title = text.blind.title;
  if (list.textContent !== lines.join("")) list.replaceChildren(...lines.map((line) => h("li", {}, line)));
}
