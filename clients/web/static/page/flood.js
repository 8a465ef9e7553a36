/**
 * A condition that matches thousands of readings a second is more than a page can take. What it took would be shown as
 * the truth, and the rest lost. So the broker is asked for a sample, and for which robots the condition holds.
 */
import { Lag } from "./lag.js";
import { partnersIn } from "./pairs.js";

export const floods = 200; // notifications a second from which on that is done
export const ebbs = 100; // and below which no more

const window = 128; // notifications that the broker sends ahead; it sends the oldest first, so a small window makes the sample stale
const batch = 48; // notifications between pauses
const pause = 200; // ms
const stride = 4; // one in so many is passed on, unless they are rare

/** A subscription that brings the numbers that its condition names, not the whole reading. */
function slim(spec, words) {
  if (Object.keys(spec.select ?? {}).length) return spec;
  if (partnersIn(spec.condition).nearest || spec.condition.includes("custom.")) return spec; // small readings; a pair's line needs nearest.robot
  const named = new Set(spec.condition.replace(/"[^"]*"|'[^']*'/g, "").match(/[\w.]+/g));
  const numbers = words.kinds.flatMap((k) => k.fields.filter((f) => f.type === "number").map((f) => `${k.name}.${f.name}`)).filter((name) => named.has(name));
  return { ...spec, select: Object.fromEntries((numbers.length ? numbers : ["time"]).map((name) => [name, name])) };
}

/** Makes both, each with a client of its own. Each returns what ends it. */
export class Floods {
  #client;
  #words;
  lags = new Set(); // of the open clients

  /** @param {{client: function, words: object}} parts client(config) makes one */
  constructor({ client, words }) {
    this.#client = client;
    this.#words = words;
  }

  /**
   * Takes few of a subscription's notifications, slowly. The broker keeps the newest of each device meanwhile, and says
   * how many it has passed over: so all are counted. take(notification) has that in `skipped`.
   */
  sample(spec, take, failed) {
    let taken = 0;
    let skipped = 0;
    let passedAt = -Infinity;
    const notify = (n) => {
      taken++;
      skipped += n.skipped ?? 0;
      if (taken % stride === 0 || performance.now() - passedAt > pause) {
        take({ ...n, skipped });
        skipped = 0;
        passedAt = performance.now();
      } else skipped++;
      if (taken % batch === 0) return new Promise((done) => setTimeout(done, pause));
    };
    return this.#subscribe({ window, linger: 5 }, { ...slim(spec, this.#words), keep: "latest" }, notify, failed);
  }

  /** Calls take(robot, holds) at first, and whenever that changes; likewise blind(causes), if given. */
  states(spec, take, failed, blind) {
    const changes = { ...spec, trigger: "change", min_interval: 0.5, keep: "latest", select: { time: "time" } };
    return this.#subscribe({ anonymous: true }, changes, (n, { state }) => { take(n.robot, state === true); }, failed, (s) => blind?.(s.blind));
  }

  #subscribe(config, spec, notify, failed, changed) {
    const client = this.#client(config);
    const lag = new Lag(client);
    this.lags.add(lag);
    let ended = false;
    const error = (e) => { if (!ended) failed(e); };
    client.connect();
    client.subscribe(spec, { notify: (n, match) => (ended ? undefined : notify(n, match)), error, changed }).catch(error);
    return () => {
      ended = true;
      this.lags.delete(lag);
      client.close();
    };
  }
}
