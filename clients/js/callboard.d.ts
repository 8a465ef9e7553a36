/** The JavaScript client library of Callboard: see callboard.js for an example. */
/// <reference lib="esnext.disposable" />

import type { Readings } from "./readings.js";

export type { Laser, Sonar, Position, Pose, Bumper, Fiducial, Power, GPS, IMU, Blobfinder, Gripper, Localize, Custom, Proximity, Nearest } from "./readings.js";

/** What a subscription asks for. What is left out has its default. */
export interface Spec {
  /** Default: one that is free. */
  id?: string;
  condition: string;
  /** Names or patterns; none means all. */
  robots?: string[];
  /** "laser:0", "laser", or patterns of them; none means all. */
  devices?: string[];
  /** Each matching reading (the default); when it becomes true; its state whenever it changes. */
  trigger?: "every" | "rising" | "change";
  /** s, of the readings' time, per robot. */
  min_interval?: number;
  /** s that the condition must hold. */
  for?: number;
  /** Name to expression, sent instead of the reading. */
  select?: Record<string, string>;
  /** Of what waits everything (the default), or only the newest per robot and device. */
  keep?: "all" | "latest";
  /** Also test the latest readings at once, as the trigger "change" always does. */
  initial?: boolean;
  /** Send the original Player messages instead of the reading. */
  messages?: boolean;
}

/** The options of waitUntil and watch. */
export interface WaitOptions extends Omit<Spec, "id" | "condition"> {
  /** One robot, instead of robots. */
  robot?: string;
  /** s of the robot's time. Default: no limit. */
  timeout?: number;
  /** Blind robots are only logged, even if the call names them or the program drives them. */
  allow_blind?: boolean;
  /** Ends the wait, which then throws the signal's reason. */
  signal?: AbortSignal;
}

/** The options of velocity. A speed that is left out is 0. */
export interface Velocity {
  /** m/s. */
  forward?: number;
  /** rad/s, positive to the left. */
  turn?: number;
  /** m/s, positive to the left. Most robots cannot move sideways. */
  sideways?: number;
  /** s of the robot's time after which it stops. */
  duration?: number;
  /** It continues after the client has closed, or its event loop is blocked. */
  detach?: boolean;
  signal?: AbortSignal;
}

/** A reading to publish. */
export interface Publication {
  robot: string;
  /** Default: "custom". */
  interface?: "custom" | "laser" | "sonar" | "position" | "power";
  index?: number;
  /** s. Default: that of the robot's latest Player reading, else the broker's clock. */
  time?: number;
  /** The world that a new robot joins. Default: the only world, if there is just one. */
  world?: string;
  /** Fields, named as in notifications. NaN and Infinity are sent as null. -Infinity is an error. */
  reading: object;
}

/** A subscription inside a notification. */
export interface Match {
  id: string;
  /** For trigger change. */
  state?: boolean;
  /** The state is false only because an input is missing. */
  blind?: boolean;
  /** For select. A number that is not finite is null. */
  values?: Record<string, any>;
}

/** A reading that matched. seq is the last one of its source that was given + 1 + skipped. */
export interface Notification extends Readings {
  type: "notification";
  source: string;
  seq: number;
  skipped?: number;
  robot: string;
  /** Player's name. */
  interface: string;
  index: number;
  /** s, as Player gives it. */
  time: number | null;
  /** Counts the resets of the robot's world; 0 until the first. */
  trial: number;
  subscriptions: Match[];
  /** Unless all subscriptions select: the object that conditions see. `laser`, `position` and so on have it with its type. */
  reading?: any;
  /** If a subscription asks for them: the reading's Player messages, in Base64. */
  messages?: string;
  /** Returns the values that a subscription has selected. The default is the first one that matched. */
  values(id?: string): Record<string, any>;
}

/** Notifications from to to could not be kept. Without to the source's sequence has ended, and next follows it. */
export interface Gap {
  type: "gap";
  source: string;
  from: number;
  to?: number;
  why: string;
  next?: string;
}

/** A robot, or one device of it, came or went, or readings of it were lost. */
export interface Robot {
  type: "robot";
  robot: string;
  device?: string;
  source: string;
  state: "up" | "away" | "overflow";
  lost?: number;
  since: number;
}

