"""Readings, as types for the dictionaries that Notification.reading has.

Made of the views of conditions by go test ./clients/conformance -run TestReadings -rewrite.
Numbers that are not finite are None.
"""

from typing import Any, TypedDict, cast


class Pose(TypedDict):
    """A place in the world frame, in m and rad."""

    x: float
    y: float
    yaw: float
    source: str


# A published reading with fields of the publisher's choice, and time and index. Interfaces: custom.
Custom = dict[str, float | bool | str | None]


class Nearest(TypedDict):
    """The nearest other robot, in m and rad. If there is none, robot is empty and the numbers are not finite."""

    distance: float | None
    robot: str
    bearing: float | None


class Proximity(TypedDict):
    """A robot's pose in the world frame and its nearest neighbour at a tick. Interfaces: proximity."""

    x: float
    y: float
    yaw: float
    nearest: Nearest
    time: float
    index: int


class Laser(TypedDict, total=False):
    """Scans from lasers, and from rangers with one element. Interfaces: laser, ranger."""

    ranges: list[float | None]  # m; the ranges; one that is invalid or beyond the maximum is max_range
    intensities: list[float | None]  # the intensities, if the device gives any
    count: int  # number of ranges
    min: float | None  # m; the nearest range; max_range for an empty scan
    max: float | None  # m; the farthest range; max_range for an empty scan
    bearing: float | None  # rad; the bearing of the nearest range in the sensor's frame; 0 for an empty scan
    angle_min: float | None  # rad; the bearing of the first range
    angle_max: float | None  # rad; the bearing of the last range
    resolution: float | None  # rad; the angle between consecutive ranges
    max_range: float | None  # m; the device's maximum range
    front: float | None  # m; the nearest range within ±30° of the robot's heading
    left: float | None  # m; the nearest range from 30° to 90°, in the robot's axes
    right: float | None  # m; the nearest range from -90° to -30°, in the robot's axes
    direction: float | None  # rad; the bearing of the nearest range in the robot's axes; 0 for an empty scan
    invalid: int  # number of ranges that were NaN, negative or below the device's minimum
    time: float | None  # s; the time of the reading
    index: int  # the index of the device
    bearings: list[float | None]  # rad; of each range, if the device sends them; they may be uneven


class Sonar(TypedDict, total=False):
    """Ranges from sonars, and from rangers with several elements. Interfaces: sonar, ranger."""

    ranges: list[float | None]  # m; the ranges, one for each element
    count: int  # number of ranges
    min: float | None  # m; the nearest range
    max: float | None  # m; the farthest range
    nearest: int  # the index of the nearest element, from 0; -1 if there is none
    bearing: float | None  # rad; the bearing of the nearest element
    time: float | None  # s; the time of the reading
    index: int  # the index of the device


class Position(TypedDict, total=False):
    """Odometry: the robot's estimated position and velocity. Interfaces: position2d, position3d."""

    x: float | None  # m; position
    y: float | None  # m; position
    yaw: float | None  # rad; heading
    vx: float | None  # m/s; forward speed
    vy: float | None  # m/s; speed to the left
    vyaw: float | None  # rad/s; angular velocity
    speed: float | None  # m/s; magnitude of the velocity
    stall: bool  # the motors are stalled
    z: float | None  # m; height; this and the next five attributes are 0 for a position2d
    roll: float | None  # rad; tilt to the right
    pitch: float | None  # rad; forward tilt
    vz: float | None  # m/s; upward speed
    vroll: float | None  # rad/s; roll rate
    vpitch: float | None  # rad/s; pitch rate
    time: float | None  # s; the time of the reading
    index: int  # the index of the device
    pose: Pose | None  # in the world frame; absent if equal to x, y and yaw; null while unknown


class Bumper(TypedDict, total=False):
    """Contact sensors. Interfaces: bumper."""

    any: bool  # at least one bumper is pressed
    pressed: int  # number of pressed bumpers
    first: int  # the index of the first pressed bumper, from 0; -1 if there is none
    count: int  # number of bumpers
    bumpers: list[float | None]  # the state of each bumper: 0 is released; other values depend on the driver
    time: float | None  # s; the time of the reading
    index: int  # the index of the device


