/** Made of the views of conditions by go test ./clients/conformance -run TestReadings -rewrite. Numbers that are not finite are null. */

/** Scans from lasers, and from rangers with one element. Interfaces: laser, ranger. */
export interface Laser {
  /** m; the ranges; one that is invalid or beyond the maximum is max_range */
  ranges: (number | null)[];
  /** the intensities, if the device gives any */
  intensities: (number | null)[];
  /** number of ranges */
  count: number;
  /** m; the nearest range; max_range for an empty scan */
  min: number | null;
  /** m; the farthest range; max_range for an empty scan */
  max: number | null;
  /** rad; the bearing of the nearest range in the sensor's frame; 0 for an empty scan */
  bearing: number | null;
  /** rad; the bearing of the first range */
  angle_min: number | null;
  /** rad; the bearing of the last range */
  angle_max: number | null;
  /** rad; the angle between consecutive ranges */
  resolution: number | null;
  /** m; the device's maximum range */
  max_range: number | null;
  /** m; the nearest range within ±30° of the robot's heading */
  front: number | null;
  /** m; the nearest range from 30° to 90°, in the robot's axes */
  left: number | null;
  /** m; the nearest range from -90° to -30°, in the robot's axes */
  right: number | null;
  /** rad; the bearing of the nearest range in the robot's axes; 0 for an empty scan */
  direction: number | null;
  /** number of ranges that were NaN, negative or below the device's minimum */
  invalid: number;
  /** s; the time of the reading */
  time: number | null;
  /** the index of the device */
  index: number;
  /** rad; of each range, if the device sends them; they may be uneven */
  bearings?: (number | null)[];
}

/** Ranges from sonars, and from rangers with several elements. Interfaces: sonar, ranger. */
export interface Sonar {
  /** m; the ranges, one for each element */
  ranges: (number | null)[];
  /** number of ranges */
  count: number;
  /** m; the nearest range */
  min: number | null;
  /** m; the farthest range */
  max: number | null;
  /** the index of the nearest element, from 0; -1 if there is none */
  nearest: number;
  /** rad; the bearing of the nearest element */
  bearing: number | null;
  /** s; the time of the reading */
  time: number | null;
  /** the index of the device */
  index: number;
}

/** Odometry: the robot's estimated position and velocity. Interfaces: position2d, position3d. */
export interface Position {
  /** m; position */
  x: number | null;
  /** m; position */
  y: number | null;
  /** rad; heading */
  yaw: number | null;
  /** m/s; forward speed */
  vx: number | null;
  /** m/s; speed to the left */
  vy: number | null;
  /** rad/s; angular velocity */
  vyaw: number | null;
  /** m/s; magnitude of the velocity */
  speed: number | null;
  /** the motors are stalled */
  stall: boolean;
  /** m; height; this and the next five attributes are 0 for a position2d */
  z: number | null;
  /** rad; tilt to the right */
  roll: number | null;
  /** rad; forward tilt */
  pitch: number | null;
  /** m/s; upward speed */
  vz: number | null;
  /** rad/s; roll rate */
  vroll: number | null;
  /** rad/s; pitch rate */
  vpitch: number | null;
  /** s; the time of the reading */
  time: number | null;
  /** the index of the device */
  index: number;
  /** in the world frame; absent if equal to x, y and yaw; null while unknown */
  pose?: Pose | null;
}

/** Contact sensors. Interfaces: bumper. */
export interface Bumper {
  /** at least one bumper is pressed */
  any: boolean;
  /** number of pressed bumpers */
  pressed: number;
  /** the index of the first pressed bumper, from 0; -1 if there is none */
  first: number;
  /** number of bumpers */
  count: number;
  /** the state of each bumper: 0 is released; other values depend on the driver */
  bumpers: (number | null)[];
  /** s; the time of the reading */
  time: number | null;
  /** the index of the device */
  index: number;
}

/** Detected fiducials; bearings and positions are in the sensor's frame. Interfaces: fiducial. */
export interface Fiducial {
  /** number of fiducials */
  count: number;
  /** the nearest fiducial's id; -1 if there is none, or it is not identified */
  id: number;
  /** m; the distance to the nearest fiducial; infinity if there is none */
  range: number | null;
  /** rad; the nearest fiducial's bearing; bearing and pose are NaN if there is none */
  bearing: number | null;
  /** m; the nearest fiducial's position */
  x: number | null;
  /** m; the nearest fiducial's position */
  y: number | null;
  /** m; the nearest fiducial's position */
  z: number | null;
  /** rad; the nearest fiducial's attitude */
  roll: number | null;
  /** rad; the nearest fiducial's attitude */
  pitch: number | null;
  /** rad; the nearest fiducial's heading */
  yaw: number | null;
  /** the index of the nearest fiducial, from 0; -1 if there is none */
  nearest: number;
  /** the id of each fiducial */
  ids: (number | null)[];
  /** m; the distance to each detection */
  ranges: (number | null)[];
  /** rad; the bearing of each fiducial */
  bearings: (number | null)[];
  /** m; the position of each fiducial */
  xs: (number | null)[];
  /** m; the position of each fiducial */
  ys: (number | null)[];
  /** rad; the heading of each fiducial */
  yaws: (number | null)[];
  /** s; the time of the reading */
  time: number | null;
  /** the index of the device */
  index: number;
}