/** An error that the broker reports later on. ended: the subscription is no more. */
export interface Failure {
  type: "failure";
  id: string | null;
  code: string;
  message: string;
  position: { line: number; column: number } | null;
  ended: boolean;
  error: CallboardError;
}

/** A number that breaks the protocol. The client goes on with what comes. */
export interface Fault {
  type: "fault";
  source: string;
  reason: string;
}

/** A missing input and the robots that lack it. */
export interface BlindCause {
  /** no_device, no_reading, silent, stale, unseen, no_value, away, no_pose, other_robot, resetting or failed. A newer broker may have more. */
  cause: string;
  /** The interface, device, field, other robot or error; "" if the cause needs none. */
  of: string;
  /** For people, such as "no bumper". */
  message: string;
  robots: string[];
}

/** The robots for which some subscriptions lack an input have changed. causes is their whole new state; empty: they lack nothing. */
export interface Blind {
  type: "blind";
  ids: string[];
  causes: BlindCause[];
}

/** A velocity of this client has ended, neither by its duration nor by a later command of this client. It is not sent again. */
export interface Interrupted {
  type: "interrupted";
  robot: string;
  reason: string;
}

/** The connection's latest goal for a robot has changed. */
export interface Goal {
  type: "goal";
  robot: string;
  /** paused, resumed or cancelled. A newer broker may have more. */
  state: string;
  /** Names of rules. */
  paused_by: string[];
  /** Why it was cancelled. */
  reason: string;
}

/** One hold of a robot, or a standing hold on a pattern. */
export interface HoldEntry {
  /** The sender's name. Absent for a rule. */
  by?: string;
  /** The name of the sender's token. */
  token?: string;
  /** The rule that latched. */
  rule?: string;
  /** Of a lock-out. */
  reason?: string;
  /** Absent for a hold on one robot. */
  pattern?: string;
  label?: string;
  /** s, Unix. */
  since: number;
}

/** The result of hold, take, release and reset. A name gives released, and a pattern robots, unreachable and ended. A reset always gives robots. */
export interface HoldResult {
  warnings: string[];
  /** Confirms a hold's reason. */
  locked_out: boolean;
  robots: { robot: string; ok: boolean; error?: { code: string; message: string }; warnings?: string[]; released?: HoldEntry[] }[];
  /** Brokers. */
  unreachable: string[];
  /** The robot's holds that a release has ended. */
  released: HoldEntry[];
  /** The standing holds that a release has ended. */
  ended: HoldEntry[];
}

/** A subscription is in force again after a resume. */
export interface Resubscribed {
  type: "resubscribed";
  id: string;
  sources: string[];
  robots: number;
  warning?: string;
}

/** The client is attached to a broker now. resumed: its session goes on. */
export interface Attached {
  type: "attached";
  url: string;
  broker: string;
  session: string;
  attachment: number;
  resumed: boolean;
}

/** An attempt to move has failed: the client goes on at the broker before. */
export interface Stayed {
  type: "stayed";
  url: string;
  error: CallboardError;
}

/** The connection was lost; the client tries again. */
export interface Detached {
  type: "detached";
  url: string;
  error: CallboardError;
}

export type Event = Notification | Gap | Robot | Blind | Goal | Interrupted | Failure | Fault | Resubscribed | Attached | Stayed | Detached;

/** How the connection is. It ends with the last three; connect() begins again. */
export type Status =
  | { name: "connecting" }
  | { name: "attached"; broker: string; url: string; resumed: boolean }
  /** Lost; tries again at retryAt (ms, Unix). */
  | { name: "waiting"; retryAt: number; error: CallboardError }
  | { name: "closed" }
  /** Another program uses this client id. */
  | { name: "taken-over"; error: CallboardError }
  /** No broker lets it in. */
  | { name: "refused"; error: CallboardError };

/** What a later program needs to go on where this one is. */
export interface State {
  client: string;
  session: string;
  attachment: number;
  num: Record<string, number>;
  subscriptions: Spec[];
  away?: string[];
  seen?: Record<string, number>;
  unanswered?: number[];
  /** Of pairs of brokers the newest in which each served the client, by their URLs. */
  terms?: Record<string, number>;
  /** A session that resumes without it may get repeated states after faults. */
  belief?: Belief;
}

