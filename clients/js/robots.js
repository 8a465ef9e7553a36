/** What a program was told of robots: which are away, and up to which version of each broker's. */
class Told {
  constructor({ away, seen }) {
    this.away = new Set(away ?? []);
    this.seen = new Map(Object.entries(seen ?? {}));
  }

  take({ name, state, seen }) {
    if (state === "away") this.away.add(name);
    if (state === "up") this.away.delete(name);
    for (const [broker, version] of seen) this.seen.set(broker, version);
  }

  fields() { return { away: [...this.away].sort(), seen: Object.fromEntries(this.seen) }; }
}

/**
 * Keeps what has come apart from what is handled. A hello tells the first, so that nothing
 * comes twice. The state has the second: the queue ends with the program.
 */
export class Robots {
  #waiting = []; // in the queue, each with the versions that have come behind it

  constructor(state = {}) {
    this.come = new Told(state);
    this.handled = new Told(state);
  }

  /** Takes a robot message that waits for the program now. */
  queued(m) {
    const one = { name: m.device ? `${m.robot} ${m.device}` : m.robot, state: m.state, seen: new Map() };
    this.come.take(one);
    this.#waiting.push(one);
    this.see(m.seen);
  }

  /** Takes versions. They count as handled when all before them is. */
  see(versions) {
    for (const [broker, version] of Object.entries(versions ?? {})) {
      this.come.seen.set(broker, version);
      (this.#waiting.at(-1) ?? this.handled).seen.set(broker, version);
    }
  }

  /** The program has handled the oldest that waits. */
  handle() { this.handled.take(this.#waiting.shift()); }

  /** Forgets which are away: the broker tells no more of them. */
  forget() {
    this.come.away.clear();
    this.handled.away.clear();
  }
}
