package why

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"callboard/bridge/internal/motion"
)

// visibleRate is the least velocity, in m/s or rad/s, that stands out from the noise of odometry.
const visibleRate = 0.02

// Velocity is a velocity in the robot's frame.
type Velocity struct {
	Forward  float64 `json:"forward"`  // m/s
	Sideways float64 `json:"sideways"` // m/s, to the left
	Turn     float64 `json:"turn"`     // rad/s
}

func velocityOf(t motion.Twist) Velocity {
	return Velocity{Forward: t.Linear[0], Sideways: t.Linear[1], Turn: t.Angular[2]}
}

// String describes the parts that are not 0, such as "0.50 m/s and 0.20 rad/s".
func (v Velocity) String() string {
	var parts []string
	for _, part := range []struct {
		value float64
		unit  string
	}{{v.Forward, "m/s"}, {v.Sideways, "m/s sideways"}, {v.Turn, "rad/s"}} {
		if math.Abs(part.value) >= 0.005 {
			parts = append(parts, fmt.Sprintf("%.2f %s", part.value, part.unit))
		} else if math.Abs(part.value) >= 0.0005 {
			parts = append(parts, fmt.Sprintf("%.3f %s", part.value, part.unit))
		}
	}
	if parts == nil {
		return "0"
	}
	return strings.Join(parts, " and ")
}

// rate returns the greater of the speed and the rate of turning.
func (v Velocity) rate() float64 { return max(math.Hypot(v.Forward, v.Sideways), math.Abs(v.Turn)) }

// describeBounds describes a limit, such as "forward to 0 m/s".
func describeBounds(l motion.Limit) string {
	var parts []string
	for _, bound := range []struct {
		name  string
		value float64
		unit  string
	}{{"forward", l.Forward, "m/s"}, {"backward", l.Backward, "m/s"}, {"sideways", l.Sideways, "m/s"}, {"speed", l.Speed, "m/s"}, {"turn", l.Turn, "rad/s"}} {
		if !math.IsInf(bound.value, 1) {
			parts = append(parts, fmt.Sprintf("%s to %s %s", bound.name, formatNumber(bound.value), bound.unit))
		}
	}
	if parts == nil {
		return "nothing at present"
	}
	return strings.Join(parts, " and ")
}

// formatNumber keeps three decimals, or three digits of a smaller number.
func formatNumber(x float64) string {
	if math.Abs(x) < 0.1 {
		return strconv.FormatFloat(x+0, 'g', 3, 64)
	}
	return strconv.FormatFloat(math.Round(x*1000)/1000, 'f', -1, 64)
}

func formatSeconds(s float64) string {
	if s < 10 {
		return fmt.Sprintf("%.1f s", max(s, 0))
	}
	return fmt.Sprintf("%.0f s", s)
}