/** What a client knows of sequences, robots and states. The broker sends what differs from the truth. */
export interface Belief {
  cursors?: Record<string, { incarnation?: number; seq: number }>;
  robots?: Record<string, string>;
  states?: { id: string; robot: string; state: boolean; interface?: string; index?: number; time?: number }[];
}

/** A broker that the client knows of. */
export interface Broker {
  /** "" as long as it is not known. */
  id: string;
  url: string;
  configured: boolean;
  named: boolean;
  /** ms that it took to answer the last time; 0: it never did. */
  roundTrip: number;
  /** ms, Unix, when it last could not be reached or refused; 0: not since it took this client. */
  failed: number;
  taken: boolean;
}

export interface Config {
  /** Addresses ("host:port", ws://…, wss://…), best first. Those that a welcome names are known besides. Default in Node: $CALLBOARD_URL, or else ws://127.0.0.1:8800/ws. */
  brokers: string[];
  /** The lasting id of this program. Default: a random one, which ends with the program. */
  client?: string;
  /** Attaches without an id: nothing is acknowledged, nor kept over a lost connection. Default no. */
  anonymous?: boolean;
  /** How many notifications of a source may be under way, if fewer than the broker's window. */
  window?: number;
  /** Whole seconds that the broker keeps the session without this client, if fewer than its own limit. */
  linger?: number;
  /** The secret that the broker asks for, or a function that returns it for each connection. */
  token?: string | (() => string | undefined);
  /** Goes on where an earlier program was: what state() returned there, with its subscriptions. */
  resume?: State;
  /** Where the state outlives a page. A stored subscription goes on if it is subscribed again, by its id, before connect. */
  store?: { load(): unknown; save(state: State): void };
  /**
   * Says which brokers to be attached to, best first: asked when one was lost
   * (current is "") and when a welcome has named some. Nothing means the default:
   * stay as long as the current one lives; then the others, nearest first.
   */
  choose?(current: string, known: Broker[]): string[] | null | undefined;
  /** Of a pair of brokers, of which one takes over: has a second connection listen at the side that it does not hang on. Default yes. */
  sides?: boolean;
  /** Speaks CBOR: numbers that are not finite come as themselves, not as null. Default JSON. */
  cbor?: boolean;
  /** ms for each connecting, and for the wait for welcome. Default 10,000. */
  connectTimeout?: number;
  /** ms, least and most between rounds of attempts. Default [100, 5000]. */
  backoff?: [number, number];
  /** Acknowledgements go out after so many notifications, so many characters, or so many ms. Default 64, 256 Ki and 100. */
  ackCount?: number;
  ackBytes?: number;
  ackDelay?: number;
  /** Bounds of what has come and is not handled; beyond them the connection is dropped, and resumed when half is handled. Default 65,536 and 64 Mi. */
  queueCount?: number;
  queueBytes?: number;
  /** In Node, Ctrl-C closes the client and ends the program with status 130, without an error text. Its finally blocks get 1 s. Default no. */
  exitOnInterrupt?: boolean;
  /** The program delays its handlers on purpose, to slow the broker down. The library then neither replaces waiting "latest" notifications, nor logs late ones. Default no. */
  selfPaced?: boolean;
  /** Default: globalThis.WebSocket. */
  WebSocket?: any;
}

/** What a subscription's owner wants to hear besides the client's events. Promises are waited for. */
export interface Handlers {
  notify?(notification: Notification, match: Match): unknown;
  /** After each answer of a broker: sources, robots and warning are new. Also when blind has changed. */
  changed?(subscription: Subscription): void;
  /** What the broker says later on. */
  error?(error: CallboardError, ended: boolean): void;
}

export class Subscription {
  private constructor();
  readonly id: string;
  /** As the broker has it. */
  readonly spec: Spec;
  /** That it is in force at, those known so far. */
  readonly sources: string[];
  /** How many match now, as far as known. */
  readonly robots: number;
  /** Nobody has registered what it asks for. */
  readonly warning: string;
  /** The robots for which it lacks an input, as the broker last reported them. */
  readonly blind: BlindCause[];
  /** Changes what is given; nothing missed, nothing twice. A bad update changes nothing. */
  update(changes: Partial<Omit<Spec, "id">>): Promise<Subscription>;
  /** Ends the subscription. Notifications that are in flight may arrive until it resolves. */
  unsubscribe(): Promise<null>;
}