/** A battery; unreported values are NaN. Interfaces: power. */
export interface Power {
  /** %; the charge level */
  percent: number | null;
  /** V; the battery voltage */
  volts: number | null;
  /** W; the power draw */
  watts: number | null;
  /** J; the stored energy */
  joules: number | null;
  /** 1: charging, -1: discharging, 0: neither */
  charging: number;
  /** the reported values, as bits: 1 volts + 2 watts + 4 joules + 8 percent + 16 charging */
  valid: number;
  /** s; the time of the reading */
  time: number | null;
  /** the index of the device */
  index: number;
}

/** A GPS fix. Interfaces: gps. */
export interface GPS {
  /** deg; north of the equator is positive */
  latitude: number | null;
  /** deg; east of Greenwich is positive */
  longitude: number | null;
  /** m; height above the ellipsoid or sea level, depending on the device */
  altitude: number | null;
  /** the device has a fix */
  fix: boolean;
  /** 0: no fix, 1: GPS, 2: differential GPS */
  quality: number;
  /** number of satellites */
  num_sats: number;
  /** m/s; measured over ground */
  speed: number | null;
  /** rad; measured over ground */
  course: number | null;
  /** m; position on the UTM grid */
  utm_e: number | null;
  /** m; position on the UTM grid */
  utm_n: number | null;
  /** horizontal dilution of precision */
  hdop: number | null;
  /** vertical dilution of precision */
  vdop: number | null;
  /** m; horizontal error */
  err_horz: number | null;
  /** m; vertical error */
  err_vert: number | null;
  /** s; the time of the fix, since 1970 */
  utc: number | null;
  /** s; the time of the reading */
  time: number | null;
  /** the index of the device */
  index: number;
}

/** An inertial unit. Each message is a reading; values that it omits keep their last reported value, and are NaN until first reported. Interfaces: imu. */
export interface IMU {
  /** rad; attitude */
  roll: number | null;
  /** rad; attitude */
  pitch: number | null;
  /** rad; heading */
  yaw: number | null;
  /** rad; the angle between the unit's z axis and the vertical */
  tilt: number | null;
  /** m/s²; magnitude of the acceleration */
  accel: number | null;
  /** m/s²; acceleration */
  accel_x: number | null;
  /** m/s²; acceleration */
  accel_y: number | null;
  /** m/s²; acceleration */
  accel_z: number | null;
  /** rad/s; angular velocity about x */
  gyro_x: number | null;
  /** rad/s; angular velocity about y */
  gyro_y: number | null;
  /** rad/s; angular velocity about z */
  gyro_z: number | null;
  /** magnetic field */
  magn_x: number | null;
  /** magnetic field */
  magn_y: number | null;
  /** magnetic field */
  magn_z: number | null;
  /** m; position */
  x: number | null;
  /** m; position */
  y: number | null;
  /** m; position */
  z: number | null;
  /** m/s; speed */
  vx: number | null;
  /** m/s; speed */
  vy: number | null;
  /** m/s; speed */
  vz: number | null;
  /** rad/s²; angular acceleration */
  accel_roll: number | null;
  /** rad/s²; angular acceleration */
  accel_pitch: number | null;
  /** rad/s²; angular acceleration */
  accel_yaw: number | null;
  /** attitude as a quaternion, the real part */
  q0: number | null;
  /** attitude as a quaternion */
  q1: number | null;
  /** attitude as a quaternion */
  q2: number | null;
  /** attitude as a quaternion */
  q3: number | null;
  /** s; the time of the reading */
  time: number | null;
  /** the index of the device */
  index: number;
}

