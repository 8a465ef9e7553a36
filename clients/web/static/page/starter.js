import { api } from "./api.js";

const offeredKey = "callboard.starter";

/**
 * Subscribes to the demo's example, once for each tab, unless the tab has subscriptions already.
 * @param {{words: {extras: string[]}, watches: import("./watches.js").Watches}} parts
 */
export async function subscribeStarter({ words, watches }) {
  if (!words.extras.includes("demo")) return;
  try {
    if (sessionStorage.getItem(offeredKey)) return;
    const answer = await api("demo");
    if (!answer.ok) return; // the token may not see every robot
    const spec = await answer.json();
    sessionStorage.setItem(offeredKey, "true");
    if (watches.all.length === 0) watches.want(spec);
  } catch (error) {
    console.warn("callboard: cannot start the demo's subscription:", error);
  }
}
