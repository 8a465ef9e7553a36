import { byId, h, setText } from "./dom.js";
import { text } from "./text.js";

const mostShown = 2; // the Brokers tab has all

/**
 * @param {{id: string, disk_error?: string, unlisted?: string[], behind?: {seconds: number}}} broker
 * @returns {string[]}
 */
function troublesOf(broker) {
  const troubles = [];
  if (broker.disk_error) troubles.push(text.fleet.troubles.disk);
  if (broker.behind && broker.behind.seconds > 0) troubles.push(text.fleet.troubles.behind);
  if (broker.unlisted?.includes("robots")) troubles.push(text.fleet.troubles.robots);
  return troubles.map((trouble) => `${broker.id} ${trouble}`);
}

/**
 * Names the brokers in trouble beside the connection's status, where every view has it.
 * @param {import("./network.js").Network} network
 */
export function showTroubles(network) {
  const notice = h("strong", { id: "trouble", hidden: true });
  byId("connection-text").after(notice);
  network.on("change", () => {
    const troubles = network.objects.flatMap(troublesOf);
    const more = troubles.length > mostShown ? ", …" : "";
    setText(notice, troubles.slice(0, mostShown).join(", ") + more);
    notice.hidden = troubles.length === 0;
  });
}
