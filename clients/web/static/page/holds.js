import { byId, h, setText } from "./dom.js";
import { clock } from "./format.js";
import { holdAllLabel, holdsOf, isHoldAll, standingHolds } from "./holdentries.js";
import { OtherHolds } from "./otherholds.js";
import { text } from "./text.js";

/**
 * @typedef {{robot: string, ok: boolean, error?: {message: string}, warnings?: string[]}} RobotResult
 * @typedef {{client: any, viewer: any, robots: import("./robots.js").Robots, network: import("./network.js").Network, words: import("./words.js").Words, refresh: () => Promise<void>}} Parts
 */
/**
 * The latest Hold all or End Hold all.
 * @typedef {object} Attempt
 * @property {"hold" | "release"} command
 * @property {"waiting" | "sent" | "answered" | "failed"} state a hold is waiting while there is no connection
 * @property {number} clicked ms, Unix
 * @property {number} answered ms, by performance.now
 * @property {string} error
 * @property {RobotResult[]} robots
 * @property {string[]} unreachable brokers
 * @property {string[]} warnings that concern no single robot
 */

const natural = new Intl.Collator("en", { numeric: true }).compare;

/** Returns one line for each message, with the robots that share it. @param {string} heading @param {string[][]} notes robot and message */
export function summarise(heading, notes) {
  /** @type {Map<string, Set<string>>} */
  const groups = new Map();
  for (const [robot, message] of notes) {
    const shared = text.holds.withoutName(message, robot);
    groups.set(shared, (groups.get(shared) ?? new Set()).add(robot));
  }
  return [...groups].map(([message, robots]) => text.holds.note(heading, [...robots].sort(natural), message));
}

/** Takes the button over from earlyhold.js. @returns {number | null} the time of a click that is waiting, in Unix ms */
function takeOverHoldAll() {
  const detail = { clickedAt: null };
  byId("hold-all").dispatchEvent(new CustomEvent("handover", { detail }));
  byId("hold-all").removeAttribute("disabled"); // even if earlyhold.js did not arrive
  return detail.clickedAt;
}

/** Hold all and End Hold all, and the state of the fleet's holds. Only a reply or a recent list of robots counts as evidence. */
export class Holds {
  #parts;
  #others;
  /** @type {Attempt | null} */
  #attempt = null;
  /** @type {Set<string>} the robots listed since the last time without holds; a list omits those of a silent broker */
  #expected = new Set();
  #shownNotes = "";

