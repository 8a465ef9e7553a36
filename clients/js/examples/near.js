/**
 * Drives a robot ahead and stops it when something is near:
 *
 *     node near.js ws://127.0.0.1:8800/ws r0
 */
import { Client } from "../callboard.js";

const [broker, robot] = process.argv.slice(2);
using client = await Client.dial({ brokers: [broker], exitOnInterrupt: true });
// The robot also stops if this program ends.
await client.velocity(robot, { forward: 0.5 });
// The broker tests every scan; only the first one that matches comes here.
const match = await client.waitUntil("laser.front < 0.8", { robot, select: { front: "laser.front" } });
await client.stop(robot);
console.log(`${robot} stopped, ${match.values().front.toFixed(2)} m ahead`);
