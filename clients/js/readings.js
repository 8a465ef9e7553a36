/** Made of the views of conditions by go test ./clients/conformance -run TestReadings -rewrite. */

/**
 * @param {any} n a notification
 * @param {string} mark a field that only this kind of reading has
 * @param {string[]} interfaces
 */
const readingIf = (n, mark, ...interfaces) => (interfaces.includes(n.interface) && n.reading && mark in n.reading ? n.reading : undefined);

/** The reading of a notification, by its kind. */
export class Readings {
  get laser() { return readingIf(this, "angle_min", "laser", "ranger"); }
  get sonar() { return readingIf(this, "nearest", "sonar", "ranger"); }
  get position() { return readingIf(this, "x", "position2d", "position3d"); }
  get bumper() { return readingIf(this, "pressed", "bumper"); }
  get fiducial() { return readingIf(this, "count", "fiducial"); }
  get power() { return readingIf(this, "percent", "power"); }
  get gps() { return readingIf(this, "latitude", "gps"); }
  get imu() { return readingIf(this, "roll", "imu"); }
  get blobfinder() { return readingIf(this, "count", "blobfinder"); }
  get gripper() { return readingIf(this, "state", "gripper"); }
  get localize() { return readingIf(this, "count", "localize"); }
}
