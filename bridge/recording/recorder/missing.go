package recorder

import (
	"callboard/bridge/recording"
	"callboard/internal/sorting"
)

// Losses returns what the recording lacks so far.
func (r *Recorder) Losses() []recording.Loss {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.losses.All()
}

// markUnanswered records the robots of the servers that have not answered so far.
func (r *Recorder) markUnanswered() error {
	for _, o := range r.sources {
		if o.simulationOnly || o.hasAnswered.Load() {
			continue
		}
		robots := sorting.Keys(o.server.Robots)
		if o.server.Robots == nil {
			robots = []string{o.server.Robot}
		}
		for _, robot := range robots {
			rec := recording.Record{
				Kind: recording.Lost, Cause: recording.NoAnswer, Robot: robot, World: o.server.World, Player: o.server.Address, Logged: now(),
			}
			if err := r.write(&rec); err != nil {
				return err
			}
		}
	}
	return nil
}

// markDropped records how many of a robot's messages the disk was too slow for.
func (r *Recorder) markDropped(robot string) error {
	s := r.sessions[robot]
	if s.dropped == 0 {
		return nil
	}
	rec := recording.Record{Kind: recording.Lost, Robot: robot, World: s.world, Player: s.player, Logged: now(), Count: s.dropped}
	s.dropped = 0
	return r.write(&rec)
}

// markMissing records, before a file ends, the losses that no later record has reported.
func (r *Recorder) markMissing() error {
	for _, robot := range r.order {
		if err := r.markDropped(robot); err != nil {
			return err
		}
	}
	return r.markUnanswered()
}
