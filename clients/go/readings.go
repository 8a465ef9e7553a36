package callboard

// Made of the views of conditions by go test ./clients/conformance -run TestReadings -rewrite.

// Laser is a reading: scans from lasers, and from rangers with one element.
type Laser struct {
	Ranges      Floats  `json:"ranges"`             // m; the ranges; one that is invalid or beyond the maximum is max_range
	Intensities Floats  `json:"intensities"`        // the intensities, if the device gives any
	Count       int     `json:"count"`              // number of ranges
	Min         float64 `json:"min"`                // m; the nearest range; max_range for an empty scan
	Max         float64 `json:"max"`                // m; the farthest range; max_range for an empty scan
	Bearing     float64 `json:"bearing"`            // rad; the bearing of the nearest range in the sensor's frame; 0 for an empty scan
	AngleMin    float64 `json:"angle_min"`          // rad; the bearing of the first range
	AngleMax    float64 `json:"angle_max"`          // rad; the bearing of the last range
	Resolution  float64 `json:"resolution"`         // rad; the angle between consecutive ranges
	MaxRange    float64 `json:"max_range"`          // m; the device's maximum range
	Front       float64 `json:"front"`              // m; the nearest range within ±30° of the robot's heading
	Left        float64 `json:"left"`               // m; the nearest range from 30° to 90°, in the robot's axes
	Right       float64 `json:"right"`              // m; the nearest range from -90° to -30°, in the robot's axes
	Direction   float64 `json:"direction"`          // rad; the bearing of the nearest range in the robot's axes; 0 for an empty scan
	Invalid     int     `json:"invalid"`            // number of ranges that were NaN, negative or below the device's minimum
	Time        float64 `json:"time"`               // s; the time of the reading
	Index       int     `json:"index"`              // the index of the device
	Bearings    Floats  `json:"bearings,omitempty"` // rad; of each range, if the device sends them; they may be uneven
}

// Laser returns the reading if it is a Laser.
func (n *Notification) Laser() (r Laser, ok bool) {
	ok = n.read(&r, "angle_min", "laser", "ranger")
	return r, ok
}

// Sonar is a reading: ranges from sonars, and from rangers with several elements.
type Sonar struct {
	Ranges  Floats  `json:"ranges"`  // m; the ranges, one for each element
	Count   int     `json:"count"`   // number of ranges
	Min     float64 `json:"min"`     // m; the nearest range
	Max     float64 `json:"max"`     // m; the farthest range
	Nearest int     `json:"nearest"` // the index of the nearest element, from 0; -1 if there is none
	Bearing float64 `json:"bearing"` // rad; the bearing of the nearest element
	Time    float64 `json:"time"`    // s; the time of the reading
	Index   int     `json:"index"`   // the index of the device
}

// Sonar returns the reading if it is a Sonar.
func (n *Notification) Sonar() (r Sonar, ok bool) {
	ok = n.read(&r, "nearest", "sonar", "ranger")
	return r, ok
}

// Position is a reading: odometry: the robot's estimated position and velocity.
type Position struct {
	X      float64 `json:"x"`      // m; position
	Y      float64 `json:"y"`      // m; position
	Yaw    float64 `json:"yaw"`    // rad; heading
	Vx     float64 `json:"vx"`     // m/s; forward speed
	Vy     float64 `json:"vy"`     // m/s; speed to the left
	Vyaw   float64 `json:"vyaw"`   // rad/s; angular velocity
	Speed  float64 `json:"speed"`  // m/s; magnitude of the velocity
	Stall  bool    `json:"stall"`  // the motors are stalled
	Z      float64 `json:"z"`      // m; height; this and the next five attributes are 0 for a position2d
	Roll   float64 `json:"roll"`   // rad; tilt to the right
	Pitch  float64 `json:"pitch"`  // rad; forward tilt
	Vz     float64 `json:"vz"`     // m/s; upward speed
	Vroll  float64 `json:"vroll"`  // rad/s; roll rate
	Vpitch float64 `json:"vpitch"` // rad/s; pitch rate
	Time   float64 `json:"time"`   // s; the time of the reading
	Index  int     `json:"index"`  // the index of the device
}

