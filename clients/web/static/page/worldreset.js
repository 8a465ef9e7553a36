import { byId, setText } from "./dom.js";
import { summarise } from "./holds.js";
import { text } from "./text.js";

/** @import { HoldResult } from "../callboard.js" */
/** @import { Robots } from "./robots.js" */

/** The button that resets the simulated world of the map. */
export class WorldReset {
  #client;
  #robots;
  #map;
  #isWaiting = false;

  /** @param {{client: any, robots: Robots, map: any}} parts */
  constructor({ client, robots, map }) {
    this.#client = client;
    this.#robots = robots;
    this.#map = map;
    byId("simulation-reset").addEventListener("click", () => this.#reset());
  }

  async #reset() {
    if (this.#isWaiting) return;
    this.#setWaiting(true);
    setText(byId("simulation-problem"), "");
    const problems = await this.#send();
    setText(byId("simulation-problem"), problems.join("\n"));
    this.#setWaiting(false);
  }

  /** A disabled button would lose the focus. @param {boolean} isWaiting */
  #setWaiting(isWaiting) {
    this.#isWaiting = isWaiting;
    byId("simulation-reset").setAttribute("aria-disabled", String(isWaiting));
  }

  /** @returns {Promise<string[]>} a line for each problem */
  async #send() {
    if (this.#client.status.name !== "attached") return [text.reset.failed(text.drive.detached)]; // a late reset would come as a surprise
    const { world } = this.#map.view;
    const commandable = this.#robots.all.filter((robot) => robot.holdable);
    const inWorld = commandable.filter((robot) => robot.world === world).map((robot) => robot.name);
    const others = commandable.filter((robot) => robot.world !== world).map((robot) => robot.name);
    const pattern = patternFor(inWorld, others);
    if (!pattern) return [text.reset.failed(text.reset.noPattern)];
    try {
      return problemsOf(await this.#client.reset(pattern));
    } catch (error) {
      const { code, message, result } = /** @type {Error & {code?: string, result?: HoldResult}} */ (error);
      return result ? problemsOf(result) : [text.reset.failed(code === "forbidden" ? text.drive.forbidden : message)];
    }
  }
}

/** @param {HoldResult} result @returns {string[]} */
function problemsOf({ robots, unreachable, warnings }) {
  return [
    ...summarise(text.reset.unconfirmed, robots.filter((r) => !r.ok).map((r) => [r.robot, r.error?.message ?? ""])),
    ...unreachable.map(text.reset.unreachable),
    ...summarise(text.reset.warning, robots.flatMap((r) => (r.warnings ?? []).map((warning) => [r.robot, warning]))),
    ...warnings,
  ];
}

/**
 * Returns a pattern that selects some robots and none of the others, or "". It must be one, because each reset begins a trial.
 * @param {string[]} names
 * @param {string[]} others
 * @returns {string}
 */
export function patternFor(names, others) {
  if (names.length === 0) return "";
  const spelled = names.map((name) => [...name]);
  const shortest = Math.min(...spelled.map((name) => name.length));
  const hasLonger = spelled.some((name) => name.length > shortest);
  const positions = Array.from({ length: shortest }, (_, i) => new Set(spelled.map((name) => name[i])));
  const selects = (/** @type {string[]} */ name) => (hasLonger || name.length === shortest) && positions.every((allowed, i) => allowed.has(name[i]));
  if (others.some((name) => selects([...name]))) return "";
  const parts = positions.map((allowed) => (allowed.size === 1 ? [...allowed][0] : `[${[...allowed].join("").replace(/[-^\]]/g, "\\$&")}]`));
  return parts.join("") + (hasLonger ? "*" : "");
}