class Fiducial(TypedDict, total=False):
    """Detected fiducials; bearings and positions are in the sensor's frame. Interfaces: fiducial."""

    count: int  # number of fiducials
    id: int  # the nearest fiducial's id; -1 if there is none, or it is not identified
    range: float | None  # m; the distance to the nearest fiducial; infinity if there is none
    bearing: float | None  # rad; the nearest fiducial's bearing; bearing and pose are NaN if there is none
    x: float | None  # m; the nearest fiducial's position
    y: float | None  # m; the nearest fiducial's position
    z: float | None  # m; the nearest fiducial's position
    roll: float | None  # rad; the nearest fiducial's attitude
    pitch: float | None  # rad; the nearest fiducial's attitude
    yaw: float | None  # rad; the nearest fiducial's heading
    nearest: int  # the index of the nearest fiducial, from 0; -1 if there is none
    ids: list[float | None]  # the id of each fiducial
    ranges: list[float | None]  # m; the distance to each detection
    bearings: list[float | None]  # rad; the bearing of each fiducial
    xs: list[float | None]  # m; the position of each fiducial
    ys: list[float | None]  # m; the position of each fiducial
    yaws: list[float | None]  # rad; the heading of each fiducial
    time: float | None  # s; the time of the reading
    index: int  # the index of the device


class Power(TypedDict, total=False):
    """A battery; unreported values are NaN. Interfaces: power."""

    percent: float | None  # %; the charge level
    volts: float | None  # V; the battery voltage
    watts: float | None  # W; the power draw
    joules: float | None  # J; the stored energy
    charging: int  # 1: charging, -1: discharging, 0: neither
    valid: int  # the reported values, as bits: 1 volts + 2 watts + 4 joules + 8 percent + 16 charging
    time: float | None  # s; the time of the reading
    index: int  # the index of the device


class GPS(TypedDict, total=False):
    """A GPS fix. Interfaces: gps."""

    latitude: float | None  # deg; north of the equator is positive
    longitude: float | None  # deg; east of Greenwich is positive
    altitude: float | None  # m; height above the ellipsoid or sea level, depending on the device
    fix: bool  # the device has a fix
    quality: int  # 0: no fix, 1: GPS, 2: differential GPS
    num_sats: int  # number of satellites
    speed: float | None  # m/s; measured over ground
    course: float | None  # rad; measured over ground
    utm_e: float | None  # m; position on the UTM grid
    utm_n: float | None  # m; position on the UTM grid
    hdop: float | None  # horizontal dilution of precision
    vdop: float | None  # vertical dilution of precision
    err_horz: float | None  # m; horizontal error
    err_vert: float | None  # m; vertical error
    utc: float | None  # s; the time of the fix, since 1970
    time: float | None  # s; the time of the reading
    index: int  # the index of the device


class IMU(TypedDict, total=False):
    """An inertial unit. Each message is a reading; values that it omits keep their last reported value, and are NaN until first reported. Interfaces: imu."""

    roll: float | None  # rad; attitude
    pitch: float | None  # rad; attitude
    yaw: float | None  # rad; heading
    tilt: float | None  # rad; the angle between the unit's z axis and the vertical
    accel: float | None  # m/s²; magnitude of the acceleration
    accel_x: float | None  # m/s²; acceleration
    accel_y: float | None  # m/s²; acceleration
    accel_z: float | None  # m/s²; acceleration
    gyro_x: float | None  # rad/s; angular velocity about x
    gyro_y: float | None  # rad/s; angular velocity about y
    gyro_z: float | None  # rad/s; angular velocity about z
    magn_x: float | None  # magnetic field
    magn_y: float | None  # magnetic field
    magn_z: float | None  # magnetic field
    x: float | None  # m; position
    y: float | None  # m; position
    z: float | None  # m; position
    vx: float | None  # m/s; speed
    vy: float | None  # m/s; speed
    vz: float | None  # m/s; speed
    accel_roll: float | None  # rad/s²; angular acceleration
    accel_pitch: float | None  # rad/s²; angular acceleration
    accel_yaw: float | None  # rad/s²; angular acceleration
    q0: float | None  # attitude as a quaternion, the real part
    q1: float | None  # attitude as a quaternion
    q2: float | None  # attitude as a quaternion
    q3: float | None  # attitude as a quaternion
    time: float | None  # s; the time of the reading
    index: int  # the index of the device


