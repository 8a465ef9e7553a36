import { api } from "./api.js";
import { Emitter } from "../emitter.js";
import { text } from "./text.js";

const maxCustom = 256; // published fields remembered for completion

/**
 * What conditions may name, as /api/words gives it: variables, kinds of
 * readings with their fields, functions, the broker's zones; and what else the broker has. Event: change.
 */
export class Words extends Emitter {
  variables = []; // {name, type, unit, doc}
  kinds = []; // {name, doc, interfaces, fields: likewise}
  functions = []; // {name, args, doc}
  zones = {}; // name → [[x, y], …], m
  extras = []; // what else there is at /api: replay, roam, …
  /** @type {import("./topics.js").Topic[]} */
  topics = [];
  #custom = new Map(); // published field → type
  #loaded = ""; // the latest answer

  /**
   * Remembers the fields of a custom reading, for completion.
   * @param {{interface: string, reading?: object}} notification
   */
  learn({ interface: interf, reading }) {
    if (interf !== "custom") return;
    for (const [name, v] of Object.entries(reading ?? {})) {
      if (this.#custom.size < maxCustom && !this.field(interf, name)) this.#custom.set(name, v === null ? "number" : typeof v);
    }
  }

  /** Asks the broker; what it does not tell stays empty. */
  async load() {
    try {
      await this.#fetch();
    } catch (error) {
      console.warn("callboard: cannot load condition names and functions:", error.message);
    }
  }

  /** Asks again, because the zones or the ROS topics may have changed. */
  async reload() {
    try {
      await this.#fetch();
    } catch {
      // The broker is unreachable, which the connection's status shows.
    }
  }

  /**
   * Reloads after a restart or failover. No event reports a reloaded configuration, so it also does when the user returns to the window.
   * @param {import("../callboard.js").Client} client
   */
  follow(client) {
    let isFirstAttempt = true; // load covers it
    client.on("status", ({ name }) => {
      if (name === "attached" && !isFirstAttempt) this.reload();
      if (name !== "connecting") isFirstAttempt = false;
    });
    addEventListener("focus", () => { if (client.status.name === "attached") this.reload(); });
  }

  async #fetch() {
    const answer = await api("words");
    if (!answer.ok) return;
    const body = await answer.text();
    if (body === this.#loaded) return;
    const { variables, kinds, functions, zones, extras, topics } = JSON.parse(body);
    this.#loaded = body;
    Object.assign(this, { variables: variables ?? [], kinds: kinds ?? [], functions: functions ?? [], zones: zones ?? {}, extras: extras ?? [], topics: topics ?? [] });
    this.emit("change");
  }

  /** A field of the readings of one of Player's interfaces; null if it is not known. */
  field(interf, name) {
    for (const kind of this.kinds) {
      if (!kind.interfaces.includes(interf)) continue;
      const field = kind.fields.find((f) => f.name === name);
      if (field) return field;
    }
    return null;
  }

  /** The calls that stand for the ROS topics, for completion. */
  get topicNames() {
    return this.topics.map((t) => {
      const call = `topic(${JSON.stringify(t.name)})`;
      return { name: call, insert: call, doc: t.problem, detail: t.type };
    });
  }

  /** All names, for completion: {name, insert, doc, detail}. */
  get names() {
    const fields = this.kinds.flatMap((k) => k.fields.map((f) => ({ name: `${k.name}.${f.name}`, insert: `${k.name}.${f.name}`, doc: f.doc, detail: [f.type, f.unit].filter(Boolean).join(", ") })));
    const variables = this.variables.map((v) => ({ name: v.name, insert: v.name, doc: v.doc, detail: v.type }));
    const functions = this.functions.map((f) => ({ name: f.name, insert: `${f.name}(`, doc: f.doc, detail: `(${f.args})` }));
    const custom = [...this.#custom].map(([name, detail]) => ({ name: `custom.${name}`, insert: `custom.${name}`, doc: text.completion.custom, detail }));
    return [...variables, ...custom, ...this.topicNames, ...fields, ...functions];
  }
}
