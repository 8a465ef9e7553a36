import { byId, setText } from "./dom.js";
import { text } from "./text.js";
import { WhyPoll } from "./whypoll.js";

/** The sentence of `callboard why`, in the selected robot's panel. */
export class RobotWhy {
  /** @param {{robots: any, views: any, drive: any}} parts */
  constructor({ robots, views, drive }) {
    const question = () => (robots.selected !== null && byId("robot-why").offsetParent ? { robot: robots.selected } : null);
    const poll = new WhyPoll(question, show);
    robots.on("select", () => poll.update());
    views.on("show", () => poll.update());
    drive.on("started", () => poll.refresh());
    drive.on("stopped", () => poll.refresh());
  }
}

/** @param {import("./whypoll.js").Result | null} result */
function show(result) {
  setText(byId("robot-why-summary"), result?.problem ?? result?.answer?.summary ?? "");
  setText(byId("robot-why-remedy"), result?.answer ? details(result.answer) : "");
  byId("robot-why").classList.toggle("failed", Boolean(result?.problem));
}

/** Returns the further causes, each followed by its own remedy. @param {import("./whypoll.js").Answer} answer */
function details({ summary, reasons }) {
  const sentences = (reasons ?? []).flatMap(({ message, remedy }) => [message && !summary.includes(message) && text.why.also(message), remedy]);
  return sentences.filter(Boolean).join("\n");
}
