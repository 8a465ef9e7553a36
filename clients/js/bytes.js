/**
 * Wraps binary data for use as a task's body or result.
 * @param {Uint8Array | ArrayBuffer} data
 * @returns {{$bytes: string}}
 */
export function encodeBytes(data) {
  const bytes = data instanceof ArrayBuffer ? new Uint8Array(data) : data;
  if (!(bytes instanceof Uint8Array)) throw new TypeError("expected a Uint8Array or an ArrayBuffer");
  return { $bytes: bytes.toBase64() };
}

/**
 * Returns the binary data in a task's body or result. A string yields its UTF-8 bytes, and null none.
 * @param {unknown} value
 * @returns {Uint8Array}
 */
export function decodeBytes(value) {
  if (value === null || typeof value === "string") return new TextEncoder().encode(value ?? "");
  if (typeof value === "object" && "$bytes" in value && typeof value.$bytes === "string" && Object.keys(value).length === 1) {
    return Uint8Array.fromBase64(value.$bytes);
  }
  throw new TypeError('expected {"$bytes": "BASE64"} or a string');
}
