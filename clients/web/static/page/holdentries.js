/** The single holds in the lists of robots and brokers. */
import { text } from "./text.js";

/**
 * @typedef {{by?: string, token?: string, rule?: string, reason?: string, pattern?: string, label?: string, since: number}} Entry
 * @typedef {Entry & {taken?: boolean, confirmed: boolean, unstored?: string, all?: Entry[]}} Hold
 */

/** Marks the holds of Hold all, so that any tab can end them and no others. */
export const holdAllLabel = "hold-all";

/** @param {Entry} entry */
export function isHoldAll(entry) { return entry.label === holdAllLabel; }

/** @param {{hold: Hold | null}} robot @returns {Entry[]} oldest first */
export function holdsOf({ hold }) { return hold?.all ?? []; }

/** Returns each standing hold once, although every broker lists it. @param {{objects: {standing?: Entry[]}[]}} network @returns {Entry[]} */
export function standingHolds(network) {
  const all = network.objects.flatMap((broker) => broker.standing ?? []);
  return [...new Map(all.map((entry) => [JSON.stringify(entry), entry])).values()];
}

/** @param {Entry} entry @param {string} ownName of this tab's client @returns {string} its owner, age and reason */
export function describeEntry(entry, ownName) {
  const age = Math.max(0, Date.now() / 1000 - entry.since);
  return text.holds.entry(entry, entry.by === ownName, isHoldAll(entry), age);
}

/**
 * Sends hold, take or release for one robot, unless it would have to wait for a connection.
 * @param {any} client
 * @param {string | null} robot
 * @param {string} name
 * @returns {Promise<string>} the warnings or the error; "" if there are none
 */
export async function changeHold(client, robot, name) {
  if (client.status.name !== "attached") return text.drive.detached;
  try {
    const result = await client.command({ robot, name });
    return (result?.warnings ?? []).join("\n");
  } catch (error) {
    const { code, message } = /** @type {Error & {code?: string}} */ (error);
    return code === "forbidden" ? text.drive.forbidden : message;
  }
}
