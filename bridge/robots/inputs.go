package robots

import (
	"context"
	"time"
)

// reviewInputsEach is how often the robots' records learn that time has passed.
const reviewInputsEach = 100 * time.Millisecond

// reviewInputs notices late and silent inputs for subscribers, and starts the round trips that
// tell a backlog from a slow simulator, until ctx ends.
func (r *Robots) reviewInputs(ctx context.Context) {
	ticker := time.NewTicker(reviewInputsEach)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		for _, s := range r.now().sessions {
			// A connection with readings reviews itself, while its state is in the CPU's cache.
			// One that is blocked must not hold up the others.
			quiet := s.reviewDue.Swap(true)
			if quiet && s.testing.TryLock() {
				s.reviewInputs(s.now())
				s.testing.Unlock()
			}
		}
	}
}

// reviewInputs requires the testing lock.
func (s *session) reviewInputs(now float64) {
	behind := false
	for _, r := range s.robots {
		r.matching.Review(now)
		behind = behind || r.matching.Inputs().WantsRoundTrip() || r.shadow != nil && r.guard.wantsRoundTrip(now)
		r.reviewStart(now)
		r.reviewTopics()
		r.warnOfClocks()
		r.warnOfJumps()
	}
	if behind && s.client != nil {
		s.client.AskClock()
	}
}

func (r *robot) warnOfClocks() {
	if r.warnedOfClocks {
		return
	}
	if warning := r.matching.ClockWarning(); warning != "" {
		r.warnedOfClocks = true
		r.session.owner.comings.Warn("the clocks of a robot's devices differ", "robot", r.name, "detail", warning)
	}
}

// takeClock takes the server's reply to a request for its clock.
func (s *session) takeClock(asked time.Time, serverClock float64) {
	s.testing.Lock()
	defer s.testing.Unlock()
	sent := s.owner.config.Clock.SecondsAt(asked)
	for _, r := range s.robots {
		r.matching.Inputs().RoundTrip(sent, serverClock)
		r.guard.with(func() { r.guard.session.Inputs().RoundTrip(sent, serverClock) })
	}
}

// arrival returns when the message being tested came, in s, Unix. It requires the testing lock.
func (s *session) arrival() float64 { return s.owner.config.Clock.SecondsAt(s.decoded) }

// wantsRoundTrip is for a standby, whose other session gets its readings later.
func (g *guard) wantsRoundTrip(now float64) (behind bool) {
	g.with(func() {
		g.monitor.Review(now)
		behind = g.session.Inputs().WantsRoundTrip()
	})
	return behind
}
