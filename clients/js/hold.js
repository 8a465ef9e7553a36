import { unavailable } from "./errors.js";

/** @typedef {import("./callboard.js").HoldResult} HoldResult */

/**
 * @param {{robot: string, name: string}} command
 * @returns {boolean} whether it is for a pattern of names
 */
export function hasPattern({ robot, name }) { return ["velocity", "stop", "hold", "release", "reset"].includes(name) && /[*?[\\]/.test(robot); }

/**
 * @param {{code?: string, message?: string}} error
 * @returns {boolean} whether it is a held robot's refusal of a motion
 */
export function refusedByHold({ code, message }) { return code === "conflict" && Boolean(message?.includes("the robot is held by ")); }

/**
 * Throws unless the result of a hold with a reason confirms the lock-out.
 * @param {HoldResult} result
 * @returns {HoldResult}
 */
export function requireLockedOut(result) {
  if (result.locked_out) return result;
  throw Object.assign(unavailable("the broker did not confirm the lock-out, so any release may end the hold"), { result });
}

/**
 * Throws unless every robot and broker has confirmed.
 * @param {Partial<HoldResult> | null} reply
 * @returns {HoldResult}
 */
export function requireConfirmed(reply) {
  const result = {
    warnings: reply?.warnings ?? [], robots: reply?.robots ?? [], unreachable: reply?.unreachable ?? [],
    released: reply?.released ?? [], ended: reply?.ended ?? [], locked_out: reply?.locked_out ?? false,
  };
  const failed = result.robots.filter((robot) => !robot.ok);
  const problems = [];
  if (failed.length > 0) problems.push(`${failed.length} of ${result.robots.length} robots did not confirm`);
  if (failed[0]?.error) problems.push(failed[0].error.message);
  if (result.unreachable.length > 0) problems.push(`unreachable brokers: ${result.unreachable.join(", ")}`);
  if (problems.length > 0) throw Object.assign(unavailable(problems.join("; ")), { result });
  return result;
}
