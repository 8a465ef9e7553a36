import { api } from "./api.js";
import { text } from "./text.js";

/**
 * Finds out why a WebSocket failed, since browsers hide the handshake's response.
 * A POST carries the Origin header too, so the broker applies the same check to it.
 * @param {boolean} worked whether a WebSocket has connected before
 * @returns {Promise<{summary: string, advice: string} | null>} null if the cause is unknown
 */
export async function diagnose(worked) {
  try {
    const response = await api("lookback?diagnose", { method: "POST", signal: AbortSignal.timeout(5000) });
    const body = await response.text();
    if (response.status === 403 && /foreign origin/.test(body)) return text.link.badOrigin(location.origin);
    if (response.status === 403 && /unknown host name/.test(body)) return text.link.badHost(location.hostname);
    return response.ok && !worked ? text.link.noWebSocket : null;
  } catch {
    return null; // HTTP fails too
  }
}
