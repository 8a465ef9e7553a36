package rosgraph

import (
	"sync"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/extensions/ros/messages"
	"callboard/subscribe/protocol"
)

const (
	// clockTimeout bounds the wait for the first reading. The client's commands wait too.
	clockTimeout = 500 * time.Millisecond
	// clockUpkeep is how often readings are acknowledged and the robot is chosen again.
	clockUpkeep = 100 * time.Millisecond
)

// simClock follows the readings of one simulated robot, from the first request for the
// time until the last member leaves. It is the clientapi.Outbox of its own connection,
// because a client may not be allowed to subscribe.
type simClock struct {
	mu      sync.Mutex
	time    float64           // s
	unacked map[string]uint64 // by source
	ready   chan struct{}     // nil while stopped; closed by the first reading or the timeout
	release func()            // closes ready
}

// Now returns ROS time without blocking: simulated time if /use_sim_time is true,
// otherwise wall time. As in ROS, simulated time is 0 until it is known.
// It must not run concurrently with Begin.
func (m *Member) Now() messages.Stamp {
	if !m.Snapshot().hasClock() {
		return Now()
	}
	now, _ := m.graph.simTime()
	if m.seen > now && m.seen < now+setBack { // the client got this step before the clock did
		now = m.seen
	}
	return messages.StampOf(now)
}

// AwaitClock waits briefly until Now knows the time. Notify and Send must not call it.
func (m *Member) AwaitClock() {
	if m.Snapshot().hasClock() {
		_, ready := m.graph.simTime()
		<-ready
	}
}

func (s *Snapshot) hasClock() bool { return s.topics["/clock"] != nil }

// timekeeper returns the robot whose base supplies simulated time, or nil.
func (s *Snapshot) timekeeper() *Robot {
	for _, r := range s.Robots {
		if r.Up && r.Start != nil && r.base != nil && !r.base.published {
			return r
		}
	}
	return nil
}

// simTime reads the clock, and starts it if necessary.
func (g *Graph) simTime() (now float64, ready <-chan struct{}) {
	c := &g.clock
	c.mu.Lock()
	stopped := c.ready == nil
	if stopped {
		first := make(chan struct{})
		c.ready, c.release = first, sync.OnceFunc(func() { close(first) })
		time.AfterFunc(clockTimeout, c.release)
	}
	now, ready = c.time, c.ready
	c.mu.Unlock()
	if stopped {
		g.mu.Lock()
		defer g.mu.Unlock()
		if !g.closed {
			g.running.Go(g.runClock)
		}
	}
	return now, ready
}

func (g *Graph) runClock() {
	ticker := time.NewTicker(clockUpkeep)
	defer ticker.Stop()
	tick := func() bool {
		select {
		case <-ticker.C:
			return g.watched()
		case <-g.context.Done():
			return false
		}
	}
	for needed := true; needed; needed = g.watched() && tick() {
		if r := g.Snapshot().timekeeper(); r != nil {
			if err := g.followClock(r, tick); err != nil {
				g.log.Debug("cannot follow simulated time", "robot", r.Name, "error", err)
			}
		}
	}
	g.clock.mu.Lock()
	defer g.clock.mu.Unlock()
	g.clock.ready = nil
}

// followClock reads the time from r until the snapshot changes or tick returns false.
func (g *Graph) followClock(r *Robot, tick func() bool) error {
	ctx, broker := g.context, g.config.Broker
	g.clock.takeUnacked() // of an earlier connection
	conn := broker.Connect(&g.clock, "ROS clock")
	defer broker.Disconnect(conn, clientapi.Ending{Closed: true, Goodbye: true})
	if err := broker.Hello(ctx, conn, protocol.Hello{}, everything); err != nil {
		return err
	}
	if err := broker.Subscribe(ctx, conn, protocol.Subscribe{Subscription: protocol.Subscription{
		ID: "clock", Condition: "true", Keep: protocol.KeepLatest, Initial: true, // the world may be paused
		Robots: []string{r.Name}, Devices: []string{address{r.base.Interface, r.base.Index}.String()},
	}}); err != nil {
		return err
	}
	for tick() && g.Snapshot().Robot(r.Name) == r {
		for source, num := range g.clock.takeUnacked() {
			if err := broker.Ack(ctx, conn, protocol.Ack{Op: protocol.OpAck, Source: source, Num: num}); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *simClock) takeUnacked() map[string]uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	taken := c.unacked
	c.unacked = map[string]uint64{}
	return taken
}

func (c *simClock) Notify(n protocol.Notify, _ time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.time, c.unacked[n.Source] = n.Time, n.Seq
	c.release()
}

func (c *simClock) NotifySoon(n protocol.Notify, decoded time.Time) { c.Notify(n, decoded) }
func (*simClock) Flush()                                            {}
func (*simClock) Send(any)                                          {}
func (*simClock) Close(protocol.Code, string)                       {}

// ReadingTime returns the time of the notification given to Begin.
func (m *Member) ReadingTime() messages.Stamp { return messages.StampOf(m.notify.Time) }
