/** Checks the options of calls, so that a mistake is an error before anything is sent. */
import { CallboardError } from "./errors.js";

/**
 * @typedef {(value: any, name: string) => string} Rule returns what is wrong with a value, or ""
 * @typedef {object} Shape the options of one call
 * @property {string} call
 * @property {Record<string, Rule>} rules
 * @property {string[]} [required]
 * @property {boolean} [instances] whether an instance of a class may have other properties
 * @property {boolean} [local] whether a mistake is a TypeError, as the call asks nothing of a broker
 */

/** @param {unknown} v @returns {v is Record<string, any>} */
function isObject(v) { return typeof v === "object" && v !== null && !Array.isArray(v); }

/** @param {unknown} v @returns {string} */
function shown(v) {
  if (typeof v === "string") return JSON.stringify(v.slice(0, 40));
  if (typeof v === "function") return "a function";
  if (typeof v === "bigint") return `${v}n`;
  if (Array.isArray(v)) return "an array";
  return isObject(v) ? "an object" : String(v);
}

/** @param {string} a @param {string} b @returns {number} insertions, deletions, changes and swaps from a to b */
function distance(a, b) {
  const rows = [Array.from({ length: b.length + 1 }, (_, j) => j)];
  for (let i = 1; i <= a.length; i++) {
    const row = rows[i] = [i];
    for (let j = 1; j <= b.length; j++) {
      row[j] = Math.min(rows[i - 1][j] + 1, row[j - 1] + 1, rows[i - 1][j - 1] + Number(a[i - 1] !== b[j - 1]));
      if (i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]) row[j] = Math.min(row[j], rows[i - 2][j - 2] + 1);
    }
  }
  return rows[a.length][b.length];
}

/** @param {string} word @param {string[]} known @returns {string} the nearest known word, or all if none is near */
function suggestion(word, known) {
  const [nearest] = known
    .map((name) => ({ name, edits: distance(word.slice(0, 40).toLowerCase(), name.toLowerCase()) }))
    .filter(({ name, edits }) => edits <= Math.max(1, name.length / 3))
    .sort((a, b) => a.edits - b.edits);
  return nearest ? `did you mean "${nearest.name}"?` : `expected one of ${known.join(", ")}`;
}

/** @param {string} expected @param {(value: any) => boolean} accepts @returns {Rule} */
const rule = (expected, accepts) => (v, name) => (accepts(v) ? "" : `${name} is ${shown(v)}; expected ${expected}`);

/** @param {Rule} other @returns {Rule} */
const orNull = (other) => (v, name) => (v === null ? "" : other(v, name));

/** @param {Rule} each @returns {Rule} */
const arrayOf = (each) => (v, name) => array(v, name) || (Array.from(v, (one, i) => each(one, `${name}[${i}]`)).find(Boolean) ?? "");

/** @param {string[]} known @returns {Rule} that also accepts "", the protocol's default */
const choice = (...known) => (v, name) => string(v, name) || (v === "" || known.includes(v) ? "" : `${name} is ${shown(v)}; ${suggestion(v, known)}`);

const array = rule("an array", Array.isArray);
const object = rule("an object", isObject);
const plain = rule("a plain object", (v) => Object.prototype.toString.call(v) === "[object Object]"); // JSON has no Map
const string = rule("a string", (v) => typeof v === "string");
const boolean = rule("true or false", (v) => typeof v === "boolean");
const callback = orNull(rule("a function", (v) => typeof v === "function"));
const signal = orNull(rule("an AbortSignal", (v) => typeof v.addEventListener === "function"));
const finite = rule("a finite number", Number.isFinite);
const seconds = rule("a number of seconds, 0 or more", (v) => Number.isFinite(v) && v >= 0);
const amount = rule("a number, 0 or more", (v) => typeof v === "number" && v >= 0);
const whole = rule("a whole number, 0 or more", (v) => Number.isSafeInteger(v) && v >= 0);
const index = rule("a whole number from 0 to 65535", (v) => Number.isInteger(v) && v >= 0 && v < 1 << 16);
const argument = rule("a finite number, a string, true or false", (v) => Number.isFinite(v) || typeof v === "string" || typeof v === "boolean");

/** @type {Rule} */
const select = (v, name) => plain(v, name) || (Object.entries(v).map(([key, one]) => string(one, `${name}.${key}`)).find(Boolean) ?? "");

/** @type {Record<string, Rule>} */
const matching = {
  robots: arrayOf(string), devices: arrayOf(string),
  trigger: choice("every", "rising", "change"), min_interval: seconds, for: seconds, keep: choice("all", "latest"),
  select, initial: boolean, messages: boolean,
};
const subscription = { id: orNull(string), condition: string, ...matching };
const wait = { robot: string, timeout: seconds, allow_blind: boolean, ...matching, signal };

const stepCommand = { robot: string, name: string, args: arrayOf(argument), interface: string, index };