/** The commands that a broker accepts. `callboard help send` lists their arguments. */
export type CommandName =
  | "velocity" | "extend" | "stop" | "hold" | "take" | "release" | "goto" | "goal" | "localize"
  | "motor_power" | "power" | "motors" | "set_odometry" | "odometry" | "reset_odometry"
  | "set_pose" | "pose" | "get_pose" | "reset" | "get_color" | "get_paused" | "get_speed" | "pause" | "step" | "speed" | "forget";

/** A robot's command: one device, a name and its arguments. */
export interface Command {
  robot: string;
  name: CommandName;
  /** Finite numbers, strings and booleans. The duration of a velocity is its fourth argument. */
  args?: unknown[];
  interface?: string;
  index?: number;
  /** s that it may wait for the robot. */
  ttl?: number;
  /** A lasting name, unique for this client: it is carried out once, whatever becomes of connections and brokers meanwhile. */
  key?: string;
  /** The velocity continues after the client has closed, or its event loop is blocked. */
  detach?: boolean;
  /** The velocity's duration counts real time instead of the robot's, as a joystick needs. */
  untimed?: boolean;
  /** Makes a hold a lock-out. Up to 256 bytes. */
  reason?: string;
  /** Marks a hold. A release with a label ends only the holds that have it. Up to 64 bytes. */
  label?: string;
}

/** A command that is sent with a step. */
export type StepCommand = Omit<Command, "ttl" | "key" | "detach" | "untimed" | "reason" | "label">;

/** One step of a simulation, or of live robots. */
export interface Step {
  /** From 1. */
  readonly number: number;
  /** Simulated or recorded seconds. Live: real seconds since the first loop began. */
  readonly time: number;
  /** This is the last step, so its commands are not sent. Never with live robots. */
  readonly done: boolean;
  readonly notifications: Notification[];
  /** By robot, the rules that reduced a velocity queued in the previous step. Live: of the answers since then. */
  readonly limitedBy: ReadonlyMap<string, string[]>;
  /** The live readings since the previous step that newer ones replaced, or that the broker lost. */
  readonly skipped: number;
  /** By robot, why a live velocity ended early or did not start, or that a hold refused a motion. */
  readonly interrupted: ReadonlyMap<string, string>;
  /** Queues a command, which takes effect before the next step. */
  command(command: StepCommand): void;
  /** Queues a velocity command, in m/s and rad/s. */
  velocity(robot: string, forward: number, sideways: number, turn: number): void;
}

/** Wraps binary data for use as a task's body or result. */
export function encodeBytes(data: Uint8Array | ArrayBuffer): { $bytes: string };

/** Returns the binary data in a task's body or result. A string yields its UTF-8 bytes, and null none. Other values throw. */
export function decodeBytes(value: unknown): Uint8Array;

/** How a task is asked for. */
export interface RequestOptions {
  /** s that it may wait and take. Default 10. */
  ttl?: number;
  /** Its lasting name, unique for this client: the same key again, also of a later program with the same client id, is the same task. Default: a random one. */
  key?: string;
  /** Cancels it. */
  signal?: AbortSignal;
  /** It is stored, and so many are before it. */
  accepted?(ahead: number): void;
  /** How it comes on, as its server tells. */
  progress?(progress: any): void;
}

/** A task that a server has in hand. */
export interface Task {
  /** A lasting word. */
  readonly name: string;
  readonly queue: string;
  /** The client that asked; "": one without an id. */
  readonly from: string;
  readonly body: any;
  /** Somebody had it in hand before, perhaps this program. */
  readonly again: boolean;
  /** Aborted when the task's time is over, when it is cancelled, and with the client. */
  readonly signal: AbortSignal;
  /** Tells who asked how it comes on. Of what a slow connection keeps waiting the newest stands. */
  progress(progress: unknown): void;
}

/** A queue that a client serves. */
export interface Server {
  readonly queue: string;
  /** Why it has ended; null while it goes on. */
  readonly error: CallboardError | null;
  /** Resolves with that when the broker has refused the queue, or the client has ended. */
  readonly ended: Promise<CallboardError>;
  /** Takes no further tasks, and resolves when those in hand are done. Not to be waited for by the handler. */
  stop(): Promise<void>;
}

export class Client {
  /** Makes a client, which attaches at connect(). */
  constructor(config?: Partial<Config>);
  /** Makes a client and attaches it. That no broker takes it is an error at once. */
  static dial(config?: Partial<Config>): Promise<Client>;

