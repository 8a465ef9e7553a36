package toplayer

const (
	otherClock = 60e9 // ns between a topic's first stamp and its robot's clock
	clockReset = 1e9  // ns that time must run back to be more than jitter
)

// robotClock relates a robot's stamps to the times at which the recorder
// received its messages. They differ widely with simulated time.
type robotClock struct {
	known  bool
	offset int64 // ns, stamp minus receive time
}

// clockOf takes the offset from a topic with usable stamps: preferably one that
// agrees with the recorder, otherwise the first.
func clockOf(r *robot) *robotClock {
	c := &robotClock{}
	for _, t := range r.topics {
		s := t.sample
		offset := s.first.stamp - s.received
		if s.first.stamp != 0 && !s.repeats && (!c.known || distant(c.offset) && !distant(offset)) {
			c.known, c.offset = true, offset
		}
	}
	return c
}

func distant(ns int64) bool { return max(ns, -ns) > otherClock }

// topicClock chooses the times of a topic's readings.
type topicClock struct {
	robot            *robotClock
	judged, unusable bool
	last             int64 // ns
}

// time returns the stamp in s. If that is zero, frozen or from another clock, it
// returns the receive time on the robot's clock.
func (c *topicClock) time(stamp, received int64) float64 {
	estimate := received + c.robot.offset
	if stamp != 0 && !c.judged {
		c.judged, c.unusable = true, c.unusable || c.robot.known && distant(stamp-estimate)
	}
	if stamp != 0 && !c.unusable {
		c.last, *c.robot = stamp, robotClock{true, stamp - received}
	} else if estimate > c.last || c.last-estimate > clockReset {
		c.last = estimate
	}
	return float64(c.last/1e9) + float64(c.last%1e9)/1e9
}