  /** @param {Parts} parts refresh asks for the list of robots */
  constructor(parts) {
    this.#parts = parts;
    this.#others = new OtherHolds(parts);
    byId("hold-all").addEventListener("click", () => this.#start("hold"));
    byId("release-all").addEventListener("click", () => this.#askToRelease(true));
    byId("release-cancel").addEventListener("click", () => this.#askToRelease(false));
    byId("release-question").addEventListener("keydown", (e) => { if (e.key === "Escape") this.#askToRelease(false); });
    byId("release-confirm").addEventListener("click", (e) => { if (e.detail < 2) this.#start("release"); });
    byId("holds-dismiss").addEventListener("click", () => {
      this.#attempt = null;
      this.#expected.clear();
      this.#show();
    });
    const review = () => {
      if (this.#attempt?.state === "waiting") this.#send(this.#attempt);
      this.#show();
    };
    for (const client of [parts.client, parts.viewer]) client.on("status", review);
    parts.robots.on("listed", () => this.#listed());
    parts.words.on("change", () => this.#show());
    parts.network.on("change", () => this.#show());
    setInterval(review, 1000); // a list becomes stale without an event
    const masthead = byId("masthead");
    new ResizeObserver(() => document.body.style.setProperty("--masthead", `${masthead.offsetHeight}px`)).observe(masthead);
    const earlyClick = takeOverHoldAll();
    if (earlyClick !== null) this.#start("hold", earlyClick);
  }

  /** @param {boolean} asking */
  #askToRelease(asking) {
    byId("release-question").hidden = !asking;
    byId(asking ? "release-cancel" : "release-all").focus();
  }

  /** @param {Attempt["command"]} command @param {number} clicked ms, Unix */
  #start(command, clicked = Date.now()) {
    const { client, viewer } = this.#parts;
    this.#attempt = { command, state: "sent", clicked, answered: Infinity, error: "", robots: [], unreachable: [], warnings: [] };
    this.#send(this.#attempt);
    byId("release-question").hidden = true;
    for (const one of [client, viewer]) if (one.status.name === "waiting") one.connect();
    this.#show();
  }

  /** A hold is repeated on the next connection. A release is not, because it could come as a surprise. @param {Attempt} attempt */
  async #send(attempt) {
    const client = [this.#parts.client, this.#parts.viewer].find((one) => one.status.name === "attached");
    const unanswered = attempt.command === "hold" ? "waiting" : "failed";
    if (!client) {
      attempt.state = unanswered;
      attempt.error = text.drive.detached;
      return;
    }
    attempt.state = "sent";
    try {
      const result = await client.command({ robot: "*", name: attempt.command, label: holdAllLabel });
      if (!Array.isArray(result?.robots)) throw new Error(text.holds.noResults);
      attempt.robots = result.robots;
      attempt.unreachable = result.unreachable ?? [];
      attempt.warnings = result.warnings ?? [];
      attempt.answered = performance.now();
      attempt.state = "answered";
      if (attempt.command === "release") this.#others.setOpen(true);
    } catch (error) {
      const { code, message } = /** @type {Error & {code?: string}} */ (error);
      attempt.state = code === "lost" ? unanswered : "failed";
      attempt.error = code === "forbidden" ? text.drive.forbidden : message;
    }
    this.#show();
    this.#parts.refresh();
  }

  get #missing() { return [...this.#expected].filter((name) => !this.#parts.robots.get(name)); }

  /** Notes the robots to expect, and clears the failures of robots that have confirmed their hold since the reply. */
  #listed() {
    const { robots } = this.#parts;
    if (!robots.all.some((robot) => robot.hold)) this.#expected.clear();
    for (const robot of robots.all) if (robot.holdable) this.#expected.add(robot.name);
    if (this.#attempt?.command === "hold" && robots.listedAt >= this.#attempt.answered) {
      for (const result of this.#attempt.robots) result.ok ||= robots.get(result.robot)?.stoppedByHold === true;
    }
    this.#show();
  }

  /** Returns the problems of the latest attempt. @returns {string[]} */
  #attemptNotes() {
    if (!this.#attempt) return [];
    const { command, state, clicked, error, robots, unreachable, warnings } = this.#attempt;
    if (state === "waiting") return [text.holds.waiting];
    if (state === "failed") return [text.holds.failed(command, clock(clicked), error)];
    return [
      ...unreachable.length > 0 ? [text.holds.unreachable(command, clock(clicked), unreachable)] : [],
      ...warnings.map((warning) => `${text.holds.warning}: ${warning}`),
      ...summarise(text.holds.unconfirmed[command], robots.filter((r) => !r.ok).map((r) => [r.robot, r.error?.message ?? ""])),
      ...summarise(text.holds.warning, robots.flatMap((r) => (r.warnings ?? []).map((warning) => [r.robot, warning]))),
    ];
  }

  /** Returns the problems in the list of robots that the attempt does not report. */
  #listNotes() {
    const reported = new Set(this.#attempt?.robots.filter((r) => !r.ok || r.warnings?.length).map((r) => r.robot));
    const robots = this.#parts.robots.all.filter((robot) => !reported.has(robot.name));
    const unconfirmed = robots.filter((robot) => robot.unreachable || robot.hold?.confirmed === false);
    const moving = this.#parts.robots.all.filter((robot) => robot.movesDespiteHold);
    return [
      ...summarise(text.holds.ineffective, moving.map((robot) => [robot.name, text.holds.moving])),
      ...summarise(text.holds.unconfirmed.hold, this.#missing.map((name) => [name, text.holds.unlisted])),
      ...summarise(text.holds.unconfirmed.hold, unconfirmed.map((robot) => [robot.name, text.holds.cause(robot)])),
      ...summarise(text.holds.warning, robots.filter((robot) => robot.hold?.unstored).map((robot) => [robot.name, text.holds.unstored(robot.hold.unstored)])),
    ];
  }

  /** @param {boolean} anyHeld */
  #summary(anyHeld) {
    const { robots, viewer, network } = this.#parts;
    const attempt = this.#attempt;
    if (attempt?.state === "sent") return text.holds.sending[attempt.command];
    const replyIsNewer = attempt?.state === "answered" && robots.listedAt < attempt.answered;
    if (replyIsNewer) return text.holds.replied(attempt.command, clock(attempt.clicked), attempt.robots.filter((r) => r.ok).length, attempt.robots.length);
    if (!anyHeld && standingHolds(network).length === 0) return "";
    if (viewer.status.name !== "attached" || robots.stale) return text.holds.unknown;
    if (!anyHeld) return text.holds.standing;
    const all = robots.all.filter((robot) => robot.holdable);
    return text.holds.count(all.filter((robot) => robot.stoppedByHold).length, all.filter((robot) => robot.hold?.taken).length, all.length + this.#missing.length);
  }

  /** Offers End Hold all while it may have something to end. */
  #showRelease() {
    const { robots, network } = this.#parts;
    const entries = [...standingHolds(network), ...robots.all.flatMap(holdsOf)];
    const isOffered = entries.some(isHoldAll);
    byId("release-all").hidden = !isOffered;
    if (!isOffered) byId("release-question").hidden = true;
  }

  #show() {
    const anyHeld = this.#parts.robots.all.some((robot) => robot.hold);
    const attemptNotes = this.#attemptNotes();
    const notes = anyHeld ? [...attemptNotes, ...this.#listNotes()] : attemptNotes;
    const summary = this.#summary(anyHeld);
    byId("hold-all").hidden = this.#parts.words.extras.includes("replay");
    this.#showRelease();
    this.#others.show();
    byId("holds").hidden = summary === "" && byId("other-holds-toggle").hidden;
    setText(byId("holds-summary"), summary);
    byId("holds-problems").hidden = notes.length === 0;
    byId("holds-dismiss").hidden = attemptNotes.length === 0 && this.#missing.length === 0;
    setText(byId("holds-dismiss"), this.#attempt?.state === "waiting" ? text.holds.cancel : text.holds.dismiss);
    if (String(notes) === this.#shownNotes) return;
    this.#shownNotes = String(notes);
    byId("holds-notes").replaceChildren(...notes.map((note) => h("p", {}, note)));
  }
}
