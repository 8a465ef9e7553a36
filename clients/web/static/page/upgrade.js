import { siteURL } from "./api.js";
import { byId } from "./dom.js";

/** @param {Document} page */
const digestOf = (page) => page.querySelector("meta[name=digest]")?.getAttribute("content");

/**
 * Asks for a reload if the broker that served this tab returns with another web UI.
 * The tab does not reload by itself, which would discard plots and a Hold all that is waiting.
 * @param {import("../callboard.js").Client} client
 * @param {string} home the WebSocket of that broker
 */
export function showUpgrade(client, home) {
  let wasInterrupted = false;
  client.on("status", (status) => {
    if (status.name === "attached" && status.url === home && wasInterrupted) compareDigests();
    if (status.name !== "connecting") wasInterrupted = true;
  });
  byId("upgraded-reload").addEventListener("click", () => location.reload());
}

async function compareDigests() {
  try {
    const answer = await fetch(siteURL(".", null));
    const served = digestOf(new DOMParser().parseFromString(await answer.text(), "text/html"));
    if (served) byId("upgraded").hidden = served === digestOf(document);
  } catch {
    // The broker is gone again. Its return repeats the comparison.
  }
}
