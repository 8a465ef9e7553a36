package explain

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"callboard/bridge/drive/motion"
	"callboard/bridge/robots/why"
)

// visibleRate is the least velocity, in m/s or rad/s, that stands out from the noise of odometry.
const visibleRate = 0.02

func velocityOf(t motion.Twist) why.Velocity {
	return why.Velocity{Forward: t.Linear[0], Sideways: t.Linear[1], Turn: t.Angular[2]}
}

// rateOf returns the greater of the speed and the rate of turning.
func rateOf(v why.Velocity) float64 { return max(math.Hypot(v.Forward, v.Sideways), math.Abs(v.Turn)) }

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
