package reconcile

import "callboard/bridge/overlay/base"

// Pass holds the states of one robot that remain to be compared, by subscription. It can be
// interrupted at any state, and continues there.
type Pass struct {
	needsAll bool            // any state may differ
	queue    []string        // states to compare now, in order
	marked   map[string]bool // states to compare after those
	waiting  map[string]bool // states to compare after a retry
	basis    Basis

	retries       uint64 // of the Work, at this visit
	waitingSince  uint64 // the same, when the first state began to wait
	isInterrupted bool   // at this visit
	isPaused      bool   // it is in Work.paused
}

// Basis is what the comparisons of all of a robot's states depend on.
type Basis struct {
	Source   base.BrokerID
	Sequence string // "": the client has none of that source
	Up       bool
	Gone     uint64 // the roster version of the robot's last outage

	LacksReplays, MayLackOutage bool // the client may believe states that the edge has not seen
}

// SetBasis restarts the pass if its earlier comparisons had another basis.
func (p *Pass) SetBasis(basis Basis) {
	if p.basis != (Basis{}) && p.basis != basis {
		p.needsAll = true
		p.queue = nil
	}
	p.basis = basis
}

// NeedsAll reports whether the pass cannot continue before SetAll.
func (p *Pass) NeedsAll() bool { return p.needsAll && len(p.queue) == 0 }

// SetAll gives the pass all of the robot's states.
func (p *Pass) SetAll(ids []string) {
	p.needsAll = false
	p.queue = ids
	p.marked = nil
	p.waiting = nil
}

// HasNext reports whether something can be compared now.
func (p *Pass) HasNext() bool {
	return p.needsAll || len(p.queue) > 0 || len(p.marked) > 0 || p.HasPostponed() && p.waitingSince != p.retries
}

// Next returns the state to compare. It stays the same until Advance or Postpone.
func (p *Pass) Next() string {
	if len(p.queue) > 0 {
		return p.queue[0]
	}
	if p.waitingSince != p.retries {
		for id := range p.waiting { // order does not matter
			put(&p.marked, id, true)
		}
		p.waiting = nil
	}
	p.queue = keys(p.marked)
	p.marked = nil
	return p.queue[0]
}

// Advance notes that the next state is settled.
func (p *Pass) Advance() {
	delete(p.waiting, p.Next())
	p.queue = p.queue[1:]
}

// Postpone leaves the next state to a retry.
func (p *Pass) Postpone() {
	if len(p.waiting) == 0 {
		p.waitingSince = p.retries
	}
	put(&p.waiting, p.Next(), true)
	p.queue = p.queue[1:]
}

// HasPostponed reports whether a state awaits a retry.
func (p *Pass) HasPostponed() bool { return len(p.waiting) > 0 }

// Interrupt has the robot paused when this visit ends.
func (p *Pass) Interrupt() { p.isInterrupted = true }
