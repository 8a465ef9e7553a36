// Prints the exports, declared members and event names of the library in the given directory.
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

const directory = process.argv[2];
for (const [name, value] of Object.entries(await import(pathToFileURL(join(directory, "callboard.js")).href))) {
  console.log(`export ${name}`);
  for (const key of Object.getOwnPropertyNames(value)) {
    if (typeof value[key] === "function") console.log(`export ${name}.${key}()`);
  }
  for (let p = value.prototype; p && p !== Object.prototype && p !== Error.prototype; p = Object.getPrototypeOf(p)) {
    for (const [key, member] of Object.entries(Object.getOwnPropertyDescriptors(p))) {
      if (key !== "constructor") console.log(`export ${name}#${key}${member.get ? "" : "()"}`);
    }
  }
}

for (const file of readdirSync(directory).filter((name) => /\.[jt]s$/.test(name))) {
  const source = readFileSync(join(directory, file), "utf8");
  const declares = file.endsWith(".d.ts");
  for (const [, name] of source.matchAll(/(?:\btype: |\.type = |\bemit\()"([\w-]+)"/g)) {
    console.log(`${declares ? "declared" : "emitted"} event ${name}`);
  }
  if (!declares) continue;
  let owner = "";
  for (const [, type, member] of source.matchAll(/^export \w+ (\w+)|^ {2}(?:readonly |static )*(\w+)[?:(<]/gm)) {
    owner = type ?? owner;
    console.log(type ?? `${owner}.${member}`);
  }
}
