package robots

import "callboard/bridge/drive/motion"

// Reduce returns a forward speed in m/s and a turn rate in rad/s within the limits, for
// motion that does not pass through a motion owner.
func Reduce(holds []Hold, forward, turn float64) (float64, float64) {
	v := motion.Within(motion.Twist{Linear: [3]float64{forward}, Angular: [3]float64{2: turn}}, limitsOf(holds))
	return v.Linear[0], v.Angular[2]
}
