package hosting

import (
	"context"
	"slices"
	"time"

	"callboard/bridge/node/hostapi"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/published"
	"callboard/internal/deadline"
	"callboard/internal/sorting"
)

const (
	shareEach       = 5       // heartbeats, after which an unchanged replica is sent again
	maxReplicaBytes = 4 << 20 // of all that a broker keeps
)

// replica lets another broker take a published robot over, with its lasting events.
type replica struct {
	storedRobot
	Host   api.BrokerID `json:"host"`
	At     int64        `json:"at"` // µs, by the host's clock
	Events []event      `json:"events,omitempty"`

	receivedAt  time.Time
	reachableAt time.Time // when its host last was
	bytes       int
}

func (r *replica) size() int {
	const overhead = 512
	bytes := overhead + len(r.Robot) + len(r.World)
	for _, e := range r.Events {
		bytes += overhead + len(e.Reading.Body) + 8*len(e.Reading.Bearings)
	}
	return bytes
}

// runReplicas sends replicas, and adopts those of unreachable brokers, until ctx ends.
func (s *Service) runReplicas(ctx context.Context) {
	for deadline.Pause(ctx, s.config.Heartbeat) {
		for s.network.IsLinked() && deadline.Pause(ctx, probeEach) {
			s.mu.Lock()
			robots := sorting.Keys(s.watched)
			s.mu.Unlock()
			s.share(ctx, robots...)
			s.adoptStranded(ctx)
		}
	}
}

// acceptAndShare is accept. If the parcel replaces another program's event, other brokers learn
// that before the reply, because that program still vouches for its own.
func (s *Service) acceptAndShare(ctx context.Context, p *parcel, previous *hostapi.Claim) (outcomes, error) {
	results, err := s.accept(ctx, p, previous)
	if p.changesPublisher && s.network.IsLinked() {
		s.share(ctx, p.Robot)
	}
	return results, err
}

// share sends the replicas that are due to all reachable brokers.
func (s *Service) share(ctx context.Context, robots ...string) {
	for len(robots) > 0 {
		q := &Question{}
		for bytes := 0; len(robots) > 0 && bytes < maxParcelBytes; robots = robots[1:] {
			if due := s.dueReplica(robots[0]); due != nil {
				q.Replicas = append(q.Replicas, *due)
				bytes += due.size()
			}
		}
		if q.Replicas != nil {
			within, cancel := context.WithTimeout(ctx, probeEach)
			pollAll[struct{}](within, s.network, func(api.BrokerID) *Question { return q })
			cancel()
		}
	}
}

func (s *Service) dueReplica(robot string) *replica {
	h := s.lockHost(robot)
	defer s.unlockHost(h)
	isWatched := slices.ContainsFunc(h.statuses, func(d published.Status) bool { return d.IsWatched })
	if !s.robots.IsPublished(robot) || !isWatched && h.sharedAt.IsZero() {
		return nil
	}
	r := &replica{storedRobot: storedRobot{Robot: robot, World: h.world, Turn: s.TurnOf(robot), Members: h.members}, Host: s.config.ID}
	var ids []readingID
	for _, d := range h.statuses {
		last := h.events[d.Device]
		if last != nil && last.isLasting && last.Reading.ID != 0 && !s.hasRival(h, last) {
			r.Events = append(r.Events, *last)
			ids = append(ids, last.id())
		}
	}
	if slices.Equal(ids, h.shared) && time.Since(h.sharedAt) < shareEach*s.config.Heartbeat {
		return nil
	}
	h.shared = ids
	h.sharedAt = time.Now()
	r.At = s.config.Clock.Micro()
	return r
}

// hasRival reports whether another running program publishes an event's device. It could replace
// the event while the host is cut off.
func (s *Service) hasRival(h *host, e *event) bool {
	for session, one := range h.publishers {
		isRunning := one.liveness(s.config.Heartbeat, true) != published.Detached
		if session != e.Session && isRunning && slices.Contains(one.devices, e.Reading.Addr().String()) {
			return true
		}
	}
	return false
}

