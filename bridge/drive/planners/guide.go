// Package planners starts and ends the goals of a robot's guides: the planners and obstacle
// avoiders that drive its base by themselves. Player has no message that cancels a goal,
// so each driver needs its own procedure. See DESIGN.md.
package planners

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

const (
	wavefront = "wavefront"
	vfh       = "vfh"
	snd       = "snd"
)

// avoiders are the drivers whose position2d device drives another one to a goal.
var avoiders = []string{vfh, "nd", snd, "goto"}

const (
	startTime  = time.Second            // for a running driver to be opened and to report
	reportTime = 600 * time.Millisecond // for a planner's next state; wavefront needs 0.3 s
)

// Link is the connection to the robot's Player server.
type Link interface {
	Send(ctx context.Context, a player.Addr, subtype uint8, cmd any) error
	Request(ctx context.Context, a player.Addr, subtype uint8, req, resp any) error
	// Wake opens a dormant device for the rest of the connection.
	Wake(ctx context.Context, a player.Addr) error
}

// Is reports whether a device is a guide.
func Is(a player.Addr, driver string) bool {
	return a.Interf == player.InterfacePlanner || a.Interf == player.InterfacePosition2D && slices.Contains(avoiders, driver)
}

// Set is the guides of one robot on one connection. It is safe for concurrent use, but
// calls of Start, Arrival, Recall and Park must not overlap.
type Set struct {
	Outcomes *Outcomes // required

	mu      sync.Mutex
	guides  []*guide
	changed chan struct{} // closed when a guide reports or opens; nil: nobody waits
}

type guide struct {
	addr player.Addr
	status

	// These belong to the operation in flight.
	running bool // it has a goal of ours that has not ended
	vetted  bool // it has been enabled on this connection, so its state shows whether it has a goal
	parking bool // it was enabled with a parking goal, and has not reached it
}

// status is the part of a guide that Set.mu guards.
type status struct {
	driver   string
	dormant  bool
	since    time.Time // when it was listed or opened
	reports  int
	state    iface.PlannerData // of an avoider, only Pos
	disabled bool              // by Recall
	pausedBy string            // the program that disabled it
}

// active reports whether a planner has waypoints left.
func (s status) active() bool { return isActive(s.state) }

// Add notes a guide, or a change of one.
func (s *Set) Add(a player.Addr, driver string, dormant bool) {
	s.update(s.guide(a), func(g *status) {
		if g.since.IsZero() || g.dormant != dormant {
			g.since = time.Now()
		}
		g.driver, g.dormant = driver, dormant
	})
}

// Observe takes a reading of a guide.
func (s *Set) Observe(a player.Addr, payload any) {
	switch p := payload.(type) {
	case *iface.PlannerData:
		s.update(s.guide(a), func(g *status) { g.state, g.reports = *p, g.reports+1 })
	case *iface.Position2DData:
		s.update(s.guide(a), func(g *status) { g.state.Pos, g.reports = p.Pos, g.reports+1 })
	}
}

// Addrs returns the guides.
func (s *Set) Addrs() []player.Addr {
	var all []player.Addr
	for _, g := range s.all() {
		all = append(all, g.addr)
	}
	return all
}

// Dormant reports whether a goal for the device would start its driver, and so the motors.
func (s *Set) Dormant(a player.Addr) bool {
	return slices.ContainsFunc(s.all(), func(g *guide) bool { return g.addr == a && s.status(g).dormant })
}

// AssumeGoal makes the next Recall end a goal that no report has shown. It must not overlap an operation.
func (s *Set) AssumeGoal(a player.Addr) { s.guide(a).running = true }

// TakesOdometry reports whether a planner's driver takes goals in odometry instead of on the map.
func TakesOdometry(driver string) bool { return driver == vfh }

// Driver returns the name of a guide's driver.
func (s *Set) Driver(a player.Addr) string { return s.status(s.guide(a)).driver }

// Offline reports whether a device is wavefront's second planner, which only computes
// paths. Unlike the first, it never reports a state.
func (s *Set) Offline(a player.Addr) bool {
	var silent, other bool
	for _, g := range s.all() {
		if st := s.status(g); st.driver == wavefront {
			silent, other = silent || g.addr == a && st.reports == 0, other || g.addr != a && st.reports > 0
		}
	}
	return silent && other
}

// Switch notes that a Player program enables or disables a planner. It reports false if
// the request must not be sent, because it would revive a goal that has ended. The planner
// is enabled later, once that is safe.
func (s *Set) Switch(a player.Addr, program string, enable bool) (send bool) {
	s.update(s.guide(a), func(g *status) {
		if g.pausedBy, send = program, !enable || !g.disabled; enable {
			g.pausedBy = ""
		}
	})
	s.Outcomes.update(a, func(o *outcome) { o.paused = !enable })
	return send
}

func (s *Set) guide(a player.Addr) *guide {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.IndexFunc(s.guides, func(g *guide) bool { return g.addr == a })
	if i < 0 {
		i, s.guides = len(s.guides), append(s.guides, &guide{addr: a})
	}
	return s.guides[i]
}

func (s *Set) all() []*guide {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.guides)
}

func (s *Set) status(g *guide) status {
	s.mu.Lock()
	defer s.mu.Unlock()
	return g.status
}

func (s *Set) update(g *guide, change func(*status)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&g.status)
	if s.changed != nil {
		close(s.changed)
		s.changed = nil
	}
}

// await waits until a guide's status satisfies a condition, and reports whether it does.
// A zero limit leaves the end to ctx.
func (s *Set) await(ctx context.Context, g *guide, limit time.Time, holds func(status) bool) (status, bool) {
	if !limit.IsZero() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, limit)
		defer cancel()
	}
	for {
		s.mu.Lock()
		if s.changed == nil {
			s.changed = make(chan struct{})
		}
		st, changed := g.status, s.changed
		s.mu.Unlock()
		if holds(st) {
			return st, true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return st, false
		}
	}
}

// next waits for a guide's next report.
func (s *Set) next(ctx context.Context, g *guide) (status, bool) {
	seen := s.status(g).reports
	return s.await(ctx, g, time.Now().Add(reportTime), func(st status) bool { return st.reports > seen })
}

func refused(err error) bool {
	var nack *client.NackError
	return errors.As(err, &nack)
}

// answered returns nil for a refusal, which completes a round trip as well.
func answered(err error) error {
	if refused(err) {
		return nil
	}
	return err
}

func enable(ctx context.Context, l Link, g *guide, on bool) error {
	req := &iface.PlannerEnableReq{}
	if on {
		req.State = 1
	}
	return l.Request(ctx, g.addr, iface.ReqPlannerEnable, req, nil)
}

func distance(a, b iface.Pose2D) float64 { return math.Hypot(a.Px-b.Px, a.Py-b.Py) }
