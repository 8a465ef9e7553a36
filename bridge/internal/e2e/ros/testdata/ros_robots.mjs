// ROS robots behind Foxglove's own server and codecs: node ros_robots.mjs MODULES OPTIONS.
// OPTIONS, each line of stdin (a Change) and each line of stdout (a report) are JSON.
// The robots have no watchdog: they keep their last velocity.
import { createRequire } from "node:module";
import { join } from "node:path";
import { createInterface } from "node:readline";

/**
 * @typedef {object} Options
 * @property {"ros1" | "cdr"} encoding
 * @property {"Twist" | "TwistStamped"} twist the type of both velocity topics
 * @property {string[]} robots the namespaces
 * @property {boolean} simulated as in stage_ros: the clock is broadcast, and robots publish their ground truth
 * @property {boolean} readOnly clients may not publish
 *
 * @typedef {object} Change
 * @property {string} robot
 * @property {number} [wall] m from the scanner
 * @property {string} [fault] of the scanner; "none" ends it
 * @property {boolean} [deaf] the base ignores velocities
 * @property {number} [input] m/s that a planner sends on cmd_vel; 0 ends it
 * @property {number} [level] of a diagnostic message; the first one advertises the topic
 */

const require = createRequire(join(process.argv[2], "node_modules", "x.js"));
const { FoxgloveServer } = require("@foxglove/ws-protocol");
const { stringify } = require("@foxglove/rosmsg");
const common = require("@foxglove/rosmsg-msgs-common");
const { WebSocketServer } = require("ws");

/** @type {Options} */
const options = JSON.parse(process.argv[3]);
const isROS1 = options.encoding === "ros1";
const codec = require(isROS1 ? "@foxglove/rosmsg-serialization" : "@foxglove/rosmsg2-serialization");
const definitions = isROS1 ? common.ros1 : common.ros2jazzy;
const twistType = `geometry_msgs/${options.twist}`;
const periodMs = 50;
const beams = 181;

const server = new FoxgloveServer({
  name: "robots",
  capabilities: [...(options.readOnly ? [] : ["clientPublish"]), ...(options.simulated ? ["time"] : [])],
  supportedEncodings: [options.encoding],
});
const epochMs = options.simulated ? 1e6 - performance.now() : performance.timeOrigin;
const nowNs = () => BigInt(Math.round((epochMs + performance.now()) * 1e3)) * 1000n;
/** @param {object} event */
const report = (event) => console.log(JSON.stringify(event));
/** @param {string} type */
const schemaName = (type) => (isROS1 ? type : type.replace("/", "/msg/"));

/** @param {number} speed */
const forward = (speed) => ({ linear: { x: speed, y: 0, z: 0 }, angular: { x: 0, y: 0, z: 0 } });

/** @param {string} frame */
function header(frame) {
  const now = nowNs();
  return { seq: 0, stamp: { sec: Number(now / 1000000000n), nsec: Number(now % 1000000000n) }, frame_id: frame };
}

/** Returns the definition of a type, followed by those that it uses. @param {string} type */
function withDependencies(type) {
  const types = new Set([type]);
  for (const name of types) {
    for (const field of definitions[name].definitions.filter((field) => field.isComplex)) {
      types.add(field.type);
    }
  }
  return [...types].map((name) => definitions[name]);
}

/** Returns a type's definition as a bridge sends it. @param {string} type */
function schema(type) {
  const text = stringify(withDependencies(type));
  if (isROS1 || !/^time /m.test(text)) {
    return text;
  }
  const time = `\n${"=".repeat(80)}\nMSG: builtin_interfaces/Time\nint32 sec\nuint32 nanosec\n`;
  return text.replace(/^time /gm, "builtin_interfaces/Time ") + time;
}

/** @type {Map<number, string>} */
const topicNames = new Map();

class Topic {
  /** @param {string} name @param {string} type */
  constructor(name, type) {
    this.writer = new codec.MessageWriter(withDependencies(type));
    this.channel = { topic: name, encoding: options.encoding, schemaName: schemaName(type), schema: schema(type) };
    if (!isROS1) {
      this.channel.schemaEncoding = "ros2msg";
    }
    this.advertise();
  }

  advertise() {
    this.id = server.addChannel(this.channel);
    topicNames.set(this.id, this.channel.topic);
  }

  /** @param {object} message @param {number} [length] bytes to which it is cut */
  publish(message, length) {
    server.sendMessage(this.id, nowNs(), this.writer.writeMessage(message).subarray(0, length));
  }
}

const tf = new Topic("/tf", "tf2_msgs/TFMessage");
new Topic("/camera/image", "sensor_msgs/Image");

class Robot {
  x = 0;
  speed = 0;
  wall = 5;
  fault = "none";
  deaf = false;
  input = 0;
  steps = 0;
  /** @type {object[]} */
  backlog = [];