func (s *Service) keepReplicas(all []replica) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range all {
		old := s.replicas[r.Robot]
		wasOvertaken := old != nil && (r.Turn < old.Turn || r.Turn == old.Turn && r.At < old.At)
		if wasOvertaken { // or the host's clock was set back, so neither is known to be the later
			old.Events = nil
			continue
		}
		s.dropReplica(r.Robot)
		r.Events = slices.DeleteFunc(r.Events, func(e event) bool { return e.Reading == nil })
		for i := range r.Events {
			r.Events[i].ArrivedAt += s.config.Clock.Micro() - r.At
		}
		r.receivedAt = time.Now()
		r.reachableAt = r.receivedAt
		r.bytes = r.size()
		if s.replicaBytes+r.bytes <= maxReplicaBytes && s.TurnOf(r.Robot) < r.Turn {
			s.replicas[r.Robot] = &r
			s.replicaBytes += r.bytes
		}
	}
}

// dropReplica requires Service.mu.
func (s *Service) dropReplica(robot string) {
	if old := s.replicas[robot]; old != nil {
		s.replicaBytes -= old.bytes
		delete(s.replicas, robot)
	}
}

// takeReplicated removes a device's event from its replica, and returns its id, which is zero without one.
func (s *Service) takeReplicated(robot string, device published.Device) (id readingID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.replicas[robot]
	if r == nil {
		return id
	}
	if i := slices.IndexFunc(r.Events, func(e event) bool { return e.Reading.Device() == device }); i >= 0 {
		id = r.Events[i].id()
		r.Events = slices.Concat(r.Events[:i], r.Events[i+1:]) // listStranded shares the old slice
	}
	return id
}

// listStranded returns the replicas of unreachable hosts, and drops those that a host no longer sends.
func (s *Service) listStranded(ctx context.Context) (stranded []replica) {
	s.mu.Lock()
	isEmpty := len(s.replicas) == 0
	s.mu.Unlock()
	if isEmpty {
		return nil
	}
	reachable := s.network.Reachable(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	for robot, r := range s.replicas {
		if slices.Contains(reachable, r.Host) {
			r.reachableAt = time.Now()
		}
		if r.reachableAt.Sub(r.receivedAt) > 3*shareEach*s.config.Heartbeat {
			s.dropReplica(robot)
		} else if time.Since(r.reachableAt) >= moveAfter {
			stranded = append(stranded, *r)
		}
	}
	return stranded
}

func (s *Service) adoptStranded(ctx context.Context) {
	for _, r := range s.listStranded(ctx) {
		for _, e := range r.Events {
			e.Session = s.findVoucher(ctx, r.Robot, &e)
			if e.Session == "" || !s.mayAdopt(ctx, &r) {
				continue
			}
			if err := s.adopt(&r, &e); err != nil {
				s.config.Logger.Error("cannot take a published robot over", "robot", r.Robot, "error", err)
			}
		}
	}
}

func (s *Service) mayAdopt(ctx context.Context, r *replica) bool {
	if s.robots.Reads(r.Robot) {
		return s.robots.IsPublished(r.Robot) // it has moved with another device
	}
	claim := s.network.Claim(ctx, r.Robot)
	isLatest := claim.Broker == "" || claim.IsPublished && claim.Turn <= r.Turn
	return isLatest && s.findReader(ctx, r.Robot) == ""
}

// adopt hosts a replica's robot with an event in doubt, as after a restart.
func (s *Service) adopt(r *replica, e *event) error {
	h := s.lockHost(r.Robot)
	defer s.unlockHost(h)
	device := e.Reading.Device()
	if s.takeReplicated(r.Robot, device) != e.id() || h.events[device] != nil {
		return nil // a later reading has arrived
	}
	if err := s.reserve(h, e.Session, e.Reading); err != nil {
		return err
	}
	if !s.robots.Reads(r.Robot) {
		s.turns.Store(r.Robot, overlay.PublishedTurn(api.Instant(s.config.Clock.Micro()), r.Turn))
		if err := s.robots.PlacePublished(r.Robot, r.World); err != nil {
			return err
		}
	}
	for _, member := range r.Members {
		s.robots.Publishers().Watch(r.Robot, member, true)
	}
	s.robots.Publishers().Watch(r.Robot, device, false)
	e.Reading.Delay = 0
	s.notePublisher(h, &parcel{Session: e.Session, Edge: s.config.ID}, e.Reading)
	e.isLasting = true
	e.isDoubted = true
	h.events[device] = e
	s.storeEvent(r.Robot, e)
	s.mirror(h)
	return nil
}
