package side

import (
	"context"
	"time"

	"callboard/bridge/extensions/standby/pair"
)

// A pair that is not in step for so long, and a witness that is away for so long,
// are told, since one machine may not be lost then. That is looked at so often.
const (
	warnAfter = time.Minute
	warnEach  = 10 * time.Second
)

// warn logs what an operator is to know, until ctx ends.
func (s *side) warn(ctx context.Context) {
	ticks := time.NewTicker(warnEach)
	defer ticks.Stop()
	stepped, answered := time.Now(), time.Now()
	toldStep, toldWitness, toldLimits := false, false, false
	counted, asked := time.Now(), uint64(0)
	for {
		select {
		case <-ticks.C:
		case <-ctx.Done():
			return
		}
		now, _ := s.pair.Status()
		if time.Since(counted) >= warnAfter {
			// It is asked whenever a beat is late at all; a second time, little is left to a verdict.
			if n := now.Stats.AskedAgain - asked; n > 1 && inStep(now) {
				s.log.Warn("the other side is often late, which may cause an unnecessary takeover; check the network and the load, or increase standby.heartbeat", "times_a_minute", n)
			}
			counted, asked = time.Now(), now.Stats.AskedAgain
		}
		differ := s.limitsDiffer()
		if differ && !toldLimits {
			s.log.Warn("the active side enforces different limits, which a takeover would change; give both the same [[rule]] tables and zones")
		}
		toldLimits = differ
		if inStep(now) {
			stepped, toldStep = time.Now(), false
		}
		if now.Witness || s.env.Config.Standby.Witness == "" {
			answered, toldWitness = time.Now(), false
		}
		if time.Since(stepped) > warnAfter && !toldStep {
			toldStep = true
			s.log.Warn("the pair is not in sync: if this machine fails now, the other cannot take over, or only with a gap", "stands", now.Stands.String(), "active", now.Active, "other_heard", now.Other)
		}
		if time.Since(answered) > warnAfter && !toldWitness {
			toldWitness = true
			s.log.Warn("the witness does not answer: if one side fails now, the other cannot continue", "witness", s.env.Config.Standby.Witness)
		}
	}
}

// inStep reports whether the other side can go on without this one, or this one
// without the other.
func inStep(now pair.Status) bool { return now.Other && now.Ready }