  /** @param {string} name */
  constructor(name) {
    this.name = name;
    this.scan = new Topic(`/${name}/scan`, "sensor_msgs/LaserScan");
    this.odometry = new Topic(`/${name}/odom`, "nav_msgs/Odometry");
    this.planner = new Topic(`/${name}/cmd_vel`, twistType);
    new Topic(`/${name}/cmd_vel_safe`, twistType);
    if (options.simulated) {
      this.truth = new Topic(`/${name}/base_pose_ground_truth`, "nav_msgs/Odometry");
    }
  }

  /** @param {Change} change */
  apply(change) {
    if (change.fault === "unadvertise") {
      server.removeChannel(this.scan.id);
    } else if (change.fault && this.fault === "unadvertise") {
      this.scan.advertise();
    }
    Object.assign(this, change);
  }

  step() {
    this.steps++;
    this.x += (this.speed * periodMs) / 1000;
    const base = `${this.name}/base_link`;
    const odometryHeader = header(`${this.name}/odom`);
    const position = { x: this.x, y: 2, z: 0 };
    const unturned = { x: 0, y: 0, z: 0, w: 1 };
    const mount = { translation: { x: 0.25, y: 0, z: 0 }, rotation: unturned };
    const transforms = [
      { header: odometryHeader, child_frame_id: base, transform: { translation: position, rotation: unturned } },
      { header: header(base), child_frame_id: `${this.name}/laser`, transform: mount },
    ];
    tf.publish({ transforms });
    const covariance = new Array(36).fill(0);
    const odometry = {
      header: odometryHeader,
      child_frame_id: base,
      pose: { pose: { position, orientation: unturned }, covariance },
      twist: { twist: forward(this.speed), covariance },
    };
    this.odometry.publish(odometry);
    this.truth?.publish(odometry);
    this.publishScan();
    if (this.input) {
      const twist = forward(this.input);
      this.planner.publish(options.twist === "Twist" ? twist : { header: header(base), twist });
    }
    if (this.level !== undefined) {
      this.diagnostics ??= new Topic(`/${this.name}/diagnostics`, "diagnostic_msgs/DiagnosticArray");
      const status = [
        { level: 0, name: "fan", message: "", hardware_id: "", values: [{ key: "rpm", value: "900" }] },
        { level: this.level, name: "lift", message: "jammed", hardware_id: "m2", values: [] },
      ];
      this.diagnostics.publish({ header: header(""), status });
    }
  }

  publishScan() {
    const scan = {
      header: header(`${this.name}/laser`),
      angle_min: -Math.PI / 2,
      angle_max: Math.PI / 2,
      angle_increment: Math.PI / (beams - 1),
      time_increment: 0,
      scan_time: 0,
      range_min: 0.05,
      range_max: 8,
      ranges: new Array(beams).fill(this.fault === "invalid" ? NaN : this.wall),
      intensities: [],
    };
    switch (this.fault) {
      case "drop":
      case "unadvertise":
        break;
      case "freeze":
        this.scan.publish(this.lastScan);
        break;
      case "lag":
        this.backlog.push(scan);
        if (this.steps % 2 === 0) {
          this.scan.publish(this.backlog.shift());
        }
        break;
      case "cut":
        this.scan.publish(scan, 100);
        break;
      default:
        this.lastScan = scan;
        this.scan.publish(scan);
    }
  }
}

const robots = new Map(options.robots.map((name) => [name, new Robot(name)]));
const twistReader = new codec.MessageReader(withDependencies(twistType));

server.on("error", (error) => report({ error: String(error) }));
server.on("subscribe", (id) => report({ subscribed: topicNames.get(id) }));
server.on("message", ({ channel, data }) => {
  const [, name, topic] = channel.topic.split("/");
  const robot = robots.get(name);
  if (!robot || topic !== "cmd_vel_safe" || channel.encoding !== options.encoding || channel.schemaName !== schemaName(twistType)) {
    throw new Error(`no base subscribes to ${JSON.stringify(channel)}`);
  }
  const message = twistReader.readMessage(data);
  const { linear, angular } = message.twist ?? message;
  const stamp = message.header?.stamp;
  const age = stamp ? Number(nowNs()) / 1e9 - stamp.sec - (stamp.nsec ?? stamp.nanosec) / 1e9 : 0;
  if (!robot.deaf) {
    robot.speed = linear.x;
  }
  report({ robot: name, velocity: [linear.x, linear.y, angular.z], age });
});

const sockets = new WebSocketServer({ host: "127.0.0.1", port: 0, handleProtocols: (offered) => server.handleProtocols(offered) });
sockets.on("connection", (socket) => server.handleConnection(socket, "broker"));
sockets.on("listening", () => report({ address: `ws://127.0.0.1:${sockets.address().port}` }));

setInterval(() => {
  if (options.simulated) {
    server.broadcastTime(nowNs());
  }
  robots.forEach((robot) => robot.step());
}, periodMs);

for await (const line of createInterface({ input: process.stdin })) {
  const change = JSON.parse(line);
  robots.get(change.robot).apply(change);
}
process.exit(0);
