import { Emitter } from "../emitter.js";
import { throttled } from "./dom.js";
import { comparisons, hasSeveralTerms, isEnclosed } from "./expression.js";
import { text } from "./text.js";

/** @import { Client, Notification, Subscription } from "../callboard.js" */

const maxShown = 8; // robots, one per theme colour
const maxSubscribed = 16; // robots, including those that were shown before
export const byName = new Intl.Collator("en", { numeric: true }).compare;

/**
 * Has the broker evaluate one expression for the robots of a plot, on a connection of its own.
 * Events: value {notification, value}, robots, gap, problem (a message).
 */
export class PlotFeed extends Emitter {
  expression = "";
  #numeric = ""; // expression as a number
  /** @type {Set<string>} the robots that have sent the readings that the expression needs */
  available = new Set();
  /** @type {string[]} the robots that the plot draws */
  shown = [];
  /** @type {Map<string, Promise<Subscription | void>>} by robot, oldest first */
  subscribed = new Map();
  #client;
  #selected;
  #closed = false;
  #delivering = false;
  #error = (/** @type {Error} */ error) => { if (!this.#closed) this.emit("problem", message(error)); };

  /** @param {Client} client @param {() => string | null} selected the robot to prefer */
  constructor(client, selected) {
    super();
    this.#client = client;
    this.#selected = selected;
    client.on("gap", () => { this.emit("gap"); });
    client.connect();
  }

  /**
   * @param {string} source a numeric expression or a condition. A single comparison with a constant gives the compared number, unless it is in parentheses.
   * @param {string[]} robots patterns
   * @param {string} typed the text of which source is a part
   * @throws {Error} with the position in typed, if it has one
   */
  async start(source, robots, typed) {
    // Checked unwrapped first, so that errors refer to the text as typed.
    const check = await this.#client.subscribe({ condition: "false", select: { value: typed }, robots });
    await check.unsubscribe();
    const choose = throttled(200, () => this.choose());
    const notify = (/** @type {Notification} */ n) => {
      this.available.add(n.robot);
      choose();
    };
    const isPlottedWhole = hasSeveralTerms(source) || isEnclosed(source);
    const outside = !isPlottedWhole && comparisons(source).map((c) => c.expression).find((e) => !e.startsWith("#"));
    const candidates = (outside ? [source, outside] : [source]).map((expression) => ({ expression, numeric: expression }));
    candidates.push({ expression: source, numeric: `(${source}\n) ? 1 : 0` });
    for (const { expression, numeric } of candidates) {
      this.expression = expression.trim();
      this.#numeric = numeric;
      try {
        await this.#client.subscribe({ ...this.#spec(robots), trigger: "rising" }, { notify, error: this.#error });
        return;
      } catch (error) {
        if (/** @type {{code?: string}} */ (error).code !== "bad_condition") throw error;
      }
    }
    throw new Error(text.plot.notNumeric);
  }

  /** Starts the value events. Until then, the feed only finds its robots, so that no first value is lost. */
  deliver() {
    this.#delivering = true;
    this.choose();
  }

  /** Shows the selected robot and the first others by name. A robot that loses its place stays subscribed, so that it returns with all its values. */
  choose() {
    if (this.#closed || !this.#delivering) return;
    const selected = this.#selected();
    const ranked = [...this.available].sort((a, b) => Number(b === selected) - Number(a === selected) || byName(a, b));
    this.shown = ranked.slice(0, maxShown);
    const displaced = ranked.slice(maxShown, maxShown + 1).filter((robot) => this.subscribed.has(robot)); // it returns first
    const newestFirst = [...this.subscribed.keys()].reverse();
    const wanted = [...new Set([...this.shown, ...displaced, ...newestFirst])].slice(0, maxSubscribed);
    for (const [robot, subscription] of this.subscribed) {
      if (wanted.includes(robot)) continue;
      this.subscribed.delete(robot);
      this.emit("gap");
      subscription.then((s) => s?.unsubscribe()).catch(this.#error);
    }
    for (const robot of wanted.filter((name) => !this.subscribed.has(name))) {
      this.subscribed.set(robot, this.#client.subscribe(this.#spec([robot.replace(/[?[\]\\]/g, "*")]), {
        notify: (notification, { values }) => {
          if (notification.robot === robot && this.subscribed.has(robot)) this.emit("value", { notification, value: values?.value });
        },
        error: this.#error,
      }).catch(this.#error));
    }
    this.emit("robots");
  }

  close() {
    this.#closed = true;
    this.subscribed.clear();
    this.#client.close();
  }

  /**
   * The condition is always true. Naming the expression in it makes the broker require
   * a number, and test only the readings that the expression depends on.
   * @param {string[]} robots
   */
  #spec(robots) {
    return { condition: `true || (${this.#numeric}\n) > 0`, select: { value: this.#numeric }, robots, initial: true };
  }
}

/** @param {Error} error @returns {string} its message without the name of the selected value */
export function message(error) { return error.message.replace(/^select value: /, ""); }
