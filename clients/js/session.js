import { Acknowledger } from "./acks.js";
import { Belief, apply, retract, withinLimits } from "./belief.js";
import { Commands } from "./commands.js";
import { CallboardError, unavailable } from "./errors.js";
import { Lateness } from "./lateness.js";
import { Latest } from "./latest.js";
import { Lease } from "./lease.js";
import { checkSize, isBelief, isState, previousSession, read, violation } from "./messages.js";
import { notificationOf } from "./notification.js";
import { Polls } from "./polls.js";
import { Publisher } from "./publish.js";
import { Requests, requestPrefix } from "./requests.js";
import { Robots } from "./robots.js";
import { Sequences } from "./sequences.js";
import { Servers } from "./serve.js";
import { Terms } from "./sides.js";
import { Subscription } from "./subscription.js";
import { Tasks } from "./tasks.js";
import { groupOf } from "./unread.js";

const maxFirst = 64 << 10; // bytes that a hello may have of a client whose token is not known yet
const maxUnanswered = 16; // hellos without a number that are remembered
const unansweredFor = 5 * 60_000; // ms that each is
const leastProtocol = 2; // of a broker that this library can use
const defaultWindow = 1024; // if a welcome names none
const maxSources = 1 << 16; // that a broker may name

/** What goes on over connections: who this is, what is subscribed, how far each source is. */
export class Session {
  greeted = false; // hello was said over the connection
  attached = false; // and answered
  welcome = null; // the last one
  /** @type {CallboardError | null} why the client has ended, until it connects again */
  #endedBy = null;
  keepsBacklog = false; // an earlier process took notifications, so unread ones are neither acknowledged nor dropped
  subscriptions = new Map();
  /** @type {Set<string>} the IDs of the subscriptions that have a `notify` handler */
  withHandler = new Set();
  terms = new Terms();
  publisher = new Publisher(randomId());
  lease = new Lease((m) => this.send(m), (m) => this.#commands.date(m));
  polls = new Polls((m) => this.send(m), (answer) => this.#queue.usingReserve(answer));
  /** @type {Lateness} */
  lateness;
  /** @type {Latest} */
  latest;
  tasks;
  servers;
  #config;
  #queue = null;
  #connection = null;
  #welcomed = null; // called once the broker has taken this client
  #identity = { client: "", session: "", attachment: 0 };
  #fresh = true; // no hello has been answered by a welcome yet
  #tried = 0; // the highest attachment before the newest hello
  #robots = new Robots();
  #belief = null; // null: unknown, or the client is anonymous
  #unanswered = []; // ms, when hellos without a number were said that got no answer: a broker may take each late
  #unnumbered = false; // the newest hello is the last of them
  #random = false; // nobody comes back to the client id
  #sequences = new Sequences();
  #stored = new Map(); // id → spec, that a stored session has and nobody has asked for yet
  #commands = new Commands((m) => {
    this.lease.noteSent(m);
    this.send(m);
  });
  #requests = new Requests(this.#commands);
  #acks;

