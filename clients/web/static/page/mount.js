/**
 * Where a device sits on its robot, seen from above: {x, y, yaw, upsideDown, length, width, elements}, in m and rad.
 * The broker computes `mount` and `element_mounts` in the robot's frame; this module only projects them onto the floor.
 */
const largest = 100; // m; a longer robot is a number that was never set

export class Mount {
  /**
   * Returns the mount of a listed device, or null if it is unknown.
   * @param {{mount?: number[], element_mounts?: number[][], geometry?: object}} device
   * @returns {Mount | null}
   */
  static of({ mount, element_mounts: elements, geometry }) {
    const at = flat(mount);
    return at && new Mount(at, geometry?.size ?? [], elements ?? []);
  }

  constructor(at, size, elements) {
    Object.assign(this, at);
    [this.length, this.width] = size;
    this.elements = elements.map(flat);
  }

  /** Whether its size is one that a thing can have. */
  get sized() { return [this.length, this.width].every((v) => v > 0.01 && v < largest); }
}

/**
 * Projects a pose onto the floor, as player.Pose.Heading does.
 * @param {number[] | undefined} pose x, y, z, roll, pitch, yaw
 * @returns {{x: number, y: number, yaw: number, upsideDown: boolean} | null}
 */
function flat(pose) {
  const vertical = -1e-3;
  const [x, y, , roll, pitch, yaw] = Array.isArray(pose) ? pose : [];
  if (![x, y, yaw].every(Number.isFinite)) return null;
  return { x, y, yaw: Math.cos(pitch) < vertical ? yaw + Math.PI : yaw, upsideDown: Math.cos(roll) * Math.cos(pitch) < vertical };
}

/** The pose, in the outer frame, of what is at inner in the frame that is at outer. */
export function compose(outer, inner) {
  const [c, s] = [Math.cos(outer.yaw), Math.sin(outer.yaw)];
  return { x: outer.x + inner.x * c - inner.y * s, y: outer.y + inner.x * s + inner.y * c, yaw: outer.yaw + inner.yaw, upsideDown: inner.upsideDown };
}
