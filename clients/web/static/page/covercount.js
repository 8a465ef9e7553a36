import { matchesPattern } from "./draftterms.js";

/**
 * Returns a function that counts the robots that a subscription's patterns and token select.
 * Subscriptions with the same patterns share one count.
 * @param {string[]} names
 * @returns {(subscription: {robots?: string[], allowed?: string[]}) => number}
 */
export function coverCounter(names) {
  /** @type {Map<string, number>} */
  const counts = new Map();
  /** @param {string[] | undefined} patterns @param {string} name */
  const selects = (patterns, name) => !patterns?.length || patterns.some((pattern) => matchesPattern(pattern, name));
  return ({ robots, allowed }) => {
    const key = JSON.stringify([robots, allowed]);
    const covered = counts.get(key) ?? names.filter((name) => selects(robots, name) && selects(allowed, name)).length;
    counts.set(key, covered);
    return covered;
  };
}
