import { byId, h, setText } from "./dom.js";
import { clock } from "./format.js";
import { changeHold, describeEntry, holdsOf } from "./holdentries.js";
import { text } from "./text.js";

/** Hold, take and release for the selected robot. They share the drive pad's connection, which a take belongs to. */
export class RobotHold {
  #parts;
  #sent = 0; // commands and selections; only the latest command's answer is shown

  /** @param {import("./holds.js").Parts} parts */
  constructor(parts) {
    this.#parts = parts;
    for (const command of ["hold", "take", "release"]) byId(`robot-${command}`).addEventListener("click", () => this.#send(command));
    parts.robots.on("select", () => {
      this.#sent++;
      setText(byId("robot-hold-answer"), "");
      this.#show();
    });
    parts.robots.on("listed", () => this.#show());
    parts.words.on("change", () => this.#show());
    setInterval(() => this.#show(), 1000); // a list becomes stale without an event
  }

  /** @param {string} name */
  async #send(name) {
    const { client, robots, refresh } = this.#parts;
    const number = ++this.#sent;
    const answer = await changeHold(client, robots.selected, name);
    if (number === this.#sent) setText(byId("robot-hold-answer"), answer);
    refresh();
  }

  #show() {
    const { client, viewer, robots, words } = this.#parts;
    const robot = robots.get(robots.selected);
    byId("robot-holding").hidden = !robot?.holdable || words.extras.includes("replay");
    if (!robot) return;
    const { hold } = robot;
    const state = byId("robot-hold-state");
    state.classList.toggle("holding", hold !== null);
    const isUnknown = viewer.status.name !== "attached" || robots.stale || robot.unreachable;
    const lines = isUnknown ? [] : holdsOf(robot).map((entry) => describeEntry(entry, client.id));
    const list = byId("robot-holds");
    if (list.textContent !== lines.join("")) list.replaceChildren(...lines.map((line) => h("li", {}, line)));
    if (isUnknown) setText(state, text.holds.unknown);
    else if (hold) setText(state, text.holds.describe(hold, hold.by === client.id, clock(hold.since * 1000)));
    else setText(state, text.holds.notHeld);
  }
}
