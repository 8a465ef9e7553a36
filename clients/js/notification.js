import { Readings } from "./readings.js";

/** The methods of a notification. Its fields are those of the broker's message. */
class Notification extends Readings {
  /**
   * @this {import("./callboard.js").Notification}
   * @param {string} [id] of a subscription; the default is the first one that matched
   * @returns {Record<string, any>} the values that it has selected
   */
  values(id) { return this.subscriptions?.find((match) => id === undefined || match.id === id)?.values ?? {}; }
}

/**
 * Turns a notify message into a notification, in place.
 * @param {any} m
 * @returns {import("./callboard.js").Notification}
 */
export function notificationOf(m) {
  m.type = "notification";
  m.trial ??= 0;
  return Object.setPrototypeOf(m, Notification.prototype);
}
