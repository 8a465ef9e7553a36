import { byId, setText } from "./dom.js";
import { WhyPoll } from "./whypoll.js";

/** The sentence of `callboard why`, in the selected robot's panel. */
export class RobotWhy {
  /** @param {{robots: any, views: any}} parts */
  constructor({ robots, views }) {
    const question = () => (robots.selected !== null && byId("robot-why").offsetParent ? { robot: robots.selected } : null);
    const poll = new WhyPoll(question, show);
    robots.on("select", () => poll.update());
    views.on("show", () => poll.update());
  }
}

/** @param {import("./whypoll.js").Result | null} result */
function show(result) {
  setText(byId("robot-why-summary"), result?.problem ?? result?.answer?.summary ?? "");
  setText(byId("robot-why-remedy"), result?.answer?.reasons?.find((reason) => reason.remedy)?.remedy ?? "");
  byId("robot-why").classList.toggle("failed", Boolean(result?.problem));
}
