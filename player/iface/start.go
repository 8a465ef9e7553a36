package iface

import "encoding/binary"

// Properties of the simulation of callboard sim. Setting one ignores the value.
const (
	// PropertyStart is a robot's ModelStart, and setting it puts the robot back there. A request selects the
	// robot by its player.Annotation.Ordinal in Index, or else by name. The reply has the model's name.
	PropertyStart = "start"
	// PropertyStartObjects puts back the models that are not robots.
	PropertyStartObjects = "start_objects"
	// PropertyStartWorld puts back all models.
	PropertyStartWorld = "start_world"
)

// PropertyResetting joins the placements of one reset of callboard sim. Its value is a little-endian uint32: the
// milliseconds for which the reset may last, or 0 to end it. The next trial begins with the step after that.
const PropertyResetting = "resetting"

// ModelStart is the state of a position model in its world file.
type ModelStart struct {
	Pose     Pose2D // in its parent's frame
	Odometry Pose2D
}

// Bytes returns the value of PropertyStart: six little-endian doubles.
func (s ModelStart) Bytes() []byte {
	value, _ := binary.Append(nil, binary.LittleEndian, s) // its size is fixed
	return value
}

// ParseModelStart decodes the value of PropertyStart.
func ParseModelStart(value []byte) (s ModelStart, err error) {
	_, err = binary.Decode(value, binary.LittleEndian, &s)
	return s, err
}
