package subscribe

import (
	"callboard/player"
	"callboard/subscribe/input"
	"callboard/subscribe/view"
)

// Recall takes a recorded message that precedes the part which is tested. A topic keeps it as its
// latest message. Of other devices only the time counts. Call EndRecall before Arrive or Pass.
func (s *Session) Recall(r player.Reading) {
	f := s.feed
	f.recalling = true
	f.setArrival(s.config.Arrival)
	if r.Device.Interf == player.InterfaceTopic && r.Payload != nil {
		f.robot.Arrive(r)
	} else {
		f.robot.Pass(r.Device, r.Subtype, r.Time)
	}
}

// Recalling reports whether the session is between Recall and EndRecall.
func (s *Session) Recalling() bool { return s.feed.recalling }

// EndRecall begins the tested part at a reading time and an arrival time in s. The latter is 0 if
// unknown. The last message of each event topic is still current, so conditions are tested on it.
func (s *Session) EndRecall(time, arrival float64) {
	f := s.feed
	f.begin()
	defer f.end()
	f.robot.Inputs().Take(&input.Input{Sparse: true}, time, arrival) // moves the clock
	f.recalling = false
	f.health.Changes++
	f.end() // rules need the present state of their inputs before the first test
	f.eachEvent(func(s *Session, a *view.Arrival) { s.eval.recallAges(a) })
	f.health.Events.Restart()
	f.eachEvent(func(s *Session, a *view.Arrival) {
		s.eval.repeatsEvents = true
		s.test(a)
		s.eval.repeatsEvents = false
	})
}

// recallAges lets age count from the time at which a recalled reading was taken.
func (v *evaluator) recallAges(a *view.Arrival) {
	v.see(a)
	for _, h := range v.histories {
		for i := range h.operators {
			if h.operators[i].Aged != 0 {
				h.sampleOperator(i, a, false)
			}
		}
	}
}

// eachEvent calls do with each session and the latest reading of each input that reports only changes.
func (f *feed) eachEvent(do func(*Session, *view.Arrival)) {
	for _, d := range f.robot.Reporting() {
		if in := f.health.Events.Find(d.Addr); in == nil || in.Steady {
			continue
		}
		for _, s := range f.sessions {
			do(s, f.robot.Last(d.Addr))
		}
	}
}
