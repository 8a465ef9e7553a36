import { api } from "./api.js";
import { Backlogs } from "./backlog.js";
import { byId, setText } from "./dom.js";
import { coverCounter } from "./covercount.js";
import { count, plural, rate, since, size } from "./format.js";
import { Grid } from "./grid.js";
import { summarise } from "./options.js";
import { text } from "./text.js";
import { Traffic } from "./traffic.js";

const period = 1000; // ms between looks, while somebody looks
const natural = new Intl.Collator("en", { numeric: true }).compare;

/**
 * What the brokers do: everybody's subscriptions and how far behind each client
 * is, queues of tasks, brokers, links, routes, hand-overs, islands, and the pair
 * that this broker is a side of.
 */
export class Fleet {
  #client;
  #connections;
  #network;
  #robots;
  #views;
  #traffic = new Traffic();
  #backlogs = new Backlogs();
  #subscriptions = [];
  #standing = null; // what /api/standby gives, where there is a pair
  #grids = {};
  #failed = "";

  constructor({ client, connections, network, robots, views }) {
    this.#client = client;
    this.#connections = connections;
    this.#network = network;
    this.#robots = robots;
    this.#views = views;
    for (const name of ["subscriptions", "queues", "brokers", "links", "routes", "moves"]) this.#grids[name] = new Grid(byId(`fleet-${name}`), text.fleet.columns[name]);
    byId("fleet-filter").addEventListener("input", () => this.#show());
    views.on("show", () => this.#look());
    setInterval(() => this.#look(), period);
  }

  async #look() {
    if (this.#views.current !== "fleet" || document.hidden || this.#client.status.name !== "attached") return;
    try {
      this.#subscriptions = (await this.#client.list("subscriptions")) ?? [];
      this.#standing = this.#client.welcome?.sides?.length ? await this.#askPair() : null;
      this.#failed = "";
    } catch (error) {
      this.#failed = error.message;
    }
    this.#show();
  }

  async #askPair() {
    const answer = await api("standby");
    return answer.ok ? answer.json() : null; // a token may see some robots only
  }

  #show() {
    const now = Date.now();
    const brokers = this.#network.objects;
    this.#traffic.tidy(now);
    const fill = (name, rows) => this.#grids[name].show(this.#filtered(rows));
    fill("subscriptions", this.#clients(brokers, now));
    fill("queues", this.#queues(brokers));
    fill("brokers", brokers.map((b) => this.#broker(b)));
    fill("links", brokers.flatMap((b) => this.#links(b, now)));
    fill("routes", this.#routes(brokers));
    fill("moves", this.#network.moves.map((m, i) => ({ key: `${m.client} ${m.at}`, cells: [m.client, `${m.from} → ${m.to}`, since((performance.now() - m.at) / 1000)], at: i })));
    this.#showBehind(brokers);
    setText(byId("fleet-islands"), this.#islands());
    byId("fleet-islands").hidden = !this.#islands();
    setText(byId("fleet-pair"), this.#standing ? text.fleet.pair(this.#standing) : "");
    byId("fleet-pair").hidden = !this.#standing;
    setText(byId("fleet-problem"), this.#failed);
    byId("fleet-problem").hidden = !this.#failed;
  }

  /**
   * Names the brokers for which readings wait, or recently did, and those with a failing disk or missing lists.
   * @param {{id: string, disk_error?: string, unlisted?: string[], behind?: {seconds: number, worst: number, caught_up: number}}[]} brokers
   */
  #showBehind(brokers) {
    const slow = brokers.filter((b) => b.behind);
    const unlisted = brokers.filter((b) => b.unlisted);
    const unwritable = brokers.filter((b) => b.disk_error);
    const sentences = [
      ...unwritable.map((b) => text.fleet.brokerDisk(b.id, b.disk_error)),
      ...slow.map((b) => text.fleet.brokerBehind(b.id, b.behind)),
      ...unlisted.map((b) => text.fleet.brokerUnlisted(b.id, b.unlisted)),
    ];
    const note = byId("fleet-behind");
    setText(note, sentences.join(" "));
    note.classList.toggle("bad", unwritable.length > 0 || unlisted.length > 0 || slow.some((b) => b.behind.seconds > 0));
    note.hidden = sentences.length === 0;
  }

  /** Rows that have the filter's words. */
  #filtered(rows) {
    const words = byId("fleet-filter").value.toLowerCase().split(/\s+/).filter(Boolean);
    if (!words.length) return rows;
    return rows.filter((r) => {
      const all = [...r.cells, r.also ?? ""].join(" ").toLowerCase();
      return words.every((w) => all.includes(w));
    });
  }

  /** A row for each client with what it is behind, and below it one for each of its subscriptions. */
  #clients(brokers, now) {
    const clients = new Map(); // key → {name, broker, remote, attached, since, sequences, subscriptions}
    // A broker keeps listing a client that has roamed away, and the two lists are taken at different times.
    const know = (o, broker) => {
      const key = `${o.client} ${broker} ${o.remote ?? ""}`;
      const id = o.client || key;
      if (!clients.has(id)) clients.set(id, { key, name: o.client, broker, remote: o.remote ?? "", attached: o.attached, since: o.since, sequences: o.sequences ?? [], subscriptions: [] });
      return clients.get(id);
    };
    const sessions = brokers.flatMap((b) => (b.sessions ?? []).map((s) => ({ ...s, broker: b.id })));
    sessions.sort((a, b) => Number(!a.attached) - Number(!b.attached) || b.attachment - a.attachment);
    for (const s of sessions) if (s.client || s.subscriptions) know(s, s.broker);
    for (const s of this.#subscriptions) {
      const c = know(s, s.broker);
      if (s.broker === c.broker && c.subscriptions[0]?.broker !== c.broker) c.subscriptions = [];
      if (s.broker === (c.subscriptions[0] ?? s).broker) c.subscriptions.push(s);
    }
    const covered = coverCounter(this.#robots.all.map((/** @type {{name: string}} */ robot) => robot.name));
    const rows = [];
    for (const c of [...clients.values()].sort((a, b) => Number(!a.name) - Number(!b.name) || natural(a.key, b.key))) {
      const sum = (f) => c.sequences.reduce((all, s) => all + (f(s) ?? 0), 0);
      const given = sum((s) => s.last);
      const behind = this.#backlogs.behind(c, this.#network.listedAt);
      const speed = this.#traffic.rate(c.key, given, this.#network.listedAt);
      const isThisTab = this.#connections.owns(c.name, c.subscriptions);
      const feedsMap = !c.name && c.subscriptions.some((s) => s.id.startsWith("page."));
      // The header shows the web UI's own lag. A client that is away, such as a closed tab, only has notifications waiting.
      const showsLag = c.attached && !isThisTab && !feedsMap;
      const lag = !showsLag ? "" : behind === 0 ? text.fleet.none : text.fleet.behind(behind, speed);
      const name = isThisTab && c.name ? text.fleet.ownClient(c.name) : c.name || text.fleet.nameless(c.remote);
      rows.push({ key: c.key, kind: c.attached ? "client" : "client away", also: c.subscriptions.map((s) => s.condition).join(" "), cells: [name, c.broker, c.attached ? text.fleet.attached : text.fleet.away(c.since ? now / 1000 - c.since : null), speed === null ? "" : rate(speed), lag, count(sum((s) => s.waiting))] });
      for (const s of c.subscriptions.sort((a, b) => natural(a.id, b.id))) {
        rows.push({ key: `${c.key}\n${s.id}`, kind: s.failed ? "below failed" : "below", also: name, cells: [s.condition, s.id, [...summarise(s), s.failed ? text.fleet.failed : text.fleet.covers(covered(s))].join(" · ")] });
      }
    }
    this.#backlogs.forgetBefore(this.#network.listedAt);
    return rows;
  }

  #queues(brokers) {
    return brokers.flatMap((b) => (b.queues ?? []).map((q) => {
      const key = `queue ${b.id} ${q.name}`;
      return { key, cells: [q.name, b.id, q.declared ? text.fleet.declared : text.fleet.passing, count(q.waiting), q.waiting ? since(q.oldest) : "", count(q.in_hand), text.fleet.servers(q.servers, q.away), rate(q.rate), count(q.ended)] };
    })).sort((a, b) => natural(a.cells[0], b.cells[0]));
  }

  #broker(b) {
    if (!b.source) return { key: b.id, kind: "failed", cells: [b.id, b.url, "", "", "", "", "", "", b.error || text.fleet.silent] };
    const names = this.#robots.readBy(b.id);
    const notes = [b.here ? text.fleet.here : "", b.registry === b.id ? text.fleet.registry : "", b.gave_way ? text.fleet.gaveWay(b.gave_way) : "", names.length ? text.fleet.reads(names) : ""].filter(Boolean);
    return { key: b.id, also: names.join(" "), cells: [b.id, b.url, `${count(b.up)}/${count(b.robots)}`, `${count(b.attached)}/${count(b.clients)}`, count(b.subscriptions), count(b.waiting), count(b.lost), `${size(b.memory)}/${size(b.memory_limit)}`, notes.join(", ")] };
  }

  /** What a broker says of its neighbours, and how each gets what others want too. */
  #links(b, now) {
    return (b.neighbours ?? []).map((n) => {
      const key = `link ${b.id} ${n.id}`;
      const [sent, received] = ["sent", "received"].map((way) => this.#traffic.rate(`${key} ${way}`, n[way] ?? 0, this.#network.listedAt));
      const state = n.up ? text.fleet.up(n.since ? now / 1000 - n.since : null) : text.fleet.down(n.problem);
      return { key, kind: n.up ? "" : "failed", cells: [`${b.id} → ${n.id}`, state, sent === null ? "" : `${size(sent)}/s`, received === null ? "" : `${size(received)}/s`, size(n.waiting ?? 0), n.cost ? String(n.cost) : "", text.fleet.way(n.segment, n.segment?.since ? now / 1000 - n.segment.since : null)] };
    });
  }

  #routes(brokers) {
    const clients = [...new Set(brokers.flatMap((b) => (b.routes ?? []).map((r) => r.client)))].sort(natural);
    return clients.flatMap((client) => this.#network.paths(client).map((path, i) => {
      const acknowledged = Math.max(0, ...brokers.flatMap((b) => (b.routes ?? []).filter((r) => r.client === client && r.from === path[0]).map((r) => r.num ?? 0)));
      return { key: `route ${client} ${i}`, cells: [client || text.fleet.unnamed, path.join(" → "), count(acknowledged)] };
    }));
  }

  /** Brokers that reach each other, if there are several such groups. */
  #islands() {
    const ids = this.#network.brokers.map((b) => b.id);
    const island = new Map(ids.map((id) => [id, id]));
    const root = (id) => (island.get(id) === id ? id : root(island.get(id)));
    for (const { a, b, up } of this.#network.links()) if (up) island.set(root(a), root(b));
    const groups = Object.values(Object.groupBy(ids, root));
    return groups.length > 1 ? text.fleet.islands(plural(groups.length, "island"), groups) : "";
  }
}
