import { CallboardError } from "./errors.js";

export const requestPrefix = "~"; // of the ids of commands and lists, which share those of subscriptions

/** Commands and lists, and their answers. */
export class Requests {
  #commands;
  #pending = new Map(); // id → {call, resolve, reject, done}
  #counter = 0;

  constructor(commands) { this.#commands = commands; }

  /** Sends a message in its turn, and resolves with its reply. */
  ask(message, signal) {
    if (signal?.aborted) return Promise.reject(signal.reason);
    const id = requestPrefix + ++this.#counter;
    const r = {};
    const answer = new Promise((resolve, reject) => Object.assign(r, { resolve, reject }));
    r.done = answer.catch(() => {});
    r.call = this.#commands.add({ ...message, id }, (error) => this.#fail(id, error));
    this.#pending.set(id, r);
    signal?.addEventListener("abort", () => this.#fail(id, signal.reason));
    return answer;
  }

  detached() {
    for (const [id, { call }] of this.#pending) {
      if (call.message.op === "list") this.#commands.repeat(call); // asking twice does no harm
      else if (call.wasSent) this.#fail(id, new CallboardError({ code: "lost", message: "the connection was lost before the reply arrived" }));
    }
  }

  /** Answers all that wait. */
  end(error) {
    for (const id of this.#pending.keys()) this.#fail(id, error);
  }

  /** Takes a reply; false if it answers none of these. */
  replied({ id, ok, result, error, unlisted }) {
    if (!ok) return this.#fail(id, new CallboardError({ message: "the broker gave no reason", ...error, id }));
    return this.#answer(id, (r) => r.resolve(r.call.message.op === "list" ? { items: result ?? null, unlisted: unlisted ?? [] } : result ?? null));
  }

  failed(error) { return this.#fail(error.id, error); }

  #fail(id, error) {
    return this.#answer(id, (r) => {
      r.reject(error);
      this.#commands.failed(r.call, error);
    });
  }

  #answer(id, how) {
    const r = this.#pending.get(id);
    if (!r) return false;
    this.#commands.withdraw(r.call);
    how(r);
    return this.#pending.delete(id);
  }

  /** Resolves when none that was sent waits for its answer, or after so many ms. The queue waits for the next connection. */
  async settled(ms) {
    this.#commands.pause();
    const all = [...this.#pending.values()].filter((r) => r.call.wasSent).map((r) => r.done);
    if (all.length > 0) await Promise.race([Promise.all(all), new Promise((resolve) => { setTimeout(resolve, ms); })]);
    setTimeout(() => this.#commands.resume()); // after the caller has ended the connection, if it does
  }
}