  /** Attaches, and again whenever the connection is lost. While it waits, it tries at once. */
  connect(): void;
  /** Ends it: its velocities stop, what was handled is acknowledged, and the subscriptions of a random id end. Until connect(), calls fail with closed. */
  close(): void;
  /** Closes the client at the end of the block that declares it with `using`. */
  [Symbol.dispose](): void;

  /**
   * Drives a robot. The velocity lasts until another replaces it, for its duration, or until
   * the client closes or hangs for 3 s. If rules reduced it, it resolves to `{limited_by: [names]}`.
   * For a pattern, it rejects unless every robot has confirmed.
   */
  velocity(robot: string, velocity: Velocity): Promise<any>;
  /** Stops a robot, or all that match a pattern. It rejects unless every robot has confirmed. */
  stop(robot: string, options?: { signal?: AbortSignal }): Promise<void>;
  /** Resolves to the present value of an expression, such as "laser.front". It never gives an outdated value: it rejects with `blind`, and the cause. */
  read(robot: string, expression: string, options?: { signal?: AbortSignal }): Promise<any>;
  /** Resolves to the present values of several expressions, all from one step. It rejects with `blind` if one lacks an input. */
  read<Name extends string>(robot: string, expressions: Record<Name, string>, options?: { signal?: AbortSignal }): Promise<Record<Name, any>>;
  /**
   * Resolves to the first match of a condition, at once if it already holds. It rejects with the code:
   *
   * - `blind`, if an input is missing for a robot that the call names or the program drives. Other blind robots are logged.
   * - `interrupted`, if the program's velocity for one of its robots has ended early.
   * - `lost`, if a match may be missing.
   * - `timeout`, or `ended` at the end of `callboard run`.
   */
  waitUntil(condition: string, options?: WaitOptions): Promise<Notification>;
  /**
   * Yields the matches of a condition. Leaving the loop ends its subscription. It has the errors of
   * waitUntil, but ends without one at its timeout, or at the end of `callboard run`. If the loop's
   * body is slower than the matches, pass `keep: "latest"` to skip old ones.
   */
  watch(condition: string, options?: WaitOptions): AsyncGenerator<Notification, void, void>;
  /**
   * Waits for that many seconds of a robot's time. With several robots, by default all, the first to reach it ends the wait.
   * It rejects with `interrupted` if the program's velocity for one of them ends early, and with `ended` at the end of `callboard run`.
   */
  sleep(seconds: number, options?: Pick<WaitOptions, "robot" | "robots" | "signal">): Promise<void>;

  /** The state of the connection. */
  readonly status: Status;
  /** The client ID in use; "" if it is anonymous. */
  readonly id: string;
  /** The session's name at the brokers; "" until the first welcome. */
  readonly session: string;
  /** The number of the session's latest connection. */
  readonly attachment: number;
  /** What the broker said last in welcome. */
  readonly welcome: { broker: string; heartbeat: number; window: number; brokers: { id: string; url: string }[]; term?: number; sides?: { url: string }[] } | null;
  /** By ID. Those of waitUntil and watch are not among them. */
  readonly subscriptions: Map<string, Subscription>;
  /** The brokers that the client may attach to. */
  readonly known: Broker[];
  /** Returns the JSON that a later program passes as `resume`, to continue from here. */
  state(): State;

  /**
   * Calls handler with each event of a type, or with each status, and returns what
   * ends that. Events come one at a time; a notification is acknowledged when all
   * that have it are done with it, promises included. Until somebody listens they wait.
   */
  on<T extends Event["type"]>(type: T, handler: (event: Extract<Event, { type: T }>) => unknown): () => void;
  /** Calls handler with each status of the connection, and returns a function that ends that. */
  on(type: "status", handler: (status: Status) => void): () => void;

  /** All events, to one reader. An event is handled when the next one is asked for. It ends with close(), and throws what ended the client otherwise. */
  events(): AsyncGenerator<Event, void, void>;

