package expiry

import "time"

const (
	// driftRatio is the assumed limit on how much clock rates differ: 1 in 5,000.
	driftRatio = 5000
	// keepBest limits how long a sample is preferred to newer ones that did not wait in a queue,
	// so that the error stays small even if clocks drift more than assumed.
	keepBest = 30 * time.Second
	// queueDelay is by how much a round trip must have grown to show a queue.
	queueDelay = 20 * time.Millisecond
)

// Sample is a reading of another broker's clock. Each time counts from the epoch of
// its own clock; the epochs are unrelated.
type Sample struct {
	Asked     time.Duration // local, before the request was sent
	Remote    time.Duration // the answer
	RoundTrip time.Duration
}

// Age returns an upper bound, at local time now, on the time since the remote clock
// showed issued. The remote clock was read after Asked, so delays only raise it.
func (s Sample) Age(issued, now time.Duration) time.Duration {
	age := max(0, s.Remote-issued+now-s.Asked+s.drift(now))
	return age + age/(driftRatio-1)
}

func (s Sample) drift(now time.Duration) time.Duration { return (now - s.Asked) / driftRatio }

// Best returns the one to keep of two samples of a clock.
func (s Sample) Best(other Sample) Sample {
	if other.Asked < s.Asked {
		s, other = other, s
	}
	apart := other.Asked - s.Asked
	excess := other.Remote - (s.Remote + apart + s.drift(other.Asked)) // over the older sample's bound
	// Only clocks that drift more than assumed can cause an excess beyond the round trip.
	wasQueued := other.RoundTrip > s.RoundTrip+queueDelay && excess <= other.RoundTrip
	if excess > 0 && (apart < keepBest || wasQueued) {
		return s
	}
	return other
}
