package node

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/internal/blind"
	"callboard/bridge/internal/poses"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay"
	"callboard/bridge/robots"
	"callboard/subscribe/protocol"
)

const (
	supplyWait  = 3 * time.Second // how long a poll waits for a change, at most
	supplyRetry = time.Second
	listedEvery = 3 * time.Second // between lists of a broker that cannot be polled

	busyHeartbeats = 30 // for which a backlog excuses failed polls of a broker that is still linked
)

// supplies is what this broker's robots supply to conditions. It is refreshed on demand.
type supplies struct {
	events atomic.Uint64 // counts what changes robots, beside Robots.SupplyChanges

	mu       sync.Mutex
	board    *blind.Board
	at       time.Time // of the last refresh
	changes  uint64
	unplaced map[string][]string // at the last refresh, for every local world
}

// suppliesSince returns the changes of this broker's robots. The caller must not hold stepping.
func (n *Node) suppliesSince(c blind.Cursor) blind.Changes {
	s := &n.supplies
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.at) >= blindEvery/2 {
		s.at = time.Now()
		n.refreshRobots()
		n.refreshUnplaced()
	}
	return s.board.Since(c)
}

func (n *Node) refreshRobots() {
	s := &n.supplies
	changes := s.events.Load() + n.robots.SupplyChanges()
	if s.board == nil {
		s.board = blind.NewBoard(rand.Text())
	} else if changes == s.changes {
		return
	}
	all := slices.DeleteFunc(n.robots.Supplies(), func(r blind.Robot) bool { return !n.peers.Reads(r.Name) })
	n.identifySkipped(all)
	s.board.SetRobots(all)
	worlds := map[string][]string{}
	s.changes = changes
	for _, r := range all {
		worlds[r.World] = s.unplaced[r.World]
	}
	s.unplaced = worlds
}

// refreshUnplaced takes the robots that are unplaced twice in a row, because a new stage does
// not have all poses at once.
func (n *Node) refreshUnplaced() {
	s, lasting := &n.supplies, map[string][]string{}
	for world, before := range s.unplaced {
		s.unplaced[world] = n.robots.Unplaced(world)
		for _, name := range s.unplaced[world] {
			if _, twice := slices.BinarySearch(before, name); twice {
				lasting[world] = append(lasting[world], name)
			}
		}
	}
	s.board.SetUnplaced(lasting)
}

// answerSupplies answers another broker's poll, as soon as something has changed.
func (n *Node) answerSupplies(ctx context.Context, c blind.Cursor, knowsSkips bool) ([]byte, error) {
	for deadline := time.Now().Add(n.untilMultiple(supplyWait) - blindEvery/2); ; {
		if changes := n.suppliesSince(c); changes.Cursor != c || !time.Now().Before(deadline) {
			if !knowsSkips {
				changes = changes.SkipsAsFailures()
			}
			return json.Marshal(changes)
		}
		if !peers.Pause(ctx, n.untilMultiple(blindEvery)) {
			return nil, ctx.Err()
		}
	}
}

// untilMultiple returns the time until the clock is a multiple of period. Polls that wait for it
// share one wake-up, and one write to each link.
func (n *Node) untilMultiple(period time.Duration) time.Duration {
	return period - (time.Duration(n.instant())*time.Microsecond)%period
}

// network is what the robots of all brokers supply. It belongs to the goroutine of watchBlindness.
type network struct {
	own         blind.Copy
	published   []string // declared robots, which every world sees
	peers       map[overlay.BrokerID]*peer
	unreachable []overlay.UnreachableRobot
	askedAt     time.Time // when the overlay was asked for the brokers
}

// peer follows the robots of another broker.
type peer struct {
	stop      context.CancelFunc
	reachable time.Time // when it last was
	lost      bool

	mu      sync.Mutex
	copy    blind.Copy
	changed bool
	heard   bool
	failing time.Time // since when its polls fail; zero: they do not
}

func (w *network) stop() {
	for _, p := range w.peers {
		p.stop()
	}
	*w = network{}
}

