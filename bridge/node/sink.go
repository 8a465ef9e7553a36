package node

import (
	"cmp"
	"slices"
	"time"
	"unsafe"

	"callboard/bridge/node/internal/queue"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/bridge/robots/shadow"
	"callboard/bridge/subscriptions"
	"callboard/internal/sorting"
	"callboard/internal/wake"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// Matched takes a reading that subscriptions matched. It never waits: what
// finds no room is dropped, counted, and told as an overflow of the robot.
func (n *Node) Matched(robot string, m *subscribe.Matched, decoded time.Time) {
	if n.rests.Load() {
		return
	}
	it := item{matched: m, robot: robot, decoded: api.Instant(n.config.Clock.MicroAt(decoded))}
	if n.atOnce(&it) || queue.Offer(n.queue, it, weight(m)) {
		return
	}
	if changesState(m) {
		queue.Must(n.queue, it)
		return
	}
	n.dropped.Inc()
	n.lostMu.Lock()
	n.lost[robot]++
	n.lostMu.Unlock()
}

// Post takes what one message of a robot of a pair's side has matched, perhaps
// nothing, and what its session has done up to there: both go in one step. What finds
// no room is dropped, as with Matched.
func (n *Node) Post(robot string, all []*subscribe.Matched, decoded time.Time, p *shadow.Piece) {
	it := item{together: all, piece: p, robot: robot, decoded: api.Instant(n.config.Clock.MicroAt(decoded))}
	bytes := 0
	for _, m := range all {
		bytes += weight(m)
	}
	if len(all) == 0 || slices.ContainsFunc(all, changesState) {
		queue.Must(n.queue, it)
		return
	}
	if queue.Offer(n.queue, it, bytes) {
		return
	}
	p.Dropped()
	n.dropped.Add(len(all))
	n.lostMu.Lock()
	n.lost[robot] += uint64(len(all))
	n.lostMu.Unlock()
}

// changesState reports whether a reading must not be dropped: the matcher reports each
// change of a state only once.
func changesState(m *subscribe.Matched) bool {
	return slices.ContainsFunc(m.Matches, func(k subscribe.KeyMatches) bool {
		return slices.ContainsFunc(k.Subscriptions, func(s subscribe.Match) bool { return s.State != nil })
	})
}

// weight is what a reading that waits holds in memory, in bytes, about.
func weight(m *subscribe.Matched) int {
	const match, key = int(unsafe.Sizeof(subscribe.Match{})), int(unsafe.Sizeof(subscribe.KeyMatches{}))
	bytes := len(m.Reading) + len(m.Messages) + key*len(m.Matches)
	for _, k := range m.Matches {
		bytes += match * len(k.Subscriptions)
		for i := range k.Subscriptions {
			bytes += len(k.Subscriptions[i].Values)
		}
	}
	return bytes
}

// Robot takes what became of a robot.
func (n *Node) Robot(e robots.Event) {
	if e.State != protocol.RobotOverflow {
		n.supplies.Events.Add(1)
	}
	wake.Signal(n.robotNews)
	if n.rests.Load() {
		return
	}
	if e.Removed {
		n.withdraw(e.Robot)
		return
	}
	if e.Device == "" && (e.State == protocol.RobotUp || e.State == "") {
		queue.Must(n.queue, item{in: &api.Advertise{Robot: e.Robot, World: e.World, Devices: e.Devices, Bounds: bounds(e.Bounds), Turn: cmp.Or(e.Turn, n.turnOf(e.Robot))}})
	}
	if e.State == "" {
		return
	}
	queue.Must(n.queue, item{in: state(e)})
}

// withdraw takes a robot out. What was dropped of it is not told any more: it is away.
func (n *Node) withdraw(robot string) {
	n.later(func() { n.robots.Poses().Refuse(robot, false) })
	n.lostMu.Lock()
	delete(n.lost, robot)
	n.lostMu.Unlock()
	queue.Must(n.queue, item{in: &api.Withdraw{Robot: robot}})
}

func bounds(all []robots.Bound) []api.Bound {
	out := make([]api.Bound, len(all))
	for i, b := range all {
		out[i] = api.Bound{Name: b.Name, Lo: subscriptions.Finite(b.Lo), Hi: subscriptions.Finite(b.Hi)}
	}
	return out
}

func state(e robots.Event) *api.RobotState {
	s := &api.RobotState{Robot: e.Robot, Device: e.Device, State: e.State, Since: api.Instant(e.Since * float64(api.Second))}
	if e.Lost > 0 {
		s.Lost = &e.Lost
	}
	return s
}

// Failed takes an expression that failed while it ran.
func (n *Node) Failed(f subscribe.Failure) {
	if n.rests.Load() { // the active has told it
		return
	}
	queue.Must(n.queue, item{in: &api.RunFailed{
		Handle: api.Handle(f.Key), ID: f.ID, Code: cmp.Or(f.Code, protocol.BadCondition), Message: f.Message,
	}})
}

// tellLost reports the readings that found no room since the last time.
func (n *Node) tellLost() {
	n.lostMu.Lock()
	defer n.lostMu.Unlock()
	if len(n.lost) == 0 {
		return
	}
	for _, robot := range sorting.Keys(n.lost) {
		lost := n.lost[robot]
		n.take(n.instant(), &api.RobotState{Robot: robot, State: protocol.RobotOverflow, Lost: &lost, Since: n.instant()})
	}
	clear(n.lost)
}

// reading turns a matched reading into the overlay's input, which is valid until the next.
func (n *Node) reading(m *subscribe.Matched, it *item) *api.Matched {
	in := &n.matched // the overlay keeps its reading and names only
	clear(in.Hits)
	in.Hits = in.Hits[:0]
	in.Reading = &api.Reading{Robot: it.robot, Interface: m.Interface, Index: m.Index, Time: m.Time, Trial: m.Trial, JSON: m.Reading, Messages: m.Messages, Arrived: it.decoded}
	count := 0
	for _, k := range m.Matches {
		count += len(k.Subscriptions)
	}
	names := make([]protocol.Matched, 0, count) // of all clients: one allocation
	for _, k := range m.Matches {
		h := api.Handle(k.Key)
		if set, known := n.sets.SetOf(h, m.Version); known {
			from := len(names)
			for _, match := range k.Subscriptions {
				names = append(names, protocol.Matched{ID: match.ID, State: match.State, Values: match.Values, Blind: match.Blind})
			}
			in.Hits = append(in.Hits, api.Hit{Handle: h, Set: set, Names: names[from:len(names):len(names)]})
		}
	}
	return in
}