  constructor(config) {
    this.#config = config;
    this.lateness = new Lateness(!config.selfPaced);
    this.latest = new Latest(config.ackDelay, (item) => this.#queue.withdraw(item), (item) => this.#releaseOverdue(item));
    this.tasks = new Tasks((m) => this.send(m), !config.anonymous, this.#commands);
    this.servers = new Servers((m) => this.send(m), !config.anonymous, config.cbor);
    this.#acks = new Acknowledger({ config, sequences: this.#sequences, send: (acks) => this.#acknowledge(acks) });
    const left = config.resume ?? config.store?.load() ?? null;
    const state = isState(left) && (!config.client || config.client === left.client) ? left : null;
    if (config.anonymous) return;
    this.#random = !config.client && !state && !config.store;
    this.#identity.client = config.client || state?.client || randomId();
    this.#unanswered = state?.unanswered ?? [];
    this.#belief = new Belief();
    if (!state?.session) return;
    this.#identity.session = state.session;
    this.#identity.attachment = state.attachment || 0;
    this.#belief = isBelief(state.belief) ? new Belief(state.belief) : null;
    this.#sequences.restore(state.num, state.belief?.cursors);
    this.keepsBacklog = Object.values(state.num ?? {}).some((num) => num > 0);
    this.#robots = new Robots(state);
    this.terms.restore(state.terms);
    for (const spec of state.subscriptions ?? []) {
      if (config.resume) this.subscriptions.set(spec.id, this.#restored(spec));
      else this.#stored.set(spec.id, spec);
    }
  }

  #restored(spec, handlers) {
    const s = new Subscription(this, spec, handlers);
    s.confirmed = true;
    return s;
  }

  set queue(queue) { this.#queue = queue; } // that events go into
  get connection() { return this.#connection; }
  get identity() { return this.#identity; }
  /** @returns {Record<string, number>} by source */
  get handledNumbers() { return this.#sequences.numbers(); }
  get received() { return this.#sequences.cursors("received"); }

  /** What a later program needs to go on from here. */
  state() {
    const { client, session, attachment } = this.#identity;
    return {
      client, session, attachment, num: this.#sequences.numbers(), ...this.#robots.handled.fields(),
      subscriptions: this.#confirmed(), unanswered: this.#unanswered, terms: this.terms.all(), ...this.#beliefAt("handled"),
    };
  }

  /**
   * @param {import("./belief.js").Stage} stage
   * @returns {{belief?: import("./belief.js").Fields}}
   */
  #beliefAt(stage) { return this.#belief ? { belief: this.#belief.fields(stage, this.#sequences.cursors(stage), this.#confirmed()) } : {}; }

  #confirmed() { return [...this.subscriptions.values()].filter((s) => s.confirmed && !s.ending).map((s) => s.spec); }

  save() { this.#config.store?.save(this.state()); }

  /** Whether hello may be too large for a client whose token is not known yet. */
  get large() {
    const { num, subscriptions } = this.state();
    return JSON.stringify([num, this.#robots.come.fields(), subscriptions, this.#beliefAt("received")]).length > maxFirst / 4; // of characters that may have 4 bytes
  }

  send(message) { this.#connection?.send(message); }

  /** Says hello; welcomed is called once the broker has taken this client. */
  hello(connection, welcomed) {
    this.#connection = connection;
    this.#welcomed = welcomed;
    connection.suspending = () => this.lease.suspend();
    this.#belief?.forget(this.#stored.keys(), this.subscriptions.size === 0);
    this.#stored.clear();
    connection.send(this.#hello(connection.url));
    this.greeted = true;
    for (const s of [...this.subscriptions.values()]) s.greeted();
    this.servers.greeted();
    this.tasks.greeted();
    this.save();
  }

  #hello(url) {
    const { token, window, linger } = this.#config;
    const subscriptions = this.#confirmed();
    const tasks = this.#identity.client ? [...this.tasks.words(), ...this.servers.words()] : [];
    const term = this.terms.of(url);
    return {
      op: "hello", clock: true, announce: true, ...this.#who(), ...(token && { token }), ...(term && { term }), ...(window && { window }), ...(linger && { linger }),
      ...(subscriptions.length > 0 && { subscriptions, blind: true }), ...(tasks.length > 0 && { tasks }), ...this.publisher.hello(), ...this.lease.hello(),
    };
  }

  /** What a connection says that only listens at a side of a pair of brokers. */
  listens(url) {
    const { token } = this.#config;
    const term = this.terms.of(url);
    return { op: "hello", standby: true, ...(token && { token }), ...(term && { term }) };
  }

  /**
   * What a hello says of who it is and of the session that is to go on. A number
   * is used once, answered or not: a broker may take a hello long after it was
   * given up, and of two the later one has to count.
   */
  #who() {
    const { client, session, attachment } = this.#identity;
    if (!client) return {};
    this.#tried = attachment;
    this.#unnumbered = !attachment;
    const { away, seen } = this.#robots.come.fields();
    const fields = { client, seen };
    const { belief } = this.#beliefAt("received");
    if (belief && withinLimits(belief)) fields.belief = belief;
    else this.#belief = null; // for the rest of the session, because the broker stops sending incarnations
    if (attachment) fields.attachment = this.#identity.attachment = attachment + 1;
    else this.#unanswered = [...this.#unanswered, Date.now()].slice(-maxUnanswered);
    return session ? { ...fields, session, num: this.#sequences.hello(), away } : fields;
  }

  /** The newest hello has its answer. */
  #answered() {
    if (this.#unnumbered) this.#unanswered.pop();
    this.#unnumbered = false;
  }

  /**
   * Whether an attachment that is not known may be that of a hello of our own:
   * one without a number, taken late. Each explains one.
   */
  #ours() {
    while (this.#unanswered.length > 0) {
      if (Date.now() - this.#unanswered.shift() < unansweredFor) return true;
    }
    return false;
  }

  /** The connection has ended. */
  detach(connection) {
    if (this.#connection !== connection) return;
    this.#acks.stop();
    this.lease.pause();
    this.#connection = null;
    this.greeted = this.attached = false;
    this.save();
    this.#commands.detached();
    this.#requests.detached();
    this.polls.detached();
    this.publisher.detached();
    this.tasks.detached();
    this.servers.detached();
    for (const s of [...this.subscriptions.values()]) s.detached();
  }

  /** The client has ended: what waits is answered. */
  end(error) {
    this.#endedBy = error;
    this.#requests.end(error);
    this.polls.end(error);
    this.publisher.end(error);
    this.tasks.end(error);
    this.servers.end(error);
    for (const s of [...this.subscriptions.values()]) s.closed(error);
    this.#fresh = true; // connect takes it back
  }

  /** Accepts calls again after an end. */
  reopen() {
    this.#endedBy = null;
    this.publisher.reopen();
  }

  /** Throws if the client has ended, because nothing would answer a call. */
  requireOpen() { if (this.#endedBy) throw this.#endedBy; }

  /** Like requireOpen, for a change of subscriptions. After a refusal or takeover, that waits for the next connect. */
  requireUnclosed() { if (this.#endedBy?.code === "closed") throw this.#endedBy; }

  /** The last words over a connection. @returns {string} the reason to close it with */
  farewell() {
    this.lease.end();
    if (!this.attached) return "";
    if (this.#random) for (const id of this.subscriptions.keys()) this.send({ op: "unsubscribe", id });
    if (this.#identity.client) this.#acks.flush(true);
    return this.#random ? "goodbye" : "";
  }

  /** Resolves when no request waits for an answer, or after so many ms. */
  settled(ms) { return this.#requests.settled(ms); }

  async subscribe(spec, handlers) {
    const id = spec.id;
    if (typeof id !== "string" || id === "" || id.startsWith(requestPrefix)) {
      throw new CallboardError({ code: "bad_message", message: `subscription id ${JSON.stringify(id)}: expected a string that does not start with ${requestPrefix}` });
    }
    checkSize({ op: "subscribe", ...spec });
    while (this.subscriptions.get(id)?.ending) await this.subscriptions.get(id).done;
    this.requireUnclosed();
    if (this.subscriptions.has(id)) throw new CallboardError({ code: "conflict", message: `subscription "${id}" is in use`, id });
    const s = this.#stored.delete(id) ? this.#restored(spec, handlers) : new Subscription(this, spec, handlers);
    this.subscriptions.set(id, s);
    if (s.notify) {
      this.withHandler.add(id);
      this.#queue.listenerAdded();
    }
    return s.confirmed ? s : s.change("subscribe");
  }

  forget(id) {
    this.subscriptions.delete(id);
    this.withHandler.delete(id);
    this.#queue.listenerAdded(); // all that remain may have handlers
    this.#belief?.forget([id], this.subscriptions.size === 0);
    if (this.subscriptions.size === 0) this.#robots.forget(); // the broker tells of no robots any more
    this.save();
  }

  /**
   * Whether a loop may send further commands before the reply to a velocity or extension. The queue replaces only velocities.
   * @param {{name: string}} command
   */
  mayOverlap(command) {
    return command.name === "velocity" || !this.#commands.isBacklogged;
  }

  get isBacklogged() { return this.#commands.isBacklogged; }

  /** Sends a command or list once attached, and resolves with its reply. */
  async request(message, signal) {
    this.requireOpen();
    checkSize(message);
    const answer = message.key ? this.tasks.ask(message, { ttl: message.ttl, signal }) : this.#requests.ask(message, signal);
    const result = await this.#queue.usingReserve(answer);
    this.lease.warnOfResult(message, result);
    return result;
  }

  /** Takes what the broker sends. */
  receive(data) {
    const { message: m, size, wrong } = read(data, this.#connection.subprotocol);
    const broken = (why) => this.#connection.end(violation(why));
    if (wrong) return broken(wrong);
    if (Math.max(this.#sequences.size, this.#robots.come.seen.size) > maxSources) return broken(`more than ${maxSources} sources`);
    this.lease.renewIfDue();
    if (m.op === "announce") return this.#connection.expect(m.bytes);
    if (!this.attached) {
      if (m.op === "welcome") return this.#taken(m);
      if (m.op === "error") return this.#connection.end(this.#refused(new CallboardError(m)));
      return ["heartbeat", "active", "standby"].includes(m.op) ? undefined : broken(`${m.op} before welcome`);
    }
    if (m.op === "reply" || m.op === "error" || m.op === "accepted") this.#commands.answered(m);
    switch (m.op) {
      case "notify": return this.#notified(m, size);
      case "subscribed": return this.#subscribed(m, size);
      case "gap": return this.#gapped(m, size);
      case "discarded": // a random ID had no predecessor, only an unanswered hello
        return this.#random ? undefined : this.#tell({ type: "gap", source: previousSession, from: 1, why: m.why ?? "" });
      case "robot": return this.#robot(m, size);
      case "blind": return this.#blind(m, size);
      case "goal": return this.#push({ event: { type: "goal", robot: m.robot, state: m.state, paused_by: m.paused_by ?? [], reason: m.reason ?? "" }, size });
      case "driving": return this.lease.noteDriving(m.robots ?? []);
      case "interrupted": return this.#interrupted({ type: "interrupted", robot: m.robot, reason: m.reason ?? "" }, size);
      case "seen": return this.#seen(m);
      case "reply": return this.#replied(m);
      case "error": return this.#failed(new CallboardError(m), size);
      case "accepted": return this.tasks.accepted(m);
      case "progress": return this.tasks.progressed(m);
      case "task": return void this.servers.task(m);
      case "cancelled": return this.servers.cancelled(m);
      case "stepped": return this.#queue.lockstep ? this.#tell({ ...m, type: "stepped" }) : undefined;
      case "heartbeat":
        this.#commands.observe(m.clock);
        return this.terms.now(m.term);
      case "welcome": return broken("duplicate welcome");
    } // what else a newer broker may say
  }

  #taken(m) {
    const resumed = this.#identity.session !== "" && m.session === this.#identity.session;
    if (!(m.protocol >= leastProtocol)) {
      const message = `broker ${this.#connection.url} is of an earlier release than this program; upgrade the broker`;
      return this.#connection.end(new CallboardError({ code: "old_broker", message }));
    }
    this.#answered();
    const old = this.terms.welcome(this.#connection.url, m);
    if (old) return this.#connection.end(unavailable(old));
    if (!resumed) {
      for (const [source, given] of this.#sequences.clear()) {
        this.#tell({ type: "gap", source, from: given + 1, why: "the broker does not know the session any more" });
      }
      this.#robots.forget();
      if (this.#identity.client) this.#belief = new Belief();
    }
    if (this.#identity.client) this.#identity.session = m.session;
    this.#identity.attachment = Math.max(this.#identity.attachment, m.attachment);
    this.#fresh = false;
    this.welcome = m;
    this.attached = true;
    for (const s of [...this.subscriptions.values()]) s.welcomed();
    this.tasks.attached();
    this.#commands.setClock(m.clock);
    this.lease.renew();
    this.lateness.welcomed(m.window ?? defaultWindow);
    this.polls.attached();
    this.#commands.attached();
    this.publisher.attached(this.#connection);
    this.#tell({ type: "attached", url: this.#connection.url, broker: m.broker, session: m.session, attachment: m.attachment, resumed });
    if (this.#identity.client) this.#acks.flush(false);
    this.save();
    this.#welcomed(resumed);
  }

  /** An error in place of welcome: fatal if trying again would not help, renumbered if the same broker will take the next hello. */
  #refused(error) {
    this.#answered();
    const { attachment } = error;
    if (["unauthorized", "forbidden", "bad_message"].includes(error.code)) error.fatal = true;
    if (error.code !== "conflict") return error;
    // An earlier program with this state may have counted further than that says; later on only another program can have.
    if (attachment === null || (!this.#fresh && attachment > this.#tried && !this.#ours())) return takenOver(error);
    this.#identity.attachment = Math.max(this.#identity.attachment, attachment);
    error.renumbered = true;
    return error;
  }

  /** Adds an event that has no place in a queue that is full. */
  #tell(event) { this.#queue.force({ event, size: 0 }); }

  /** Adds an event; without room for it the connection goes, and comes back later on. */
  #push(item) {
    if (this.#queue.push(item)) return true;
    this.#connection.end(queueFull());
    return false;
  }

  /**
   * Queues an event that the broker will not repeat. A full queue accepts it too, but ends the connection.
   * @param {{event: object, size: number}} item
   */
  #keep(item) {
    if (this.#queue.push(item)) return;
    this.#queue.force(item);
    this.#connection.end(queueFull());
  }

  #subscribed(m, size) {
    for (const source of m.sources ?? []) this.#sequences.of(source);
    if (this.subscriptions.get(m.id)?.subscribed(m)) this.#push({ event: Object.assign(m, { type: "resubscribed" }), size });
    this.save();
  }

  /**
   * Reports a state for those subscriptions that had another.
   * @param {{ids?: string[], causes?: import("./callboard.js").BlindCause[]}} m
   * @param {number} size
   */
  #blind(m, size) {
    const causes = (m.causes ?? []).map((c) => ({ cause: c.cause, of: c.of ?? "", message: c.message ?? "", robots: c.robots ?? [] }));
    const state = JSON.stringify(causes);
    const changed = (m.ids ?? []).map((id) => this.subscriptions.get(id)).filter((s) => s?.confirmed && !s.ending && JSON.stringify(s.blind) !== state);
    if (changed.length === 0) return;
    if (this.#queue.fits(size)) for (const s of changed) s.blinded(causes); // first, for it may be handled at once
    this.#push({ event: { type: "blind", ids: changed.map((s) => s.id), causes }, size });
  }

  /**
   * @param {import("./callboard.js").Interrupted} event
   * @param {number} size
   */
  #interrupted(event, size) {
    this.lease.warnOfInterruption(event);
    this.#keep({ event, size });
  }

  #robot(m, size) {
    if (this.#queue.fits(size)) this.#robots.queued(m); // first, for it may be handled at once
    this.#push({ event: Object.assign(m, { type: "robot" }), size, robot: true, revision: this.#believe(m, size) });
  }

  /**
   * Adds a message to the belief, if the queue will accept it.
   * @param {object} m
   * @param {number} size
   * @returns {import("./belief.js").Revision | undefined}
   */
  #believe(m, size) { return m.op !== "gap" && this.#queue.fits(size) ? this.#belief?.receive(m, this.subscriptions) : undefined; }

  #seen(m) {
    this.#robots.see(m.seen);
    for (const [source, n] of Object.entries(m.incarnations ?? {})) this.#sequences.of(source).incarnation.received = n;
    this.save();
  }

  #notified(m, size) {
    const given = this.#sequences.of(m.source).given;
    const { s, fresh, skipped, fault } = this.#sequences.notify(m.source, m.seq, m.skipped ?? 0);
    s.prompt = this.#onlyLatest(m);
    if (skipped) m.skipped = skipped;
    else delete m.skipped;
    const matched = (m.subscriptions ?? []).map((match) => this.subscriptions.get(match.id));
    this.#numbered(notificationOf(m), s, m.seq, { fresh, fault, given, size: 2 * size, matched });
  }

  #gapped(m, size) {
    if (m.to === undefined || m.to === null) {
      m.from = this.#sequences.end(m.source, m.from, m.next);
      this.#keep({ event: Object.assign(m, { type: "gap" }), size });
      return;
    }
    const given = this.#sequences.of(m.source).given;
    const { s, fresh, from, fault } = this.#sequences.gap(m.source, m.from, m.to);
    m.from = from;
    this.#numbered(Object.assign(m, { type: "gap" }), s, m.to, { fresh, fault, given, size });
  }

  /** Gives what has numbers. What has no room was not given: it comes again. */
  #numbered(event, s, seq, { fresh, fault, given, size, matched }) {
    const { source } = event;
    if (fault && !this.#push({ event: { type: "fault", source, reason: fault }, size: 0 })) s.given = given;
    else if (fresh && !this.#pushNumbered({
      event, size, source, sequence: s, seq, incarnation: s.incarnation.received, revision: this.#believe(event, size),
      first: given + 1, matched, prompt: s.prompt,
    })) s.given = given;
    this.#ackSoon(source, s);
  }

  #pushNumbered(item) {
    if (item.matched && item.prompt) item.topic = this.#topicOf(item);
    else if (item.matched) item.arrivedAt = performance.now();
    if (!item.topic) item.sequence.irreplaceable = item.seq;
    if (!this.#push(item)) return false;
    this.latest.queued(item);
    return true;
  }

  /** @returns {string | undefined} nothing if a "latest" notification must not be replaced */
  #topicOf(item) {
    const { source, robot, interface: name, index } = item.event;
    const ids = this.#config.selfPaced || this.#queue.lockstep ? "" : groupOf(item);
    return ids ? [source, robot, name, index, ids].join("\n") : undefined;
  }

  #releaseOverdue({ source, sequence, seq }) {
    sequence.overdue = Math.max(sequence.overdue, seq);
    this.#ackSoon(source, sequence);
  }

  /** The listeners are done with an item of the queue. */
  handled(item) {
    if (item.robot || !item.threw) apply(item.revision, "handled");
    if (item.robot) {
      this.#robots.handle();
      this.save();
    }
    if (!item.sequence) {
      if (item.event.type === "gap" && this.#sequences.ending.delete(item.event.source)) this.save();
      return;
    }
    item.sequence.finish(item);
    this.#release(item);
    if (!item.missedStates) return;
    item.missedStates.forEach(retract); // the broker corrects them after a hello
    this.#connection?.end(unavailable("the application missed a change of state; reconnecting to get the current one"));
  }

  /** An item of the queue waits for the program, itself or as part of the gap `kept`. */
  postponed(item, kept) {
    if (!item.sequence) return;
    item.sequence.postpone(item, kept);
    this.#release(item);
  }

  /** @param {boolean} wantsLatest a handler may wait for a reading that an unread one holds back */
  releaseBacklog(wantsLatest) {
    this.keepsBacklog = false;
    for (const [source, sequence] of this.#sequences.entries()) this.#release({ source, sequence, prompt: wantsLatest && sequence.prompt });
  }

  #release({ source, sequence, prompt }) {
    const staysAtBroker = this.keepsBacklog && sequence.hasWaiting;
    if (!staysAtBroker) sequence.release(prompt, this.welcome?.window ?? defaultWindow, this.#config.ackBytes);
    this.#ackSoon(source, sequence);
  }

  /** Whether all subscriptions of a notification keep the latest only: the next reading of its device waits for the acknowledgement. */
  #onlyLatest(m) { return (m.subscriptions ?? []).every((match) => this.subscriptions.get(match.id)?.spec.keep === "latest"); }

  #ackSoon(source, s) {
    s.releaseOverdue();
    if (this.attached && this.#identity.client) this.#acks.soon(source, s); // what was written to an anonymous client's socket counts
  }

  #acknowledge(acks) {
    for (const [source, num] of acks) this.send({ op: "ack", source, num });
    this.save();
  }

  #replied(m) {
    if (m.key) this.tasks.replied(m);
    else if (!this.#requests.replied(m) && !this.polls.replied(m) && !this.publisher.replied(m)) this.subscriptions.get(m.id)?.replied();
  }

  #failed(error, size) {
    if ([this.#requests, this.polls, this.publisher, this.tasks, this.servers].some((part) => part.failed(error))) return;
    const subscription = this.subscriptions.get(error.id);
    if (error.id === null && error.code === "conflict" && error.attachment !== null) return this.#connection.end(this.#conflict(error));
    const ended = subscription ? subscription.failed(error) : false;
    if (ended !== null) this.#keep({ event: { type: "failure", id: error.id, code: error.code, message: error.message, position: error.position, ended, error }, size });
  }

  /** The client id has attached elsewhere. A number up to ours is our own: this connection is the older one. */
  #conflict(error) {
    const { attachment } = error;
    const known = attachment <= this.#identity.attachment;
    this.#identity.attachment = Math.max(this.#identity.attachment, attachment);
    if (known || this.#ours()) return error;
    this.lease.end();
    return takenOver(error);
  }
}

const queueFull = () => unavailable("the application is not reading its events; the session will resume later");

function takenOver(error) {
  const all = new CallboardError({ code: "taken_over", message: `another program has attached with this client id: ${error.message}`, attachment: error.attachment });
  all.fatal = true;
  return all;
}

function randomId() {
  const bytes = crypto.getRandomValues(new Uint8Array(8));
  return "js-" + Array.from(bytes, (b) => b.toString(16).padStart(2, "0")).join("");
}
