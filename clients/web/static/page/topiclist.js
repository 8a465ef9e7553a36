import { byId, h, setText } from "./dom.js";
import { text } from "./text.js";

/** @typedef {{words: any, plot: import("./plot.js").Plot}} Parts */

/** Inserts the start of an expression at the caret, as if it were typed, so that its completions open. @param {string} id @param {string} start */
function type(id, start) {
  const field = /** @type {HTMLInputElement | HTMLTextAreaElement} */ (byId(id));
  field.focus();
  const before = field.value.slice(0, field.selectionStart ?? 0).replace(/topic\("[^"]*"\)\.$/, ""); // replaces the previous click
  field.setRangeText(start, before.length, field.selectionEnd ?? 0, "end");
  field.dispatchEvent(new Event("input", { bubbles: true }));
}

/** Lists the ROS topics of a recording. Each starts a condition or a plot. */
export class TopicList {
  #parts;

  /** @param {Parts} parts */
  constructor(parts) {
    this.#parts = parts;
    parts.words.on("change", () => this.#show());
  }

  #show() {
    const { words } = this.#parts;
    /** @type {import("./topics.js").Topic[]} */
    const topics = words.extras.includes("replay") ? words.topics : [];
    byId("topics").hidden = topics.length === 0;
    setText(byId("topics-count"), String(topics.length));
    byId("topics-list").replaceChildren(...topics.map((topic) => this.#row(topic)));
  }

  /** @param {import("./topics.js").Topic} topic */
  #row({ name, type: messageType, problem }) {
    const about = h("span", { class: "hint" }, problem ? `${messageType}: ${problem}` : messageType);
    if (problem) return h("li", { "data-topic": name }, h("code", {}, name), about);
    const start = `topic(${JSON.stringify(name)}).`;
    const startPlot = () => {
      this.#parts.plot.prepare();
      type("plot-expression", start);
    };
    const conditionLabel = text.topics.condition(name);
    return h("li", { "data-topic": name },
      h("button", { type: "button", class: "word", title: conditionLabel, "aria-label": conditionLabel, onclick: () => type("condition", start) }, name),
      about,
      h("button", { type: "button", class: "quiet", "aria-label": `${text.topics.plot} ${name}`, onclick: startPlot }, text.topics.plot));
  }
}