// survey returns all robots, or nil if none has changed. incomplete reports that a broker has
// yet to answer.
func (n *Node) survey(ctx context.Context, w *network) (all map[string]*blind.Robot, incomplete bool) {
	heartbeat, session := n.blindness.heartbeat, n.blindness.session
	changed := w.own.Apply(n.suppliesSince(w.own.Cursor))
	changed = n.findPeers(ctx, w) || changed
	for id, p := range w.peers {
		p.mu.Lock()
		patience := 3 * heartbeat
		if !p.lost && p.reachable.Equal(w.askedAt) && n.busyWithin(busyHeartbeats) {
			patience = busyHeartbeats * heartbeat
		}
		lost := !p.failing.IsZero() && time.Since(p.failing) > patience
		changed, incomplete = changed || p.changed || lost != p.lost, incomplete || !p.heard && !lost
		p.changed, p.lost = false, lost
		p.mu.Unlock()
		if lost && time.Since(p.reachable) > session {
			p.stop()
			delete(w.peers, id)
			changed = true
		}
	}
	if published := poses.PublishedOf(n.robots.Poses()).Names(); !slices.Equal(published, w.published) {
		w.published = published
		changed = true
	}
	if !changed {
		return nil, incomplete
	}
	all = map[string]*blind.Robot{}
	w.own.MergeInto(all, false)
	for _, id := range slices.Sorted(maps.Keys(w.peers)) {
		p := w.peers[id]
		p.mu.Lock()
		p.copy.MergeInto(all, p.lost)
		p.mu.Unlock()
	}
	for _, r := range w.unreachable {
		if all[r.Robot] == nil {
			all[r.Robot] = &blind.Robot{Name: r.Robot, World: r.World, Away: true}
		}
	}
	for _, name := range w.published {
		if r := all[name]; r != nil {
			r.AnyWorld = true
		}
	}
	return all, incomplete
}

// findPeers starts to poll new brokers, and reports whether the unreachable robots have changed.
func (n *Node) findPeers(ctx context.Context, w *network) bool {
	if !n.peers.IsLinked() || time.Since(w.askedAt) < supplyRetry {
		return false
	}
	var reachable []overlay.BrokerID
	var unreachable []overlay.UnreachableRobot
	if n.ask(ctx, func() { reachable, unreachable = n.broker.Reachable(), n.broker.UnreachableRobots() }) != nil {
		return false
	}
	if w.askedAt = time.Now(); w.peers == nil {
		w.peers = map[overlay.BrokerID]*peer{}
	}
	for _, id := range reachable {
		if w.peers[id] == nil {
			polling, stop := context.WithCancel(ctx)
			p := &peer{stop: stop}
			w.peers[id] = p
			n.running.Go(func() { n.poll(polling, id, p) })
		}
		w.peers[id].reachable = w.askedAt
	}
	changed := !slices.Equal(unreachable, w.unreachable)
	w.unreachable = unreachable
	return changed
}

// poll follows a broker's robots until ctx ends.
func (n *Node) poll(ctx context.Context, id overlay.BrokerID, p *peer) {
	for cursor := (blind.Cursor{}); ; {
		changes, wait, err := n.askSupplies(ctx, id, cursor)
		p.mu.Lock()
		if err == nil {
			p.changed, p.heard, p.failing, cursor = p.copy.Apply(changes) || p.changed, true, time.Time{}, changes.Cursor
		} else if wait = supplyRetry; p.failing.IsZero() {
			p.failing = time.Now()
		}
		p.mu.Unlock()
		if !peers.Pause(ctx, wait) {
			return
		}
	}
}

// The beginnings of a poll and of its answer in JSON, by which brokers on their route recognize them.
const (
	supplyQuestionPrefix = `{"list":"robots","robots":null,"supplies":`
	supplyAnswerPrefix   = `{"epoch":`
)

func supplyQuestion(c blind.Cursor) question {
	return question{Supplies: &c, Skips: true, List: "robots"} // an older broker answers the list
}

// askSupplies polls a broker once, and returns how long to wait before the next time.
func (n *Node) askSupplies(ctx context.Context, id overlay.BrokerID, c blind.Cursor) (changes blind.Changes, wait time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, supplyWait+peers.ListTime)
	defer cancel()
	body, err := n.askBroker(ctx, id, "", supplyQuestion(c))
	if err != nil {
		return changes, 0, err
	}
	if len(body) == 0 || body[0] != '[' {
		err = json.Unmarshal(body, &changes)
		return changes, n.untilMultiple(blindEvery / 2), err
	}
	var listed []Robot
	if err := json.Unmarshal(body, &listed); err != nil {
		return changes, 0, err
	}
	changes.Whole = true
	for _, r := range listed {
		if !r.Refused && !r.Unreachable {
			one := robots.ListedSupply(r.Robot)
			age := time.Since(time.UnixMicro(int64(r.Since * 1e6))).Abs()
			one.Starting = age < blind.Allowance && (r.State == protocol.RobotUp || r.Readings == 0)
			changes.Robots = append(changes.Robots, one)
		}
	}
	return changes, listedEvery, nil
}