  /**
   * Drives the simulation of `callboard run`. Each iteration sends the queued commands,
   * advances the world by one step and yields all of that step's notifications. A refused
   * command, a failed subscription or a lost connection throws a CallboardError, which is
   * final. The loop is the one reader of events().
   *
   * Against a live broker, the readings pace the loop and it survives a lost connection. A
   * velocity ends 0.5 s after the loop last advanced, and leaving the loop stops the robots.
   * On a replay, a step has the notifications of one timestamp, none is skipped, and the last step is done.
   */
  steps(): AsyncGenerator<Step, void, void>;

  /** Resolves when the subscription is in force, or rejects with the broker's error. It goes on over lost connections. */
  subscribe(spec: Spec, handlers?: Handlers): Promise<Subscription>;
  /**
   * Sends a command, once attached. It is never sent twice: a connection that is
   * lost before the answer is an error (lost); unless it has a key.
   * A velocity that rules reduced resolves to `{limited_by: [names]}`.
   */
  command(command: Command, options?: { signal?: AbortSignal }): Promise<any>;
  /**
   * Stops a robot, or all that match a pattern, until release. It rejects unless every robot and broker has confirmed.
   *
   * A reason makes it a lock-out: it refuses take, and a release must name the robot or repeat
   * the pattern. It rejects unless the broker confirms the lock-out.
   */
  hold(robot: string, options?: { reason?: string; signal?: AbortSignal }): Promise<HoldResult>;
  /** Holds one robot, but lets the current connection drive it. It becomes a plain hold when that connection ends. */
  take(robot: string, options?: { signal?: AbortSignal }): Promise<HoldResult>;
  /** Ends the holds of a robot, or of all that match a pattern. It starts no motion. */
  release(robot: string, options?: { signal?: AbortSignal }): Promise<HoldResult>;
  /**
   * Returns a simulated robot, or all that match a pattern, to the start, and begins a new trial.
   * It rejects unless every robot and broker has confirmed.
   */
  reset(robot: string, options?: { signal?: AbortSignal }): Promise<HoldResult>;
  /**
   * Sends a reading, and resolves once the broker has tested it. It is resent after a
   * reconnect or move, and tested once. An aborted reading may still be published.
   *
   * With confirm false, it is sent at most once: the call waits only for a connection
   * that is not congested, and a rejection arrives as a failure event.
   */
  publish(reading: Publication, options?: { confirm?: boolean; signal?: AbortSignal }): Promise<void>;
  /** Like publish, but resolves once the reading is queued. It waits while 256 readings or 4 MiB are unanswered. */
  startPublish(reading: Publication, options?: { signal?: AbortSignal }): Promise<{ confirmed: Promise<void> }>;
  /**
   * Has a program that serves the queue do a task, and resolves with its answer. It
   * lasts over lost connections, roams and brokers that are killed. It rejects with
   * how the task has ended otherwise: failed (the server's own error), expired,
   * cancelled, unavailable, overloaded; with the signal's reason if that cancels it.
   */
  request(queue: string, body?: unknown, options?: RequestOptions): Promise<any>;
  /**
   * Does the tasks of a queue, up to atOnce at a time (1 if left out, at most 1,000),
   * until stop. What the handler returns, or its promise resolves with, is the
   * answer; what it throws is told as the reason why there is none.
   */
  serve(queue: string, handler: (task: Task) => unknown, options?: { atOnce?: number }): Server;
  /** Resolves to the robots, brokers or subscriptions of the whole network. */
  list(what: "robots" | "brokers" | "subscriptions", options?: { signal?: AbortSignal }): Promise<any>;
  /** Like `list`. `unlisted` has the brokers whose part is missing because they did not answer in time. */
  listPartial(what: "robots" | "brokers" | "subscriptions", options?: { signal?: AbortSignal }): Promise<{ items: any; unlisted: string[] }>;
  /** Hands over to another broker, and resolves when that has taken the client. Another move replaces it (overtaken). */
  move(url: string): Promise<void>;
}

/** What a broker, or the connection, could not do. */
export class CallboardError extends Error {
  /** Of a hold, release or reset that some robots or brokers did not confirm, or of an unconfirmed lock-out. */
  result?: HoldResult;
  /** As in the protocol, or taken_over, closed, lost, overtaken, bad_certificate, old_broker. */
  readonly code: string;
  /** In a condition, characters from 1. */
  readonly position: { line: number; column: number } | null;
  readonly id: string | null;
  readonly attachment: number | null;
}

/** Completes a broker's address: "host:port" becomes "ws://host:port/ws". */
export function brokerURL(text: string): string;
