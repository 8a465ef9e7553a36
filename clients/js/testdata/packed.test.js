/** The decoder of packed frames, with the shared cases and mutations of them. Run by js_test.go. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { read, subprotocols } from "../messages.js";

const cases = JSON.parse(readFileSync(new URL("../../conformance/testdata/packed.json", import.meta.url), "utf8"));
const longestRun = "42ffff08"; // 32,767 times 8
const pieces = ["", "00", "01", "80", "ff", "42", "48", "66", "64", "5b5d", "6e756c6c", "22", longestRun];

/** @param {string} hex a frame */
const readHex = (hex, subprotocol = subprotocols.packed) => read(new Uint8Array(Buffer.from(hex, "hex")).buffer, subprotocol);

/** @param {string} segments in hex */
const frameOf = (segments) => `${Buffer.from('{"op":"notify","source":"s","seq":1,"reading":{"r":[]}}').toString("hex")}0000000172${segments}00`;

/** @returns {(bound: number) => number} a source of whole numbers below a bound */
function seeded(state = 1) {
  return (bound) => {
    state = state * 48271 % 2147483647;
    return state % bound;
  };
}

/**
 * Makes one or two edits, most of them in the lists.
 * @param {string} hex a frame
 * @param {(bound: number) => number} random
 */
function mutate(hex, random) {
  for (let edits = 1 + random(2); edits > 0; edits--) {
    const bytes = Buffer.from(hex, "hex");
    const first = random(10) < 3 ? 0 : Math.max(bytes.indexOf(0), 0);
    const offset = first + random(bytes.length - first + 1);
    const piece = random(2) ? pieces[random(pieces.length)] : Buffer.of(random(256)).toString("hex");
    hex = hex.slice(0, 2 * offset) + piece + hex.slice(2 * (offset + random(3)));
  }
  return hex;
}

/** @param {unknown} value */
function isJSON(value) {
  if (typeof value === "object") return value === null || (Array.isArray(value) ? value : Object.values(value)).every(isJSON);
  return value !== undefined && !Number.isNaN(value);
}

test("valid frames equal their JSON", () => {
  assert.ok(cases.valid.length > 0);
  for (const { name, frame, json } of cases.valid) assert.deepEqual(readHex(frame).message, JSON.parse(json), name);
});

test("bad frames are errors", () => {
  assert.ok(cases.bad.length > 0);
  for (const { name, frame } of cases.bad) assert.match(readHex(frame).wrong ?? "", /^a malformed packed frame: ./, name);
});

test("a frame needs the subprotocol", () => {
  assert.equal(readHex(frameOf(longestRun), subprotocols.json).wrong, "a binary message, expected text");
});

test("runs count in the size", () => {
  const { message, size } = readHex(frameOf(`${longestRun.repeat(32)}42208008`));
  assert.equal(message.reading.r.length, 1 << 20);
  assert.ok(size > 1 << 20);
});

test("inflation stops at the limit", () => {
  assert.match(readHex(frameOf(longestRun.repeat(100_000))).wrong, /more than 1048576 numbers/);
});

test("mutated frames are valid or errors", () => {
  const random = seeded();
  const rounds = 5000;
  let accepted = 0;
  for (let round = 0; round < rounds; round++) {
    const frame = mutate(cases.valid[random(cases.valid.length)].frame, random);
    const { message, wrong } = readHex(frame);
    if (wrong) {
      assert.match(wrong, /^(a malformed packed frame:|notify with) ./, frame);
      continue;
    }
    accepted++;
    assert.ok(message.op === "notify" && isJSON(message), frame);
  }
  assert.ok(accepted > rounds / 50 && accepted < rounds / 2, `${accepted} accepted`);
});
