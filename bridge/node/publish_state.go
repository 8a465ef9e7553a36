package node

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/internal/longlock"
	"callboard/bridge/internal/published"
	"callboard/bridge/overlay"
	"callboard/bridge/robots"
	"callboard/player"
)

// publishing is a broker's state of published readings. Receipts and publishers are stored.
type publishing struct {
	heartbeat, sessionTime time.Duration

	stored  map[string]uint64 // restored records, until ready
	ready   chan struct{}     // closed once readings can be accepted
	ctx     context.Context   // of the workers; valid once ready
	workers sync.WaitGroup
	check   chan struct{}                 // holds one: a publisher has disconnected
	stalled atomic.Pointer[chan struct{}] // the backpressure that publishers no longer wait for

	mu     sync.Mutex // taken last
	ledger published.Ledger
	memory int64            // bytes of all hosts
	hosts  map[string]*host // by robot
	busy   map[string]int   // workers, by session
}

func newPublishing(heartbeat, session overlay.Duration) publishing {
	return publishing{
		heartbeat: time.Duration(heartbeat) * time.Microsecond, sessionTime: time.Duration(session) * time.Microsecond,
		stored: map[string]uint64{}, ready: make(chan struct{}), check: make(chan struct{}, 1), hosts: map[string]*host{}, busy: map[string]int{},
	}
}

// host holds the publishers of one of this broker's robots.
type host struct {
	robot string

	mu         longlock.Mutex        // held while a parcel is accepted
	publishers map[string]*publisher // by session
	contested  time.Time             // since when another broker wants the name; zero: none does
	removed    bool
	memory     int64                 // bytes
	devices    map[player.Addr]int64 // bytes of each
}

// publisher is a session that has published for a robot.
type publisher struct {
	edge    overlay.BrokerID // where it was last found; "" after a restart
	seen    time.Time        // when it was last connected
	devices []string
	away    bool
}

// The value of a publisher's record says what kind its robot is.
const (
	ofPlayerRobot    = 1
	ofPublishedRobot = 2
)

// publisherKey cannot equal a receipt's key. Names of robots and devices have no tabs.
func publisherKey(robot, device, session string) string {
	return robot + "\t" + device + "\t" + session
}

// storePublishing runs in the broker's goroutine.
func (n *Node) storePublishing(key string, value uint64) {
	n.broker.StorePublishing(key, value)
	n.countPublishing()
	n.stepped = true
}

func (n *Node) storeLater(key string, value uint64) {
	n.queue.must(item{ask: func() { n.storePublishing(key, value) }})
}

func (n *Node) deleteReceipts(all []*published.Receipt) {
	for _, r := range all {
		n.storeLater(r.Key(), 0)
	}
}

func (p *publishing) restore(records []overlay.Record) {
	for _, r := range records {
		if key, value, ok := overlay.ParsePublishing(r); ok {
			if p.stored[key] = value; value == 0 {
				delete(p.stored, key)
			}
		}
	}
}

// resumePublishing takes over the receipts and publishers of an earlier incarnation.
func (n *Node) resumePublishing() {
	p := &n.publishing
	p.ledger.Limit = n.config.Overlay.Memory / receiptShare
	grace := time.Now().Add(3 * p.heartbeat) // for clients and links to reconnect
	for _, key := range slices.SortedFunc(maps.Keys(p.stored), func(a, b string) int { return cmp.Compare(p.stored[a], p.stored[b]) }) {
		if r := published.ParseReceipt(key, p.stored[key]); r != nil {
			p.mu.Lock()
			n.deleteReceipts(p.ledger.Add(r))
			p.mu.Unlock()
		} else if parts := strings.SplitN(key, "\t", 3); len(parts) == 3 {
			robot, device, session := parts[0], parts[1], parts[2]
			if p.stored[key] == ofPublishedRobot && !n.robots.Reads(robot) && n.robots.AddPublished(robot) == nil {
				n.Robot(robots.Event{Robot: robot})
			}
			h := p.lockHost(robot)
			if h.memory == 0 {
				n.charge(h, robotMemory, false)
			}
			if h.publishers[session] == nil {
				n.charge(h, publisherMemory, false)
			}
			one := h.publisher(session)
			one.seen, one.devices = grace, append(one.devices, device)
			n.unlockHost(h)
		}
	}
	p.stored = nil
	n.robots.RemovePublished(slices.DeleteFunc(n.robots.Published(), func(robot string) bool { return p.hosts[robot] != nil })...)
}

func (n *Node) awaitPublishing(ctx context.Context) error {
	select {
	case <-n.publishing.ready:
		return nil
	case <-n.queue.ended:
		return errStopped
	case <-ctx.Done():
		return ctx.Err()
	}
}

// lockHost returns a robot's host, locked.
func (p *publishing) lockHost(robot string) *host {
	for {
		p.mu.Lock()
		h := p.hosts[robot]
		if h == nil {
			h = &host{robot: robot, publishers: map[string]*publisher{}}
			p.hosts[robot] = h
		}
		p.mu.Unlock()
		if h.mu.Lock(); !h.removed {
			return h
		}
		h.mu.Unlock()
	}
}

// unlockHost unlocks a host. Without publishers it is forgotten, and so is a published robot.
func (n *Node) unlockHost(h *host) {
	defer h.mu.Unlock()
	if len(h.publishers) > 0 {
		return
	}
	if n.robots.IsPublished(h.robot) {
		n.robots.RemovePublished(h.robot)
		n.names.Delete(h.robot)
	}
	h.removed = true
	n.charge(h, -h.memory, false)
	n.publishing.mu.Lock()
	defer n.publishing.mu.Unlock()
	delete(n.publishing.hosts, h.robot)
}

func (h *host) publisher(session string) *publisher {
	if h.publishers[session] == nil {
		h.publishers[session] = &publisher{}
	}
	return h.publishers[session]
}

// notePublisher records that a parcel's session publishes a device.
func (n *Node) notePublisher(h *host, p *parcel, device string) {
	one := h.publisher(p.Session)
	if one.edge, one.seen, one.away = p.Edge, time.Now(), false; slices.Contains(one.devices, device) {
		return
	}
	one.devices = append(one.devices, device)
	kind := uint64(ofPlayerRobot)
	if n.robots.IsPublished(h.robot) {
		kind = ofPublishedRobot
	}
	n.storeLater(publisherKey(h.robot, device, p.Session), kind)
}

func (n *Node) dropPublisher(h *host, session string) {
	for _, device := range h.publishers[session].devices {
		n.storeLater(publisherKey(h.robot, device, session), 0)
	}
	delete(h.publishers, session)
	n.charge(h, -publisherMemory, false)
}

// evict drops all publishers of a robot whose name belongs elsewhere.
func (n *Node) evict(h *host) {
	for session := range h.publishers {
		n.dropPublisher(h, session)
	}
	n.robots.KeepPublished(h.robot, nil)
}
