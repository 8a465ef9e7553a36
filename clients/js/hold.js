import { CallboardError, unavailable } from "./errors.js";

/** @typedef {import("./callboard.js").HoldResult} HoldResult */

const noLockout = "the hold is no lock-out, because a broker of an earlier release has ignored its reason; upgrade it";

/**
 * @param {{robot: string, name: string}} command
 * @returns {boolean} whether it is a stop, hold or release for a pattern of names
 */
export function hasPattern({ robot, name }) { return ["stop", "hold", "release"].includes(name) && /[*?[\\]/.test(robot); }

/**
 * @param {{code?: string, message?: string}} error
 * @returns {boolean} whether it is a held robot's refusal of a motion
 */
export function refusedByHold({ code, message }) { return code === "conflict" && Boolean(message?.includes("the robot is held by ")); }

/**
 * @param {Partial<HoldResult> | null} reply to a hold with a reason
 * @returns {Partial<HoldResult> | null} the reply, with a warning unless it confirms the lock-out
 */
export function warnUnlessLockedOut(reply) {
  const warnings = reply?.warnings ?? [];
  if (reply?.locked_out || warnings.includes(noLockout)) return reply;
  return { ...reply, warnings: [...warnings, noLockout] };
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

/**
 * Rewords the error of a broker that did not understand a hold or a pattern.
 * @param {{robot: string, name: string}} command
 * @param {unknown} error
 */
export function explainOldBroker(command, error) {
  if (!(error instanceof CallboardError)) return error;
  const unknown = /^unknown command "(hold|take|release)"/.test(error.message);
  const aboutOneRobot = /^(no robot is named|the token does not allow commands to robot|the registry at broker)/.test(error.message);
  if (!unknown && !(hasPattern(command) && aboutOneRobot)) return error;
  const message = "the broker is too old for hold, take, release and patterns, so nothing was done; upgrade it, or send stop to each robot";
  return new CallboardError({ code: error.code, id: error.id ?? undefined, message });
}
