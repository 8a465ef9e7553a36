/**
 * The numbers of one client's notifications, by source: consecutive from 1, but
 * for what `skipped` and gaps account for. Of each source it is known what was
 * given (is in the queue), what the program has handled, and what of that was
 * acknowledged; and what the connection in use has brought (wire), beginning with
 * what its hello told as handled. What was given and comes again is dropped.
 */
export class Sequences {
  #all = new Map(); // source → Sequence
  #wire = new Map();
  ending = new Map(); // sources whose final gap the program has yet to handle

  restore(numbers, cursors) {
    for (const [source, num] of Object.entries(numbers ?? {})) this.#all.set(source, new Sequence(num));
    for (const [source, { incarnation }] of this.#all) incarnation.received = incarnation.handled = cursors?.[source]?.incarnation ?? 0;
  }

  /** Forgets all, and returns [source, the last number given]. */
  clear() {
    const had = [...this.#all].map(([source, s]) => [source, s.given]);
    this.#all.clear();
    this.#wire.clear();
    this.ending.clear();
    return had;
  }

  /** What a hello tells: the highest number settled, by source. The connection's numbers begin there. */
  hello() {
    const told = Object.fromEntries([...this.#all].map(([source, s]) => [source, s.settled]));
    this.#wire = new Map(Object.entries(told));
    for (const [source, s] of this.#all) s.acked = told[source];
    return told;
  }

  /** The highest number handled, by source. */
  numbers() { return Object.fromEntries([...this.#all, ...this.ending].map(([source, s]) => [source, s.handled])); }

  /**
   * @param {import("./belief.js").Stage} stage
   * @returns {import("./belief.js").Fields["cursors"]} the position in each source
   */
  cursors(stage) {
    const ending = stage === "handled" ? this.ending : [];
    return Object.fromEntries([...this.#all, ...ending].map(([source, s]) => {
      const incarnation = s.incarnation[stage];
      return [source, { ...(incarnation && { incarnation }), seq: stage === "handled" ? s.handled : s.given }];
    }));
  }

  entries() { return this.#all.entries(); }

  get size() { return this.#all.size; }

  /** The source's numbers. A hello tells of each that was named, whether anything has come of it or not. */
  of(source) {
    let s = this.#all.get(source);
    if (!s) this.#all.set(source, (s = new Sequence(0)));
    return s;
  }

  /**
   * Takes a notification's numbers. fresh: it is news; skipped: how many were
   * passed over since the last one given; fault: what breaks the protocol.
   */
  notify(source, seq, skipped) {
    const s = this.of(source);
    const wire = this.#wire.get(source) ?? 0;
    if (seq <= wire) return { s, fresh: false, skipped, fault: `notification ${seq} is a duplicate, the last one was ${wire}` };
    const fault = seq === wire + 1 + skipped ? "" : `notification ${seq} (skipped ${skipped}) follows ${wire}, expected ${wire + 1 + skipped}`;
    this.#wire.set(source, seq);
    if (seq <= s.given) return { s, fresh: false, skipped, fault };
    const passed = fault ? skipped : seq - s.given - 1;
    s.given = seq;
    return { s, fresh: true, skipped: passed, fault };
  }

  /** Takes a gap's numbers. from: the first that is news. */
  gap(source, from, to) {
    const s = this.of(source);
    const wire = this.#wire.get(source) ?? 0;
    const fault = from === wire + 1 ? "" : `gap from ${from} follows ${wire}, expected ${wire + 1}`;
    this.#wire.set(source, Math.max(wire, to));
    if (to <= s.given) return { s, fresh: false, from, fault };
    const first = Math.max(from, s.given + 1);
    s.given = to;
    return { s, fresh: true, from: first, fault };
  }

  /** Ends a source's sequence; next follows it. It returns the first number that is missing. */
  end(source, from, next) {
    const first = Math.max(from, (this.#all.get(source)?.given ?? 0) + 1);
    this.ending.set(source, this.of(source));
    this.#all.delete(source);
    this.#wire.delete(source);
    if (next) this.of(next);
    return first;
  }

  /** How many numbers of a source wait to be acknowledged: the broker must have sent them over this connection. */
  due(source, s) { return Math.max(0, Math.min(s.settled, this.#wire.get(source) ?? 0) - s.acked); }

  /** [source, num] to acknowledge, of those that due says; they count as acknowledged. */
  acks(due) {
    const list = [];
    for (const [source, s] of this.#all) {
      const n = this.due(source, s);
      if (n === 0 || !due(s, n)) continue;
      s.acked += n;
      s.bytes = 0;
      list.push([source, s.acked]);
    }
    return list;
  }
}

// The size of unhandled items that are acknowledged together. It is well below the broker's
// window of 1 MiB, because the broker measures them differently.
const maxUnreleased = 256 << 10;

/** One source's numbers. Handlers can overtake an item that waits, but `handled` never does. */
export class Sequence {
  bytes = 0; // of what was handled and is not acknowledged
  prompt = false;
  incarnation = { received: 0, handled: 0 };
  released = 0; // the last number that may be acknowledged although it is not handled
  overdue = 0; // the last replaceable notification that has waited too long
  irreplaceable = 0; // the last number of any other kind
  #unreleased = 0; // bytes of the items after it
  #newest = { seq: 0, incarnation: 0 }; // of the items that have left the queue
  #waiting = 0; // how many of those wait for the program
  #reached = { seq: 0, incarnation: 0 }; // what `handled` would be without exceptions
  #thrown = []; // the positions of the exceptions that hold `handled` back

  /** @param {number} num */
  constructor(num) {
    this.given = num;
    this.handled = num;
    this.acked = num;
  }

  /** The last number that the broker need not keep. */
  get settled() { return Math.max(this.handled, this.released); }

  get hasWaiting() { return this.#waiting > 0; }

  /** Counts an item that waits for the program, itself or as part of the gap `kept`. */
  postpone(item, kept) {
    this.#pass(item);
    if (!kept.waits) this.#waiting++;
    kept.waits = true;
  }

  /** Counts two waiting items as one, because they have become one gap, or one has replaced the other. */
  merge() { this.#waiting--; }

  /** Counts an item that the listeners are done with. Those that wait come in order. */
  finish(item) {
    this.#pass(item);
    this.bytes += item.size;
    if (item.waits) this.#waiting--;
    if (item.threw) this.#thrown.push({ seq: item.seq, incarnation: item.incarnation });
    if (item.waits) this.#handleUpTo(item);
    if (this.#waiting === 0) this.#handleUpTo(this.#newest);
  }

  /** Allows acknowledgements of all that has left the queue, if the broker would otherwise wait. */
  release(isPrompt, window, ackBytes) {
    const count = this.#newest.seq - this.settled;
    const brokerWaits = isPrompt || count >= window || this.#unreleased >= Math.min(ackBytes, maxUnreleased);
    if (count > 0 && brokerWaits) this.released = this.#newest.seq;
    if (this.#thrown.length > 0) this.#passExceptions();
    if (this.#newest.seq <= this.settled) this.#unreleased = 0;
  }

  /** Lets the broker send newer notifications, if it keeps no others. */
  releaseOverdue() {
    if (this.irreplaceable <= this.settled && this.settled < this.overdue) this.released = this.overdue;
  }

  #pass({ seq, incarnation, size }) {
    if (seq <= this.#newest.seq) return;
    this.#newest.seq = seq;
    this.#newest.incarnation = incarnation;
    this.#unreleased += size;
  }

  #handleUpTo({ seq, incarnation }) {
    this.#reached.seq = seq;
    this.#reached.incarnation = incarnation;
    if (this.#thrown.length > 0) this.#passExceptions();
    else this.#advance(this.#reached);
  }

  /** An exception counts as handled once the program has carried on and the broker cannot resend its item. */
  #passExceptions() {
    const last = Math.min(this.released, this.#reached.seq - 1);
    for (const position of this.#thrown) if (position.seq <= last) this.#advance(position);
    this.#thrown = this.#thrown.filter(({ seq }) => seq > last);
    if (this.#thrown.every(({ seq }) => seq > this.#reached.seq)) this.#advance(this.#reached);
  }

  #advance({ seq, incarnation }) {
    if (seq <= this.handled) return;
    this.handled = seq;
    this.incarnation.handled = incarnation;
  }
}
