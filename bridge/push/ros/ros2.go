package ros

import "strings"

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