// Position returns the reading if it is a Position.
func (n *Notification) Position() (r Position, ok bool) {
	ok = n.read(&r, "x", "position2d", "position3d")
	return r, ok
}

// Bumper is a reading: contact sensors.
type Bumper struct {
	Any     bool    `json:"any"`     // at least one bumper is pressed
	Pressed int     `json:"pressed"` // number of pressed bumpers
	First   int     `json:"first"`   // the index of the first pressed bumper, from 0; -1 if there is none
	Count   int     `json:"count"`   // number of bumpers
	Bumpers Floats  `json:"bumpers"` // the state of each bumper: 0 is released; other values depend on the driver
	Time    float64 `json:"time"`    // s; the time of the reading
	Index   int     `json:"index"`   // the index of the device
}

// Bumper returns the reading if it is a Bumper.
func (n *Notification) Bumper() (r Bumper, ok bool) {
	ok = n.read(&r, "pressed", "bumper")
	return r, ok
}

// Fiducial is a reading: detected fiducials; bearings and positions are in the sensor's frame.
type Fiducial struct {
	Count    int     `json:"count"`    // number of fiducials
	ID       int     `json:"id"`       // the nearest fiducial's id; -1 if there is none, or it is not identified
	Range    float64 `json:"range"`    // m; the distance to the nearest fiducial; infinity if there is none
	Bearing  float64 `json:"bearing"`  // rad; the nearest fiducial's bearing; bearing and pose are NaN if there is none
	X        float64 `json:"x"`        // m; the nearest fiducial's position
	Y        float64 `json:"y"`        // m; the nearest fiducial's position
	Z        float64 `json:"z"`        // m; the nearest fiducial's position
	Roll     float64 `json:"roll"`     // rad; the nearest fiducial's attitude
	Pitch    float64 `json:"pitch"`    // rad; the nearest fiducial's attitude
	Yaw      float64 `json:"yaw"`      // rad; the nearest fiducial's heading
	Nearest  int     `json:"nearest"`  // the index of the nearest fiducial, from 0; -1 if there is none
	IDs      Floats  `json:"ids"`      // the id of each fiducial
	Ranges   Floats  `json:"ranges"`   // m; the distance to each detection
	Bearings Floats  `json:"bearings"` // rad; the bearing of each fiducial
	Xs       Floats  `json:"xs"`       // m; the position of each fiducial
	Ys       Floats  `json:"ys"`       // m; the position of each fiducial
	Yaws     Floats  `json:"yaws"`     // rad; the heading of each fiducial
	Time     float64 `json:"time"`     // s; the time of the reading
	Index    int     `json:"index"`    // the index of the device
}

// Fiducial returns the reading if it is a Fiducial.
func (n *Notification) Fiducial() (r Fiducial, ok bool) {
	ok = n.read(&r, "count", "fiducial")
	return r, ok
}

// Power is a reading: a battery; unreported values are NaN.
type Power struct {
	Percent  float64 `json:"percent"`  // %; the charge level
	Volts    float64 `json:"volts"`    // V; the battery voltage
	Watts    float64 `json:"watts"`    // W; the power draw
	Joules   float64 `json:"joules"`   // J; the stored energy
	Charging int     `json:"charging"` // 1: charging, -1: discharging, 0: neither
	Valid    int     `json:"valid"`    // the reported values, as bits: 1 volts + 2 watts + 4 joules + 8 percent + 16 charging
	Time     float64 `json:"time"`     // s; the time of the reading
	Index    int     `json:"index"`    // the index of the device
}

// Power returns the reading if it is a Power.
func (n *Notification) Power() (r Power, ok bool) {
	ok = n.read(&r, "percent", "power")
	return r, ok
}