/** Colour blobs in an image. Interfaces: blobfinder. */
export interface Blobfinder {
  /** number of blobs */
  count: number;
  /** the largest blob's colour id, from the driver; -1 if there is none */
  id: number;
  /** the largest blob's colour, 0xRRGGBB; -1 if there is none */
  color: number;
  /** px; the largest blob's area; 0 if there is none */
  area: number | null;
  /** px; the largest blob's centre; centre, edges and range are NaN if there is none */
  x: number | null;
  /** px; the largest blob's centre */
  y: number | null;
  /** px; the largest blob's edge */
  left: number | null;
  /** px; the largest blob's edge */
  right: number | null;
  /** px; the largest blob's edge */
  top: number | null;
  /** px; the largest blob's edge */
  bottom: number | null;
  /** m; the distance to the largest blob, if the driver reports it */
  range: number | null;
  /** the index of the largest blob, from 0; -1 if there is none */
  largest: number;
  /** px; the image size */
  width: number;
  /** px; the image size */
  height: number;
  /** the colour id of each blob */
  ids: (number | null)[];
  /** the colour of each blob, 0xRRGGBB */
  colors: (number | null)[];
  /** px; the area of each blob */
  areas: (number | null)[];
  /** px; the centre of each blob */
  xs: (number | null)[];
  /** px; the centre of each blob */
  ys: (number | null)[];
  /** m; the distance to each detection */
  ranges: (number | null)[];
  /** s; the time of the reading */
  time: number | null;
  /** the index of the device */
  index: number;
}

/** A gripper. Interfaces: gripper. */
export interface Gripper {
  /** the gripper is open */
  open: boolean;
  /** the gripper is closed */
  closed: boolean;
  /** the gripper is opening or closing */
  moving: boolean;
  /** the gripper has failed */
  error: boolean;
  /** 1: open, 2: closed, 3: moving, 4: error */
  state: number;
  /** number of broken light beams */
  broken: number;
  /** the light beams as bits, 1: broken */
  beams: number;
  /** number of stored objects */
  stored: number;
  /** s; the time of the reading */
  time: number | null;
  /** the index of the device */
  index: number;
}

/** Hypotheses of the robot's pose on a map. Interfaces: localize. */
export interface Localize {
  /** number of hypotheses */
  count: number;
  /** m; the best hypothesis's pose; its values are NaN if there is none */
  x: number | null;
  /** m; the best hypothesis's pose */
  y: number | null;
  /** rad; the best hypothesis's pose */
  yaw: number | null;
  /** the best hypothesis's weight */
  alpha: number | null;
  /** m; the best hypothesis's uncertainty, as a standard deviation */
  spread: number | null;
  /** number of unprocessed observations */
  pending_count: number;
  /** s; the time of the last processed observation */
  pending_time: number | null;
  /** the best hypothesis's covariance: xx, yy, aa, xy, ya, xa */
  cov: (number | null)[];
  /** m; the pose of each hypothesis */
  xs: (number | null)[];
  /** m; the pose of each hypothesis */
  ys: (number | null)[];
  /** rad; the pose of each hypothesis */
  yaws: (number | null)[];
  /** the weight of each hypothesis */
  alphas: (number | null)[];
  /** s; the time of the reading */
  time: number | null;
  /** the index of the device */
  index: number;
}

/** A place in the world frame, in m and rad. */
export interface Pose {
  x: number;
  y: number;
  yaw: number;
  source: string;
}

/** A published reading with fields of the publisher's choice. Interfaces: custom. */
export interface Custom {
  [field: string]: number | boolean | string | null;
  time: number;
  index: number;
}

/** The nearest other robot, in m and rad. If there is none, robot is empty and the numbers are not finite. */
export interface Nearest {
  distance: number | null;
  robot: string;
  bearing: number | null;
}

/** A robot's pose in the world frame and its nearest neighbour at a tick. Interfaces: proximity. */
export interface Proximity {
  x: number;
  y: number;
  yaw: number;
  nearest: Nearest;
  time: number;
  index: number;
}

/** The reading of a notification, by its kind. */
export class Readings {
  /** The reading, if it is a Laser. */
  get laser(): Laser | undefined;
  /** The reading, if it is a Sonar. */
  get sonar(): Sonar | undefined;
  /** The reading, if it is a Position. */
  get position(): Position | undefined;
  /** The reading, if it is a Bumper. */
  get bumper(): Bumper | undefined;
  /** The reading, if it is a Fiducial. */
  get fiducial(): Fiducial | undefined;
  /** The reading, if it is a Power. */
  get power(): Power | undefined;
  /** The reading, if it is a GPS. */
  get gps(): GPS | undefined;
  /** The reading, if it is a IMU. */
  get imu(): IMU | undefined;
  /** The reading, if it is a Blobfinder. */
  get blobfinder(): Blobfinder | undefined;
  /** The reading, if it is a Gripper. */
  get gripper(): Gripper | undefined;
  /** The reading, if it is a Localize. */
  get localize(): Localize | undefined;
}
