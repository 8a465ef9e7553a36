package proximity

import "cmp"

// arrivals relates the ticks of a recorded timeline to the time at which they were recorded.
type arrivals []arrivalMark

// arrivalMark is the first pose that reached a time on the timeline. Both times are in µs.
type arrivalMark struct{ reached, recorded int64 }

func (a *arrivals) add(reached, recorded int64) {
	n := len(*a)
	if recorded == Never {
		*a = nil
	} else if n == 0 || n < maxQueued && reached > (*a)[n-1].reached {
		*a = append(*a, arrivalMark{reached, recorded})
	}
}

// advance forgets the earlier ticks, and returns when a tick was recorded, or Never in a live world.
func (a *arrivals) advance(tick int64) int64 {
	for len(*a) > 1 && (*a)[1].reached <= tick {
		*a = pop(*a)
	}
	if len(*a) == 0 {
		return Never
	}
	before := (*a)[0]
	if len(*a) == 1 || tick <= before.reached {
		return before.recorded + tick - before.reached
	}
	after := (*a)[1]
	pace := float64(after.recorded-before.recorded) / float64(after.reached-before.reached)
	return before.recorded + int64(pace*float64(tick-before.reached))
}

// recordedAt returns when a report with a timestamp arrived at its recorder, or Never if it is live.
func (s *Stage) recordedAt(r *Report, stamp int64) int64 {
	switch {
	case r.Replayed && !s.config.Arrival && abs(r.Lag) < maxTime:
		return stamp + r.Lag
	case s.offline:
		return cmp.Or(r.Arrived, stamp)
	}
	return Never
}
