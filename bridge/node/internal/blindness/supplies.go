package blindness

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/blind"
	"callboard/bridge/robots/poses"
	"callboard/internal/deadline"
	"callboard/internal/sorting"
)

// Times of polls.
const (
	supplyWait  = 3 * time.Second // how long a poll waits for a change, at most
	SupplyRetry = time.Second     // after a failed poll

	busyHeartbeats = 30 // for which a backlog excuses failed polls of a broker that is still linked
)

// lateLinger is how long a late pose stays on the board, so that the polls of all brokers see it.
const lateLinger = time.Second

// idleAfter is the time without a refresh which shows that nobody was subscribed.
const idleAfter = 2 * blind.Allowance

// LocalRobots are the robots of this broker.
type LocalRobots interface {
	Supplies() []blind.Robot
	SupplyChanges() uint64
	Backlogged() []string
	Unplaced(world string) []string
	Late(world string, within time.Duration) []string
	Poses() *poses.Hub
}

// Supplies is what this broker's robots supply to conditions. It is refreshed on demand.
type Supplies struct {
	Network         *peers.Network
	Robots          LocalRobots
	IdentifySkipped func([]blind.Robot) // names the clients in their skips
	Events          atomic.Uint64       // counts what changes robots, beside Robots.SupplyChanges

	mu       sync.Mutex
	board    *blind.Board
	at       time.Time // of the last refresh
	changes  uint64
	unplaced map[string][]string // at the last refresh, for every local world

	robots     []blind.Robot // as last collected
	behind     []string      // the names of those that the board has as behind
	collecting slowCall
}

// suppliesSince returns the changes of this broker's robots. The caller must not be the broker's goroutine.
func (s *Supplies) suppliesSince(c blind.Cursor) blind.Changes {
	s.mu.Lock()
	defer s.mu.Unlock()
	if unobserved := time.Since(s.at); unobserved >= blindEvery/2 {
		s.refreshRobots(unobserved)
		s.refreshUnplaced(unobserved)
		s.at = time.Now()
	}
	return s.board.Since(c)
}

// refreshRobots brings the board up to date. It shows which robots are behind even while their supplies cannot be collected.
func (s *Supplies) refreshRobots(unobserved time.Duration) {
	isRenewed := s.renewRobots(unobserved)
	behind := s.Robots.Backlogged()
	if !isRenewed && slices.Equal(behind, s.behind) {
		return
	}
	s.behind = behind
	worlds := map[string][]string{}
	for i := range s.robots {
		r := &s.robots[i]
		_, r.Behind = slices.BinarySearch(behind, r.Name)
		worlds[r.World] = s.unplaced[r.World]
	}
	s.unplaced = worlds
	if s.board == nil {
		s.board = blind.NewBoard(rand.Text())
	}
	s.board.SetRobots(s.robots)
}

// renewRobots reports whether it has replaced s.robots. That needs the lock of each session, and
// perhaps of the broker's goroutine, so the previous ones stay for a while unless they are too old to show.
func (s *Supplies) renewRobots(unobserved time.Duration) bool {
	changes := s.Events.Load() + s.Robots.SupplyChanges()
	if s.board != nil && changes == s.changes {
		return false
	}
	return s.collecting.try(s.Network.Running, unobserved > idleAfter, func() func() {
		all := slices.DeleteFunc(s.Robots.Supplies(), func(r blind.Robot) bool { return !s.Network.Reads(r.Name) })
		s.IdentifySkipped(all)
		return func() {
			s.robots = all
			s.changes = changes
		}
	})
}

// refreshUnplaced takes the robots that are unplaced twice in a row, because a new stage does
// not have all poses at once. A late pose always counts, even between two refreshes.
func (s *Supplies) refreshUnplaced(unobserved time.Duration) {
	if unobserved > idleAfter {
		unobserved = 0
	}
	lasting := map[string][]string{}
	for world, before := range s.unplaced {
		s.unplaced[world] = s.Robots.Unplaced(world)
		for _, name := range s.unplaced[world] {
			if _, twice := slices.BinarySearch(before, name); twice {
				lasting[world] = append(lasting[world], name)
			}
		}
		if late := s.Robots.Late(world, unobserved+lateLinger); late != nil {
			lasting[world] = slices.Compact(sorting.Sorted(slices.Values(append(late, lasting[world]...))))
		}
	}
	s.board.SetUnplaced(lasting)
}

// Register registers the question "supplies".
func (s *Supplies) Register() { peers.Handle(s.Network, "supplies", s.answerSupplies) }

// answerSupplies answers another broker's poll, as soon as something has changed.
func (s *Supplies) answerSupplies(ctx context.Context, q *Question) ([]byte, error) {
	for waitEnd := time.Now().Add(untilMultiple(s.Network, supplyWait) - blindEvery/2); ; {
		if changes := s.suppliesSince(q.After); changes.Cursor != q.After || !time.Now().Before(waitEnd) {
			return json.Marshal(changes)
		}
		if !deadline.Pause(ctx, untilMultiple(s.Network, blindEvery)) {
			return nil, ctx.Err()
		}
	}
}

// untilMultiple returns the time until the clock is a multiple of period. Polls that wait for it
// share one wake-up, and one write to each link.
func untilMultiple(network *peers.Network, period time.Duration) time.Duration {
	return period - (time.Duration(network.Now())*time.Microsecond)%period
}

// The beginnings of a poll and of its answer in JSON, by which brokers on their route recognize them.
const (
	QuestionPrefix = `{"robots":null,"supplies":`
	AnswerPrefix   = `{"epoch":`
)

// Question asks a broker for the changes of its supplies.
type Question struct {
	peers.Scope
	After blind.Cursor `json:"supplies"`
}

// NewQuestion asks for the changes after a cursor.
func NewQuestion(c blind.Cursor) *Question {
	return &Question{After: c}
}

// AskSupplies polls a broker once, and returns how long to wait before the next time.
func AskSupplies(ctx context.Context, network *peers.Network, id api.BrokerID, c blind.Cursor) (changes blind.Changes, wait time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, supplyWait+peers.ListTime)
	defer cancel()
	body, err := network.Ask(ctx, id, "", NewQuestion(c))
	if err != nil {
		return changes, 0, err
	}
	err = json.Unmarshal(body, &changes)
	return changes, untilMultiple(network, blindEvery/2), err
}