// GPS is a reading: a GPS fix.
type GPS struct {
	Latitude  float64 `json:"latitude"`  // deg; north of the equator is positive
	Longitude float64 `json:"longitude"` // deg; east of Greenwich is positive
	Altitude  float64 `json:"altitude"`  // m; height above the ellipsoid or sea level, depending on the device
	Fix       bool    `json:"fix"`       // the device has a fix
	Quality   int     `json:"quality"`   // 0: no fix, 1: GPS, 2: differential GPS
	NumSats   int     `json:"num_sats"`  // number of satellites
	Speed     float64 `json:"speed"`     // m/s; measured over ground
	Course    float64 `json:"course"`    // rad; measured over ground
	UtmE      float64 `json:"utm_e"`     // m; position on the UTM grid
	UtmN      float64 `json:"utm_n"`     // m; position on the UTM grid
	Hdop      float64 `json:"hdop"`      // horizontal dilution of precision
	Vdop      float64 `json:"vdop"`      // vertical dilution of precision
	ErrHorz   float64 `json:"err_horz"`  // m; horizontal error
	ErrVert   float64 `json:"err_vert"`  // m; vertical error
	UTC       float64 `json:"utc"`       // s; the time of the fix, since 1970
	Time      float64 `json:"time"`      // s; the time of the reading
	Index     int     `json:"index"`     // the index of the device
}

// GPS returns the reading if it is a GPS.
func (n *Notification) GPS() (r GPS, ok bool) {
	ok = n.read(&r, "latitude", "gps")
	return r, ok
}

// IMU is a reading: an inertial unit. Each message is a reading; values that it omits keep their last reported value, and are NaN until first reported.
type IMU struct {
	Roll       float64 `json:"roll"`        // rad; attitude
	Pitch      float64 `json:"pitch"`       // rad; attitude
	Yaw        float64 `json:"yaw"`         // rad; heading
	Tilt       float64 `json:"tilt"`        // rad; the angle between the unit's z axis and the vertical
	Accel      float64 `json:"accel"`       // m/s²; magnitude of the acceleration
	AccelX     float64 `json:"accel_x"`     // m/s²; acceleration
	AccelY     float64 `json:"accel_y"`     // m/s²; acceleration
	AccelZ     float64 `json:"accel_z"`     // m/s²; acceleration
	GyroX      float64 `json:"gyro_x"`      // rad/s; angular velocity about x
	GyroY      float64 `json:"gyro_y"`      // rad/s; angular velocity about y
	GyroZ      float64 `json:"gyro_z"`      // rad/s; angular velocity about z
	MagnX      float64 `json:"magn_x"`      // magnetic field
	MagnY      float64 `json:"magn_y"`      // magnetic field
	MagnZ      float64 `json:"magn_z"`      // magnetic field
	X          float64 `json:"x"`           // m; position
	Y          float64 `json:"y"`           // m; position
	Z          float64 `json:"z"`           // m; position
	Vx         float64 `json:"vx"`          // m/s; speed
	Vy         float64 `json:"vy"`          // m/s; speed
	Vz         float64 `json:"vz"`          // m/s; speed
	AccelRoll  float64 `json:"accel_roll"`  // rad/s²; angular acceleration
	AccelPitch float64 `json:"accel_pitch"` // rad/s²; angular acceleration
	AccelYaw   float64 `json:"accel_yaw"`   // rad/s²; angular acceleration
	Q0         float64 `json:"q0"`          // attitude as a quaternion, the real part
	Q1         float64 `json:"q1"`          // attitude as a quaternion
	Q2         float64 `json:"q2"`          // attitude as a quaternion
	Q3         float64 `json:"q3"`          // attitude as a quaternion
	Time       float64 `json:"time"`        // s; the time of the reading
	Index      int     `json:"index"`       // the index of the device
}

// IMU returns the reading if it is a IMU.
func (n *Notification) IMU() (r IMU, ok bool) {
	ok = n.read(&r, "roll", "imu")
	return r, ok
}