/** @satisfies {Record<string, Shape>} */
export const shapes = {
  config: {
    call: "Client", local: true,
    rules: {
      brokers: arrayOf(rule("a string or a URL", (v) => typeof v === "string" || v instanceof URL)),
      client: orNull(string), anonymous: boolean, token: orNull((v, name) => (typeof v === "function" ? "" : string(v, name))), resume: orNull(object), choose: callback,
      store: orNull(rule("an object with the methods load and save", (v) => typeof v.load === "function" && typeof v.save === "function")),
      exitOnInterrupt: boolean, selfPaced: boolean, sides: boolean, cbor: boolean, window: whole, linger: whole, connectTimeout: amount,
      backoff: (v, name) => arrayOf(amount)(v, name) || (v.length === 2 ? "" : `${name} has length ${v.length}; expected [least, most]`),
      ackCount: amount, ackBytes: amount, ackDelay: amount, queueCount: amount, queueBytes: amount, WebSocket: callback,
    },
  },
  drive: { call: "velocity", rules: { forward: finite, turn: finite, sideways: finite, duration: seconds, detach: boolean, signal } },
  read: { call: "read", rules: { signal } },
  waitUntil: { call: "waitUntil", rules: wait },
  watch: { call: "watch", rules: wait },
  sleep: { call: "sleep", rules: { robot: string, robots: arrayOf(string), signal } },
  subscribe: { call: "subscribe", rules: subscription, required: ["condition"] },
  handlers: { call: "subscribe handlers", rules: { notify: callback, changed: callback, error: callback }, instances: true },
  update: { call: "update", rules: subscription },
  command: { call: "command", rules: { ...stepCommand, ttl: seconds, key: string, detach: boolean, untimed: boolean, reason: string, label: string }, required: ["robot", "name"] },
  commandOptions: { call: "command options", rules: { signal } },
  holdOptions: { call: "hold options", rules: { reason: string, signal } },
  stepCommand: { call: "step.command", rules: stepCommand, required: ["robot", "name"] },
  velocity: { call: "step.velocity", rules: { robot: string, forward: finite, sideways: finite, turn: finite }, required: ["robot", "forward", "sideways", "turn"] },
  publish: {
    call: "publish", required: ["robot", "reading"],
    rules: { robot: string, interface: choice("custom", "laser", "sonar", "position", "power"), index, time: seconds, world: string, reading: plain },
  },
  publishOptions: { call: "publish options", rules: { confirm: boolean, signal } },
  startPublishOptions: { call: "startPublish options", rules: { signal } },
  request: { call: "request", rules: { ttl: seconds, key: string, signal, accepted: callback, progress: callback } },
  serve: { call: "serve", rules: { atOnce: whole }, local: true },
  list: { call: "list", rules: { signal } },
  steps: { call: "steps", rules: {}, local: true },
  on: {
    call: "on", local: true, required: ["type", "handler"],
    rules: {
      type: choice("notification", "gap", "robot", "blind", "goal", "interrupted", "failure", "fault", "resubscribed", "attached", "stayed", "detached", "status"),
      handler: rule("a function", (v) => typeof v === "function"),
    },
  },
};

/** @type {Record<string, Rule>} the parameters that precede a call's options */
const parameters = { robot: string, condition: string, seconds, expression: (v, name) => (isObject(v) ? select(v, name) : string(v, name)) };

/**
 * Throws unless a call's leading arguments are right.
 * @param {Shape} shape
 * @param {Record<string, unknown>} values by the names of their parameters
 */
export function checkArguments(shape, values) {
  for (const [name, value] of Object.entries(values)) {
    const wrong = parameters[name](value, name);
    if (wrong) throw mistake(shape, wrong);
  }
}

/** @param {Shape} shape @param {string} key @returns {string} */
function unknown({ call, rules }, key) {
  const hint = key === "duration" && call.includes("command") ? ". A velocity's duration is its fourth argument: args: [forward, sideways, turn, seconds]" : "";
  return `unknown option "${key}"; ${suggestion(key, Object.keys(rules))}${hint}`;
}

/** @param {Shape} shape @param {string} wrong @returns {Error} */
function mistake({ call, local }, wrong) {
  return local ? new TypeError(`callboard: ${call}: ${wrong}`) : new CallboardError({ code: "bad_message", message: `${call}: ${wrong}` });
}

/**
 * Throws if a call has more arguments than it takes.
 * @param {Shape} shape
 * @param {unknown[]} surplus
 */
export function checkSurplus(shape, surplus) {
  if (surplus.length > 0) throw mistake(shape, `too many arguments; the first surplus one is ${shown(surplus[0])}`);
}

/**
 * Throws unless the options have the shape. An option that is undefined counts as omitted.
 * @param {Shape} shape
 * @param {unknown} options
 * @param {unknown[]} surplus the call's arguments after its last parameter
 * @returns {any} a copy without the omitted options
 */
export function checked(shape, options, surplus = []) {
  checkSurplus(shape, surplus);
  if (!isObject(options) || plain(options, "")) throw mistake(shape, `got ${shown(options)}; expected a plain object with options`);
  if (!shape.instances || Object.getPrototypeOf(options) === Object.prototype) {
    for (const key of Object.keys(options)) if (!Object.hasOwn(shape.rules, key)) throw mistake(shape, unknown(shape, key));
  }
  /** @type {Record<string, unknown>} */
  const copy = {};
  for (const key in shape.rules) {
    const value = options[key];
    if (value === undefined && !shape.required?.includes(key)) continue;
    const wrong = shape.rules[key](value, key);
    if (wrong) throw mistake(shape, wrong);
    copy[key] = Array.isArray(value) ? [...value] : value; // the message may be sent later
  }
  return copy;
}
