// Copies parts of an MCAP file with the official library.
// Usage: node cut.mjs LIBRARY_DIR INPUT CUTS_AS_JSON
import { readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { argv } from "node:process";
import { pathToFileURL } from "node:url";

/**
 * @typedef {object} Cut
 * @property {string} Output path of the copy
 * @property {number} [From] first log time to keep, in seconds
 * @property {string} [Topics] regular expression for the topics to keep
 * @property {Record<string, boolean>} [Options] options of McapWriter
 */

const require = createRequire(pathToFileURL(argv[2] + "/"));
const { McapIndexedReader, McapWriter, TempBuffer } = require("@mcap/core");
const { decompress } = require("fzstd");
const reader = await McapIndexedReader.Initialize({
  readable: new TempBuffer(new Uint8Array(readFileSync(argv[3]))),
  decompressHandlers: { zstd: (/** @type {Uint8Array} */ data) => decompress(data) },
});

/** @type {Cut[]} */
const cuts = JSON.parse(argv[4]);
for (const cut of cuts) {
  const writable = new TempBuffer();
  const writer = new McapWriter({ writable, ...cut.Options });
  await writer.start({ profile: "", library: "cut.mjs" });
  /** @type {Map<number, number>} */
  const ids = new Map();
  for (const channel of reader.channelsById.values()) {
    if (!new RegExp(cut.Topics ?? "").test(channel.topic)) continue;
    const schemaId = await writer.registerSchema(reader.schemasById.get(channel.schemaId));
    ids.set(channel.id, await writer.registerChannel({ ...channel, schemaId }));
  }
  for await (const message of reader.readMessages({ startTime: BigInt(cut.From ?? 0) * 1_000_000_000n })) {
    const channelId = ids.get(message.channelId);
    if (channelId !== undefined) await writer.addMessage({ ...message, channelId });
  }
  await writer.end();
  writeFileSync(cut.Output, writable.get());
}