// Blobfinder is a reading: colour blobs in an image.
type Blobfinder struct {
	Count   int     `json:"count"`   // number of blobs
	ID      int     `json:"id"`      // the largest blob's colour id, from the driver; -1 if there is none
	Color   int     `json:"color"`   // the largest blob's colour, 0xRRGGBB; -1 if there is none
	Area    float64 `json:"area"`    // px; the largest blob's area; 0 if there is none
	X       float64 `json:"x"`       // px; the largest blob's centre; centre, edges and range are NaN if there is none
	Y       float64 `json:"y"`       // px; the largest blob's centre
	Left    float64 `json:"left"`    // px; the largest blob's edge
	Right   float64 `json:"right"`   // px; the largest blob's edge
	Top     float64 `json:"top"`     // px; the largest blob's edge
	Bottom  float64 `json:"bottom"`  // px; the largest blob's edge
	Range   float64 `json:"range"`   // m; the distance to the largest blob, if the driver reports it
	Largest int     `json:"largest"` // the index of the largest blob, from 0; -1 if there is none
	Width   int     `json:"width"`   // px; the image size
	Height  int     `json:"height"`  // px; the image size
	IDs     Floats  `json:"ids"`     // the colour id of each blob
	Colors  Floats  `json:"colors"`  // the colour of each blob, 0xRRGGBB
	Areas   Floats  `json:"areas"`   // px; the area of each blob
	Xs      Floats  `json:"xs"`      // px; the centre of each blob
	Ys      Floats  `json:"ys"`      // px; the centre of each blob
	Ranges  Floats  `json:"ranges"`  // m; the distance to each detection
	Time    float64 `json:"time"`    // s; the time of the reading
	Index   int     `json:"index"`   // the index of the device
}

// Blobfinder returns the reading if it is a Blobfinder.
func (n *Notification) Blobfinder() (r Blobfinder, ok bool) {
	ok = n.read(&r, "count", "blobfinder")
	return r, ok
}

// Gripper is a reading: a gripper.
type Gripper struct {
	Open   bool    `json:"open"`   // the gripper is open
	Closed bool    `json:"closed"` // the gripper is closed
	Moving bool    `json:"moving"` // the gripper is opening or closing
	Error  bool    `json:"error"`  // the gripper has failed
	State  int     `json:"state"`  // 1: open, 2: closed, 3: moving, 4: error
	Broken int     `json:"broken"` // number of broken light beams
	Beams  int     `json:"beams"`  // the light beams as bits, 1: broken
	Stored int     `json:"stored"` // number of stored objects
	Time   float64 `json:"time"`   // s; the time of the reading
	Index  int     `json:"index"`  // the index of the device
}

// Gripper returns the reading if it is a Gripper.
func (n *Notification) Gripper() (r Gripper, ok bool) {
	ok = n.read(&r, "state", "gripper")
	return r, ok
}

// Localize is a reading: hypotheses of the robot's pose on a map.
type Localize struct {
	Count        int     `json:"count"`         // number of hypotheses
	X            float64 `json:"x"`             // m; the best hypothesis's pose; its values are NaN if there is none
	Y            float64 `json:"y"`             // m; the best hypothesis's pose
	Yaw          float64 `json:"yaw"`           // rad; the best hypothesis's pose
	Alpha        float64 `json:"alpha"`         // the best hypothesis's weight
	Spread       float64 `json:"spread"`        // m; the best hypothesis's uncertainty, as a standard deviation
	PendingCount int     `json:"pending_count"` // number of unprocessed observations
	PendingTime  float64 `json:"pending_time"`  // s; the time of the last processed observation
	Cov          Floats  `json:"cov"`           // the best hypothesis's covariance: xx, yy, aa, xy, ya, xa
	Xs           Floats  `json:"xs"`            // m; the pose of each hypothesis
	Ys           Floats  `json:"ys"`            // m; the pose of each hypothesis
	Yaws         Floats  `json:"yaws"`          // rad; the pose of each hypothesis
	Alphas       Floats  `json:"alphas"`        // the weight of each hypothesis
	Time         float64 `json:"time"`          // s; the time of the reading
	Index        int     `json:"index"`         // the index of the device
}

// Localize returns the reading if it is a Localize.
func (n *Notification) Localize() (r Localize, ok bool) {
	ok = n.read(&r, "count", "localize")
	return r, ok
}
