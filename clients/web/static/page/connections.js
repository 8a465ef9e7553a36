import { Client } from "../callboard.js";
import { api, useSite } from "./api.js";

const returnPeriod = 1000; // ms between attempts to return to the pair
const timeout = 5000; // ms

/** Creates the web UI's clients, and keeps them and /api at the active side of a standby pair. */
export class Connections {
  /** The WebSocket address of the broker that /api goes to. */
  apiBroker;
  #home;
  #token;
  /** @type {Set<Client>} */
  #open = new Set();
  /** @type {string[]} of the pair that served the web UI */
  #sides = [];

  /** @param {string} home the WebSocket of the broker that served the web UI @param {string} [token] */
  constructor(home, token) {
    this.apiBroker = home;
    this.#home = home;
    this.#token = token;
    this.#keepAtPair();
  }

  /** @param {ConstructorParameters<typeof Client>[0]} config */
  create(config) {
    const client = new Client({ ...config, choose: (current, known) => (current ? [] : this.#candidates(known)) });
    client.on("status", (status) => {
      if (status.name === "closed") this.#open.delete(client);
      else this.#open.add(client);
      if (status.name === "attached") this.#noteAttached(client, String(status.url));
      if (status.name === "waiting") this.#noteRefusal(status.error?.message ?? "");
    });
    return client;
  }

  /**
   * Reports whether a client in a broker's list is one of this tab's. An anonymous one is known only by its subscriptions.
   * @param {string} name @param {readonly {id: string, condition: string}[]} [subscriptions]
   */
  owns(name, subscriptions = []) {
    const own = [...this.#open];
    if (name) return own.some((client) => client.id === name);
    return subscriptions.some((listed) => own.some((client) => client.subscriptions.get(listed.id)?.spec.condition === listed.condition));
  }

  closeAll() {
    for (const client of this.#open) client.close();
  }

  /** Puts the pair before other brokers. @param {readonly {url: string}[]} known @returns {string[]} empty: the library chooses */
  #candidates(known) {
    if (this.#sides.length === 0) return [];
    return [...new Set([...this.#sides, ...known.map((broker) => broker.url)])];
  }

  /** @param {Client} client @param {string} url */
  #noteAttached(client, url) {
    const sides = client.welcome?.sides ?? [];
    if (url === this.#home && sides.length > 0) this.#setSides(sides.map((side) => side.url));
    if (url === this.apiBroker || !this.#sides.includes(url)) return;
    this.#directAPI(url);
    // Behind a proxy or a virtual address, the browser may allow a side's WebSocket but not its API.
    api("standby").catch(() => { if (this.apiBroker === url) this.#directAPI(this.#home); });
  }

  /** A standby serves the web UI too, and its refusal names the active side. @param {string} message */
  #noteRefusal(message) {
    const other = /the other is at (wss?:\S+)/.exec(message)?.[1];
    const knowsOnlyHome = [...this.#open].every((client) => !client.welcome);
    if (other && knowsOnlyHome && this.#sides.length === 0) this.#setSides([other]);
  }

  /** @param {string[]} urls */
  #setSides(urls) {
    const { protocol } = new URL(this.#home);
    const usable = urls.filter((url) => url.startsWith(protocol) && URL.canParse(url)); // a token must not leave TLS
    this.#sides = [...new Set([this.#home, ...usable.map((url) => new URL(url).href)])];
  }

  /** @param {string} url */
  #directAPI(url) {
    this.apiBroker = url;
    useSite(this.#siteOf(url));
  }

  /** @param {string} url of a WebSocket */
  #siteOf(url) { return url === this.#home ? null : { url: url.replace(/^ws/, "http"), token: this.#token }; }

  /** A client that reconnects before the takeover is complete ends up at another broker, such as the witness. */
  async #keepAtPair() {
    const strays = [...this.#open].filter(({ status }) => status.name === "attached" && !this.#sides.includes(String(status.url)));
    const active = strays.length > 0 ? await this.#findActiveSide() : null;
    if (active) await Promise.allSettled(strays.map((client) => client.move(active)));
    setTimeout(() => this.#keepAtPair(), returnPeriod);
  }

  /** @returns {Promise<string | null>} */
  #findActiveSide() {
    const answers = this.#sides.map(async (url) => {
      const response = await api("standby", { signal: AbortSignal.timeout(timeout) }, this.#siteOf(url));
      const { active } = await response.json();
      if (!active) throw new Error("callboard: this side is not active");
      return url;
    });
    return Promise.any(answers).catch(() => null);
  }
}
