/** Decodes the binary frames of callboard.v1.packed. See "Packed lists" in PROTOCOL.md. */

const maxNumbers = 1 << 20; // of one frame, with its runs inflated
const runFlag = 1 << 15; // in a segment's count
const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** @type {Map<string, number>} the bytes of one number, by kind of segment */
const sizes = new Map([["B", 1], ["H", 2], ["f", 4], ["d", 8]]);

/** Says what is wrong with a frame. */
export class FrameError extends Error {}

/**
 * @param {ArrayBuffer} frame
 * @returns {{message: Record<string, any>, numbers: number}} the notification, and how many numbers were packed
 * @throws {FrameError} if the frame is malformed
 */
export function unpack(frame) {
  const bytes = new Uint8Array(frame);
  const textSize = bytes.indexOf(0);
  if (textSize < 0 || textSize === bytes.length - 1) throw new FrameError("it has no lists");
  const message = parseNotification(bytes.subarray(0, textSize));
  const reader = new ListReader(bytes, textSize + 1);
  while (!reader.isDone) {
    const { owner, name } = reader.readHead();
    const list = member(findOwner(message, owner), name);
    if (!Array.isArray(list) || list.length > 0) throw new FrameError(`owner ${owner} has no empty list ${JSON.stringify(name)}`);
    reader.readSegments(list);
  }
  return { message, numbers: reader.numbers };
}

/**
 * @param {Uint8Array} text
 * @returns {Record<string, any>}
 */
function parseNotification(text) {
  let message;
  try {
    message = JSON.parse(utf8.decode(text));
  } catch {
    throw new FrameError("it does not begin with JSON");
  }
  if (member(message, "op") !== "notify") throw new FrameError("it is not a notification");
  return message;
}

/**
 * @param {any} value
 * @param {string} name
 * @returns {unknown} undefined unless value is a JSON object with that member
 */
function member(value, name) {
  const isObject = typeof value === "object" && value !== null && !Array.isArray(value);
  return isObject && Object.hasOwn(value, name) ? value[name] : undefined;
}

/**
 * @param {Record<string, any>} message
 * @param {number} owner
 * @returns {unknown} the reading, or the values of a subscription
 */
function findOwner({ reading, subscriptions }, owner) {
  if (owner === 0) return reading;
  return Array.isArray(subscriptions) ? member(subscriptions[owner - 1], "values") : undefined;
}

/** Reads the lists of one frame in order. */
class ListReader {
  numbers = 0; // read so far
  #bytes;
  #view;
  #offset;

  /**
   * @param {Uint8Array} bytes the whole frame
   * @param {number} offset of its first list
   */
  constructor(bytes, offset) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#offset = offset;
  }

  get isDone() { return this.#offset === this.#bytes.length; }

  /** @returns {{owner: number, name: string}} */
  readHead() {
    const owner = this.#readUint16();
    const start = this.#advance(this.#readUint8());
    try {
      return { owner, name: utf8.decode(this.#bytes.subarray(start, this.#offset)) };
    } catch {
      throw new FrameError("a list's name is not UTF-8");
    }
  }

  /**
   * Fills an empty list, and reads the closing zero.
   * @param {(number | null)[]} list
   */
  readSegments(list) {
    for (let kind = this.#readUint8(); kind !== 0; kind = this.#readUint8()) this.#readSegment(kind, list);
    if (list.length === 0) throw new FrameError("a list has no segments");
  }

  /**
   * @param {number} kind
   * @param {(number | null)[]} list
   */
  #readSegment(kind, list) {
    const size = sizes.get(String.fromCharCode(kind));
    if (!size) throw new FrameError(`unknown kind of segment 0x${kind.toString(16).padStart(2, "0")}`);
    const flaggedCount = this.#readUint16();
    const count = flaggedCount % runFlag;
    if (count === 0) throw new FrameError("a segment has no numbers");
    this.numbers += count;
    if (this.numbers > maxNumbers) throw new FrameError(`it has more than ${maxNumbers} numbers`);
    const isRun = flaggedCount >= runFlag;
    const start = this.#advance(isRun ? size : count * size);
    const stride = isRun ? 0 : size;
    const first = list.length;
    list.length += count; // one allocation is faster than growing by push
    for (let i = 0; i < count; i++) {
      const number = readNumber(this.#view, start + i * stride, size);
      if (Number.isFinite(number)) list[first + i] = number;
      else list[first + i] = null;
    }
  }

  #readUint8() { return this.#view.getUint8(this.#advance(1)); }

  #readUint16() { return this.#view.getUint16(this.#advance(2), true); }

  /**
   * @param {number} size bytes to move on by
   * @returns {number} the offset before the move
   */
  #advance(size) {
    const start = this.#offset;
    if (start + size > this.#bytes.length) throw new FrameError("a list is truncated");
    this.#offset += size;
    return start;
  }
}

/**
 * @param {DataView} view
 * @param {number} offset
 * @param {number} size in bytes, which identifies the kind
 * @returns {number}
 */
function readNumber(view, offset, size) {
  switch (size) {
    case 1: return view.getUint8(offset);
    case 2: return view.getUint16(offset, true);
    case 4: return view.getFloat32(offset, true);
    default: return view.getFloat64(offset, true);
  }
}
