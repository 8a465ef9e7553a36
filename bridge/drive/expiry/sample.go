package expiry

import "time"

const (
	// driftRatio is the assumed limit on how much clock rates differ: 1 in 5,000.
	driftRatio = 5000
	// keepBest limits how long a sample is preferred to newer ones, so that the
	// error stays small even if clocks drift more than assumed.
	keepBest = 30 * time.Second
)

// Sample is a reading of another broker's clock. Each time counts from the epoch of
// its own clock; the epochs are unrelated.
type Sample struct {
	Asked  time.Duration // local, before the request was sent
	Remote time.Duration // the answer
}

// Age returns an upper bound, at local time now, on the time since the remote clock
// showed issued. The remote clock was read after Asked, so delays only raise it.
func (s Sample) Age(issued, now time.Duration) time.Duration {
	age := max(0, s.Remote-issued+now-s.Asked+s.drift(now))
	return age + age/(driftRatio-1)
}

func (s Sample) drift(now time.Duration) time.Duration { return (now - s.Asked) / driftRatio }

// Suffices reports whether s shows a command to be within its lifetime, and is
// recent enough that drift costs at most 1% of it.
func (s Sample) Suffices(issued, now, lifetime time.Duration) bool {
	return s.Age(issued, now) < lifetime && s.drift(now) <= lifetime/100
}

// Best returns the one to keep of two samples of a clock.
func (s Sample) Best(other Sample) Sample {
	if other.Asked < s.Asked {
		s, other = other, s
	}
	if apart := other.Asked - s.Asked; apart < keepBest && s.Remote+apart+s.drift(other.Asked) < other.Remote {
		return s
	}
	return other
}
