package poses

import (
	"maps"
	"slices"
	"time"

	"callboard/internal/sorting"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/proximity"
)

const (
	// maxQuiet is the time after which a listener without reports sends an empty batch. An input
	// that reports only changes could not otherwise show that its link is slow.
	maxQuiet = 500 * time.Millisecond
	// harmlessDelay is the shortest default timeout of an input. A delay up to it outdates nothing.
	harmlessDelay = 500 * time.Millisecond
	// receiptLinger outlasts the frames that still show the robots of a broker that has left.
	receiptLinger = 10 * time.Second
)

// receipt holds the times of a broker's latest batch, on the hub's clock.
type receipt struct {
	collected, arrived time.Duration
	neededAt           time.Duration // arrived, or a later time at which the broker had a robot here
}

// delayAt returns how late the broker's reports are. It grows while the next batch is overdue.
func (r receipt) delayAt(now time.Duration) time.Duration {
	return max(r.arrived, now-maxQuiet) - r.collected
}

// ruleArguments maps the arguments of limits and latches to whether they are of a latch.
type ruleArguments map[uint64]bool

func ruleArgumentsOf(all []condition.Argument) ruleArguments {
	found := ruleArguments{}
	for _, a := range all {
		if restricts, latches := subscribe.PurposeOf(a); restricts {
			found[a.ID()] = latches
		}
	}
	return found
}

// sendEmptyBatches returns when to call it again.
func (h *Hub) sendEmptyBatches() (due time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := h.now()
	due = never
	for _, w := range h.worlds {
		for _, l := range w.listeners {
			if now >= l.emptyDue && len(l.batches) == 0 {
				l.openBatch()
				l.ready(l)
			} else if now >= l.emptyDue { // the broker has yet to take the last one
				l.emptyDue = now + maxQuiet
			}
			due = min(due, l.emptyDue)
		}
	}
	return due
}

func (s *Stage) noteReceipt(broker string, b *Batch, now time.Duration) {
	if b.Dates.Local.IsZero() {
		delete(s.receipts, broker)
		return
	}
	s.receipts[broker] = receipt{collected: b.Dates.Local.Sub(s.hub.started), arrived: now, neededAt: now}
}

// withholdDelayed replaces a new frame with one that does not trust delayed reports.
func (s *Stage) withholdDelayed(now time.Duration) {
	if s.frame == nil {
		return
	}
	s.withheld = nil
	if s.paces.canWait() { // a replay at full speed delays its own reports
		return
	}
	for broker, latest := range s.receipts {
		delay := latest.delayAt(now)
		if delay <= harmlessDelay {
			continue
		}
		s.withhold(broker, delay)
		if s.hasRobotOf(broker) {
			latest.neededAt = now
			s.receipts[broker] = latest
		} else if now-latest.neededAt > s.hub.config.Stage.Lateness+receiptLinger {
			delete(s.receipts, broker)
		}
	}
}

// lastBrokerOf returns the broker that has reported a robot, even if it is away by now. Frames lag
// behind reports, so they may still show its pose and values.
func (s *Stage) lastBrokerOf(robot string) string {
	if owner, isPresent := s.owners[robot]; isPresent {
		return owner
	}
	if m := s.members[robot]; m != nil {
		return m.Broker
	}
	return local
}

func (s *Stage) hasRobotOf(broker string) bool {
	for _, owner := range s.owners {
		if owner == broker {
			return true
		}
	}
	return false
}

func (s *Stage) withhold(broker string, delay time.Duration) {
	why := "the reports of broker " + broker + " arrive too late; check the link to it"
	if delay > s.hub.config.Stage.Stale {
		s.withholdPoses(broker, why)
	}
	if delay > s.hub.config.Stage.Lateness {
		s.markLate(broker)
	}
	f := s.frame
	if f.Fleet == nil {
		return
	}
	members := slices.Clone(f.Fleet.Members)
	for i, m := range members {
		if m.Values != nil && s.lastBrokerOf(m.Robot) == broker {
			members[i].Values = s.hub.outdate(m.Values, delay, why)
		}
	}
	s.frame = withPoses(f, f.Poses)
	s.frame.Fleet = &proximity.Fleet{Members: members}
}

// withholdPoses makes a broker's robots unplaced.
func (s *Stage) withholdPoses(broker, why string) {
	f := s.frame
	var kept []proximity.Pose
	unplaced := slices.Clone(f.Unplaced)
	for _, p := range f.Poses {
		if s.lastBrokerOf(p.Robot) == broker {
			unplaced = append(unplaced, p.Robot)
			s.withheld = append(s.withheld, p.Robot)
		} else {
			kept = append(kept, p)
		}
	}
	sorting.Sort(unplaced)
	doubts := map[string]string{}
	for _, robot := range unplaced {
		if s.owners[robot] == broker {
			doubts[robot] = condition.Lack{Cause: condition.Stale, Of: "its pose", Why: why}.String()
		}
	}
	maps.Copy(doubts, f.Doubts)
	s.frame = withPoses(f, kept)
	s.frame.Unplaced = unplaced
	s.frame.Doubts = doubts
}

// withPoses returns a copy of a frame with other poses. The stage may still use the original.
func withPoses(f *proximity.Frame, poses []proximity.Pose) *proximity.Frame {
	copied := proximity.NewFrame(f.Time, poses, f.Dropped, f.Preview)
	copied.Unplaced = f.Unplaced
	copied.Doubts = f.Doubts
	copied.Fleet = f.Fleet
	return copied
}

// outdate returns a copy of values. Those of limits are blind if the delay exceeds their timeout.
// Those of latches are late instead, so that they can still make a condition true.
func (h *Hub) outdate(values *proximity.Values, delay time.Duration, why string) *proximity.Values {
	copied := *values
	copied.List = slices.Clone(values.List)
	for i := range copied.List {
		v := &copied.List[i]
		latches, isOfRule := h.ruleArguments[v.Argument]
		timeout := v.Until - values.Time
		if v.Until == proximity.Forever {
			timeout = h.config.Stage.Stale.Microseconds()
		}
		if !isOfRule || v.Until == proximity.Never || delay.Microseconds() <= timeout {
			continue
		}
		v.Cause = string(condition.Stale)
		v.Of = "its value"
		v.Why = why
		v.Guess = ""
		v.Late = latches
		if !latches {
			v.Until = proximity.Never
		}
	}
	return &copied
}
