import { Client } from "../callboard.js";
import { api, useSite } from "./api.js";

const returnPeriod = 1000; // ms between attempts to gather the clients
const timeout = 5000; // ms

/** Creates the web UI's clients, and keeps them and /api at one broker: in a standby pair, at the active side. */
export class Connections {
  #home;
  #homeID = ""; // of the broker that served the web UI
  #followed; // the WebSocket address that /api was last directed to
  #token;
  /** @type {Set<Client>} oldest first */
  #open = new Set();
  /** @type {string[]} of the pair that served the web UI */
  #sides = [];

  /** @param {string} home the WebSocket of the broker that served the web UI @param {string} [token] */
  constructor(home, token) {
    this.#home = home;
    this.#followed = home;
    this.#token = token;
    this.#gatherPeriodically();
  }

  /** @param {ConstructorParameters<typeof Client>[0]} config */
  create(config) {
    /** @type {Client} */
    const client = new Client({ ...config, selfPaced: true, token: () => this.#token, choose: (current) => (current ? [] : this.#candidates(client)) });
    this.#open.add(client);
    client.on("status", (status) => {
      if (status.name === "closed") this.#open.delete(client);
      else this.#open.add(client);
      if (status.name === "attached") this.#noteAttached(client, status.url);
      if (status.name === "waiting") this.#noteRefusal(status.error?.message ?? "");
      this.#followLeader();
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

  get #attached() { return [...this.#open].filter(({ status }) => status.name === "attached"); }

  /** The client whose broker the others and /api use. @returns {Client | undefined} */
  get #leader() { return this.#attached.find((client) => this.#isAtPair(client)) ?? this.#attached[0]; }

  /** @param {Client} client */
  #isAtPair(client) { return this.#sides.includes(urlOf(client)); }

  /** Puts the leader's broker and the pair before other brokers. @param {Client} client @returns {string[]} empty: the library chooses */
  #candidates(client) {
    const leader = this.#leader;
    const preferred = leader ? [urlOf(leader), ...this.#sides] : this.#sides;
    if (preferred.length === 0 && client.welcome) return [];
    const known = [client, ...this.#open].flatMap((one) => one.known.map((broker) => broker.url));
    return [...new Set([...preferred, ...known])];
  }

  /** @param {Client} client @param {string} url */
  #noteAttached(client, url) {
    if (url !== this.#home) return;
    this.#homeID = brokerOf(client);
    const sides = client.welcome?.sides ?? [];
    if (sides.length > 0) this.#setSides(sides.map((side) => side.url));
    const mayFailOver = sides.length > 0 || (client.welcome?.brokers ?? []).some(({ id }) => id !== this.#homeID);
    if (mayFailOver) this.#learnToken();
  }

  /** A standby serves the web UI too, and its refusal names the active side. @param {string} message */
  async #noteRefusal(message) {
    const other = /the other is at (wss?:\S+)/.exec(message)?.[1];
    const knowsOnlyHome = [...this.#open].every((client) => !client.welcome);
    if (!other || !knowsOnlyHome || this.#sides.length > 0) return;
    await this.#learnToken();
    if (this.#token !== undefined && this.#sides.length === 0) this.#setSides([other]);
  }

  /** A browser sends the password of its sign-in dialog to one broker only, and hides it from scripts. That broker returns it. */
  async #learnToken() {
    if (this.#token !== undefined) return;
    try {
      const response = await api("token", { signal: AbortSignal.timeout(timeout) }, null);
      if (response.status >= 500) return; // a proxy's answer for a broker that is unreachable
      this.#token = response.ok ? (await response.json()).token : "";
    } catch {
      // The broker is unreachable. The next connection to it asks again.
    }
  }

  /** @param {string[]} urls */
  #setSides(urls) {
    const { protocol } = new URL(this.#home);
    const usable = urls.filter((url) => url.startsWith(protocol) && URL.canParse(url)); // a token must not leave TLS
    this.#sides = [...new Set([this.#home, ...usable.map((url) => new URL(url).href)])];
  }

  #followLeader() {
    const leader = this.#leader;
    if (!leader) return;
    const isHome = this.#sides.length === 0 && brokerOf(leader) === this.#homeID; // perhaps under another address
    const url = isHome ? this.#home : urlOf(leader);
    if (url === this.#followed) return;
    this.#followed = url;
    useSite(this.#siteOf(url));
    // Behind a proxy or a virtual address, the browser may allow a side's WebSocket but not its API.
    if (this.#sides.includes(url)) api("standby").catch(() => { if (this.#followed === url) useSite(null); });
  }

  /** @param {string} url of a WebSocket */
  #siteOf(url) { return url === this.#home ? null : { url: url.replace(/^ws/, "http"), token: this.#token }; }

  /** Clients fail over one by one. They may end up at different brokers, or at a witness before the takeover is complete. */
  async #gatherPeriodically() {
    const outsiders = this.#attached.filter((client) => !this.#isAtPair(client));
    const activeSide = outsiders.length > 0 ? await this.#findActiveSide() : null;
    const leader = this.#leader;
    const strays = activeSide ? outsiders : this.#attached.filter((client) => brokerOf(client) !== brokerOf(leader));
    await Promise.allSettled(strays.map((client) => client.move(activeSide ?? urlOf(leader))));
    setTimeout(() => this.#gatherPeriodically(), returnPeriod);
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

/** Returns the WebSocket address that a client is attached to, or "". @param {Client} [client] */
function urlOf(client) { return client?.status.name === "attached" ? client.status.url : ""; }

/** Returns the ID of the broker that a client is attached to, or "". @param {Client} [client] */
function brokerOf(client) { return client?.status.name === "attached" ? client.status.broker : ""; }
