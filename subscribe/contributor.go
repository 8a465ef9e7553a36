package subscribe

import (
	"math"
	"slices"

	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

// contributor evaluates the arguments of fleet functions on a session's robot. Each is evaluated
// once, however many subscriptions and brokers use it.
type contributor struct {
	contributions []*contribution
	kinds         view.Kinds // that they read
	reported      bool       // the stage has values of the robot

	epoch   uint32 // of their readings
	changes uint64 // of the robot, when their inputs were found
	time    int64  // µs, of the latest reading; Never before the first
}

// followArguments starts to evaluate new arguments, on the latest readings, and drops those
// that are no longer needed.
func (s *Session) followArguments(sharing *demand) {
	var wanted []*argument
	for _, d := range []*demand{sharing, s.demand} {
		if d != nil && !s.config.OnlyTicks {
			wanted = mergeArguments(wanted, d.arguments.values())
		}
	}
	c := &s.ticker.contributor
	s.resetAfterRestart()
	old := c.contributions
	var added []*contribution
	c.contributions = nil
	c.kinds = 0
	for _, a := range wanted[:min(len(wanted), maxEvaluated)] {
		i := slices.IndexFunc(old, func(k *contribution) bool { return k.id == a.id && k.failure == a.failure })
		if i >= 0 {
			c.contributions = append(c.contributions, old[i])
			old = slices.Delete(old, i, i+1)
		} else {
			added = append(added, s.newContribution(a))
			c.contributions = append(c.contributions, added[len(added)-1])
		}
		if a.probe != nil {
			c.kinds |= a.probe.program.Inputs()
		}
	}
	for _, k := range old {
		k.reset()
	}
	if len(added) > 0 {
		s.seedContributions(added)
	}
}

func (s *Session) seedContributions(added []*contribution) {
	c := &s.ticker.contributor
	s.findArgumentInputs()
	for _, d := range s.robot.Reporting() {
		a := s.robot.Last(d.Addr)
		at, ok := s.tickTime(a.Steady() - s.robot.Lead(d.Addr))
		if !ok {
			continue
		}
		c.time = max(c.time, at)
		s.env.Take(a)
		for _, k := range added {
			k.take(s, a, at)
		}
	}
}

// resetAfterRestart forgets the readings before a reconnect or a clock reset.
func (s *Session) resetAfterRestart() {
	c := &s.ticker.contributor
	if c.epoch == s.epoch {
		return
	}
	c.epoch = s.epoch
	c.time = proximity.Never
	c.changes = math.MaxUint64
	for _, k := range c.contributions {
		k.reset()
	}
}

func (s *Session) findArgumentInputs() {
	c := &s.ticker.contributor
	c.changes = s.robot.Changes()
	sight := s.robot.Sight()
	for _, k := range c.contributions {
		k.findInputs(s, sight)
	}
}

// updateContributor brings the contributor up to date with the robot's connection and devices.
func (s *Session) updateContributor() {
	s.resetAfterRestart()
	if s.ticker.contributor.changes != s.robot.Changes() {
		s.findArgumentInputs()
	}
}

// evaluateArguments takes a reading at a time in µs, and reports whether it has tested an argument.
func (s *Session) evaluateArguments(a *view.Arrival, at int64) (tested bool) {
	c := &s.ticker.contributor
	s.updateContributor()
	c.time = max(c.time, at)
	if s.robot.Positions() > 1 {
		defer func(saved view.Arrival) { *a = saved }(*a) // examineWith reuses the robot's arrival
	}
	s.env.Take(a)
	for _, k := range c.contributions {
		tested = k.take(s, a, at) || tested
	}
	return tested
}

// through returns the time in µs up to which all devices that the arguments read have reported.
func (c *contributor) through() int64 {
	through := int64(math.MaxInt64)
	for _, k := range c.contributions {
		for i := range k.inputs {
			if !k.inputs[i].Topic { // a topic may never report
				through = min(through, k.inputs[i].reached)
			}
		}
	}
	return through
}

// currentValues returns the values to report, or nil if none are needed.
func (s *Session) currentValues() *proximity.Values {
	c := &s.ticker.contributor
	if len(c.contributions) == 0 && !c.reported {
		return nil
	}
	c.reported = len(c.contributions) > 0 // an empty list withdraws the earlier values
	values := &proximity.Values{New: !s.hadReading && s.robot.Have() == 0, List: make([]proximity.Value, len(c.contributions))}
	if c.time != proximity.Never {
		values.Time = c.time
	}
	for i, k := range c.contributions {
		values.List[i] = k.valueAt(values.Time, s.robot.Inputs())
	}
	return values
}

// reportValues reports the values without a pose.
func (s *Session) reportValues() {
	if len(s.ticker.contributor.contributions) > 0 {
		s.updateContributor()
	}
	if values := s.currentValues(); values != nil {
		values.Away = s.robot.Devices() == 0
		s.config.Report(proximity.Report{Robot: s.config.Robot, Kind: proximity.Valued, Time: values.Time, Values: values})
	}
}

// withdrawValues reports that the robot is away after its latest reading.
func (s *Session) withdrawValues() {
	if values := s.currentValues(); values != nil {
		values.Time++
		values.Away = true
		s.config.Report(proximity.Report{Robot: s.config.Robot, Kind: proximity.Valued, Time: values.Time, Values: values})
	}
}

// reviewValues reports the values whose inputs have expired. A stage that starts later could
// not tell that from the robot's last report.
func (s *Session) reviewValues() {
	if s.ticker == nil || len(s.ticker.contributor.contributions) == 0 {
		return
	}
	s.updateContributor()
	expired := func(k *contribution) bool {
		left, _ := k.expiry(s.robot.Inputs())
		return k.current && left <= 0
	}
	if slices.ContainsFunc(s.ticker.contributor.contributions, expired) {
		s.reportValues()
	}
}