class Blobfinder(TypedDict, total=False):
    """Colour blobs in an image. Interfaces: blobfinder."""

    count: int  # number of blobs
    id: int  # the largest blob's colour id, from the driver; -1 if there is none
    color: int  # the largest blob's colour, 0xRRGGBB; -1 if there is none
    area: float | None  # px; the largest blob's area; 0 if there is none
    x: float | None  # px; the largest blob's centre; centre, edges and range are NaN if there is none
    y: float | None  # px; the largest blob's centre
    left: float | None  # px; the largest blob's edge
    right: float | None  # px; the largest blob's edge
    top: float | None  # px; the largest blob's edge
    bottom: float | None  # px; the largest blob's edge
    range: float | None  # m; the distance to the largest blob, if the driver reports it
    largest: int  # the index of the largest blob, from 0; -1 if there is none
    width: int  # px; the image size
    height: int  # px; the image size
    ids: list[float | None]  # the colour id of each blob
    colors: list[float | None]  # the colour of each blob, 0xRRGGBB
    areas: list[float | None]  # px; the area of each blob
    xs: list[float | None]  # px; the centre of each blob
    ys: list[float | None]  # px; the centre of each blob
    ranges: list[float | None]  # m; the distance to each detection
    time: float | None  # s; the time of the reading
    index: int  # the index of the device


class Gripper(TypedDict, total=False):
    """A gripper. Interfaces: gripper."""

    open: bool  # the gripper is open
    closed: bool  # the gripper is closed
    moving: bool  # the gripper is opening or closing
    error: bool  # the gripper has failed
    state: int  # 1: open, 2: closed, 3: moving, 4: error
    broken: int  # number of broken light beams
    beams: int  # the light beams as bits, 1: broken
    stored: int  # number of stored objects
    time: float | None  # s; the time of the reading
    index: int  # the index of the device


class Localize(TypedDict, total=False):
    """Hypotheses of the robot's pose on a map. Interfaces: localize."""

    count: int  # number of hypotheses
    x: float | None  # m; the best hypothesis's pose; its values are NaN if there is none
    y: float | None  # m; the best hypothesis's pose
    yaw: float | None  # rad; the best hypothesis's pose
    alpha: float | None  # the best hypothesis's weight
    spread: float | None  # m; the best hypothesis's uncertainty, as a standard deviation
    pending_count: int  # number of unprocessed observations
    pending_time: float | None  # s; the time of the last processed observation
    cov: list[float | None]  # the best hypothesis's covariance: xx, yy, aa, xy, ya, xa
    xs: list[float | None]  # m; the pose of each hypothesis
    ys: list[float | None]  # m; the pose of each hypothesis
    yaws: list[float | None]  # rad; the pose of each hypothesis
    alphas: list[float | None]  # the weight of each hypothesis
    time: float | None  # s; the time of the reading
    index: int  # the index of the device


class Readings:
    """The reading of a notification, by its kind."""

    __slots__ = ()
    interface: str
    reading: dict[str, Any] | None

    def _reading_if(self, mark: str, *interfaces: str) -> object:
        """mark is a field that only this kind of reading has."""
        return self.reading if self.interface in interfaces and mark in (self.reading or ()) else None

    @property
    def laser(self) -> Laser | None:
        """The reading, if it is a Laser."""
        return cast(Laser | None, self._reading_if("angle_min", "laser", "ranger"))

    @property
    def sonar(self) -> Sonar | None:
        """The reading, if it is a Sonar."""
        return cast(Sonar | None, self._reading_if("nearest", "sonar", "ranger"))

    @property
    def position(self) -> Position | None:
        """The reading, if it is a Position."""
        return cast(Position | None, self._reading_if("x", "position2d", "position3d"))

    @property
    def bumper(self) -> Bumper | None:
        """The reading, if it is a Bumper."""
        return cast(Bumper | None, self._reading_if("pressed", "bumper"))

    @property
    def fiducial(self) -> Fiducial | None:
        """The reading, if it is a Fiducial."""
        return cast(Fiducial | None, self._reading_if("count", "fiducial"))

    @property
    def power(self) -> Power | None:
        """The reading, if it is a Power."""
        return cast(Power | None, self._reading_if("percent", "power"))

    @property
    def gps(self) -> GPS | None:
        """The reading, if it is a GPS."""
        return cast(GPS | None, self._reading_if("latitude", "gps"))

    @property
    def imu(self) -> IMU | None:
        """The reading, if it is a IMU."""
        return cast(IMU | None, self._reading_if("roll", "imu"))

    @property
    def blobfinder(self) -> Blobfinder | None:
        """The reading, if it is a Blobfinder."""
        return cast(Blobfinder | None, self._reading_if("count", "blobfinder"))

    @property
    def gripper(self) -> Gripper | None:
        """The reading, if it is a Gripper."""
        return cast(Gripper | None, self._reading_if("state", "gripper"))

    @property
    def localize(self) -> Localize | None:
        """The reading, if it is a Localize."""
        return cast(Localize | None, self._reading_if("count", "localize"))
