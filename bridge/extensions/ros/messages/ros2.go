package messages

import (
	"math/bits"
	"strings"
)

// IsROS2 reports whether a type name has the ROS 2 form, such as
// nav_msgs/msg/Odometry or nav2_msgs/action/NavigateToPose.
func IsROS2(name string) bool { return strings.Count(name, "/") == 2 }

// WithROS2 returns the format that adds the ROS 2 field names to f. ROS1 has no
// field names and is returned unchanged.
func (f Format) WithROS2() Format {
	switch f {
	case JSON:
		return JSON2
	case CBOR:
		return CBOR2
	}
	return f
}

// IsROS2Log reports whether name is the type of /rosout in ROS 2.
func IsROS2Log(name string) bool { return ros1Name(name, "msg") == "rcl_interfaces/Log" }

// ROS2LogLevel converts a level of rosgraph_msgs/Log (1, 2, 4, …) to one of
// rcl_interfaces/Log (10, 20, 30, …).
func ROS2LogLevel(level uint8) uint8 { return uint8(10 * bits.Len8(level)) }

// ros1Fields maps the fields that ROS 2 renamed to their ROS 1 names, by type.
var ros1Fields = map[string]map[string]string{
	"rosapi/GetParamRequest": {"default_value": "default"},
}

// DetailsWithROS2 is Details for messages written as JSON2 or CBOR2.
func (t *Type) DetailsWithROS2() []Details {
	all := t.Details()
	for i := range all {
		if d := &all[i]; d.Type == "time" || d.Type == "duration" {
			d.FieldNames = append(d.FieldNames, "sec", "nanosec")
			d.FieldTypes = append(d.FieldTypes, "int32", "uint32")
			d.FieldArrays = append(d.FieldArrays, Scalar, Scalar)
			d.Examples = append(d.Examples, "0", "0")
		}
	}
	return all
}
