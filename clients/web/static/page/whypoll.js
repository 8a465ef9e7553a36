import { api } from "./api.js";
import { text } from "./text.js";

/** @typedef {{robot: string, condition?: string}} Question */
/** @typedef {{text: string, value: boolean | null, detail: string}} Term */
/** @typedef {{summary: string, reasons: {message?: string, remedy?: string}[] | null, terms: Term[] | null}} Answer */
/** @typedef {{question: Question, answer?: Answer, problem?: string}} Result it has an answer or a problem */

const period = 1000; // ms from an answer to the next request
const quickPeriod = 200; // ms, instead of period after a refresh
const quickRequests = 8; // they cover the time in which a robot starts or brakes
const timeout = 5000; // ms

/** @param {Question} question @param {AbortSignal} signal @returns {Promise<Result>} */
async function ask(question, signal) {
  try {
    const response = await api("why", { method: "POST", body: JSON.stringify(question), signal });
    if (response.ok) return { question, answer: await response.json() };
    const refusal = await response.json().catch(() => null); // a proxy answers with HTML
    return { question, problem: text.why.refused(refusal?.message ?? `HTTP ${response.status}`) };
  } catch {
    return { question, problem: text.why.noAnswer };
  }
}

/** Repeats a question to POST /api/why while the tab is visible, with at most one request in flight. */
export class WhyPoll {
  #question;
  #show;
  #key = "null"; // the current question, as JSON
  #timer = 0;
  #version = 0; // an answer to an earlier version is outdated
  #quickRequestsLeft = 0;
  /** @type {AbortController | null} */
  #inFlight = null;

  /**
   * @param {() => Question | null} question null: there is nothing to ask
   * @param {(result: Result | null) => void} show null: the previous result no longer applies
   */
  constructor(question, show) {
    this.#question = question;
    this.#show = show;
    document.addEventListener("visibilitychange", () => this.update());
    setInterval(() => this.update(), period);
  }

  /** If the question has changed, drops the previous result and asks at once. */
  update() {
    const key = JSON.stringify(document.hidden ? null : this.#question());
    if (key === this.#key) return;
    this.#key = key;
    this.#restart();
  }

  /** Drops a result that a command has outdated, and asks at once and then more often for a while. */
  refresh() {
    this.#quickRequestsLeft = quickRequests;
    this.#restart();
  }

  #restart() {
    this.#version++;
    this.#show(null);
    if (this.#inFlight) this.#inFlight.abort();
    else this.#poll();
  }

  async #poll() {
    clearTimeout(this.#timer);
    const question = JSON.parse(this.#key);
    if (!question) return;
    const request = new AbortController();
    this.#inFlight = request;
    const version = this.#version;
    const deadline = setTimeout(() => request.abort(), timeout);
    const result = await ask(question, request.signal);
    clearTimeout(deadline);
    this.update();
    this.#inFlight = null;
    const outdated = version !== this.#version;
    if (!outdated) this.#show(result);
    this.#timer = window.setTimeout(() => this.#poll(), outdated ? 0 : this.#nextPeriod());
  }

  #nextPeriod() {
    if (this.#quickRequestsLeft === 0) return period;
    this.#quickRequestsLeft--;
    return quickPeriod;
  }
}
