package hosting

import (
	"slices"
	"time"

	"callboard/bridge/node/hostapi"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/published"
	"callboard/internal/longlock"
	"callboard/player"
	"callboard/subscribe/protocol"
	"callboard/subscribe/proximity"
)

// host holds the publishers of one of this broker's robots.
type host struct {
	robot string

	mu         longlock.Mutex        // held while a parcel is accepted
	publishers map[string]*publisher // by session
	contested  time.Time             // since when another broker wants the name; zero: none does
	removed    bool
	memory     int64                 // bytes
	devices    map[player.Addr]int64 // bytes of each
	events     map[published.Device]*event
	statuses   []published.Status
	shared     []readingID // the events of the latest replica
	sharedAt   time.Time

	// A published robot, as it is stored.
	isStored bool
	world    string
	members  []published.Device
	spells   []proximity.Spell
}

// findHost finds or adds a robot's host.
func (s *Service) findHost(robot string) *host {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.hosts[robot] == nil {
		s.hosts[robot] = &host{robot: robot, publishers: map[string]*publisher{}, events: map[published.Device]*event{}}
	}
	return s.hosts[robot]
}

// lockHost returns a robot's host, locked.
func (s *Service) lockHost(robot string) *host {
	for {
		h := s.findHost(robot)
		h.mu.Lock()
		if !h.removed {
			return h
		}
		h.mu.Unlock()
	}
}

// unlockHost unlocks a host. Without publishers and members it is forgotten, and so is a published robot.
func (s *Service) unlockHost(h *host) {
	defer h.mu.Unlock()
	if len(h.publishers)+len(h.members) > 0 {
		return
	}
	if s.robots.IsPublished(h.robot) {
		s.robots.RemovePublished(h.robot)
		s.broker.Commit(hostapi.Change{Robot: h.robot, IsRemoved: true})
	}
	h.removed = true
	s.deleteRobot(h)
	s.turns.Delete(h.robot)
	s.charge(h, -h.memory, false)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.hosts, h.robot)
	delete(s.watched, h.robot)
}

func (s *Service) setWatched(robot string, isWatched bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !isWatched {
		delete(s.watched, robot)
		return
	}
	if len(s.watched) == 0 {
		s.checkSoon()
	}
	s.watched[robot] = true
}

func (h *host) publisher(session string) *publisher {
	if h.publishers[session] == nil {
		h.publishers[session] = &publisher{}
	}
	return h.publishers[session]
}

func (h *host) watches(device string) bool {
	return slices.ContainsFunc(h.statuses, func(d published.Status) bool { return d.IsWatched && d.String() == device })
}

// notePublisher records that a parcel's session publishes a device.
func (s *Service) notePublisher(h *host, p *parcel, x *published.Reading) {
	one := h.publisher(p.Session)
	if one.edge != p.Edge && one.edge != "" {
		s.doubtEvents(h, p.Session)
	}
	one.noteAttached(p.Edge, x.Delay > published.MaxLag)
	p.isOvertaken = s.isRemoteDate(p.Edge, p.Date) && one.date.Incarnation == p.Date.Incarnation && p.Date.Time < one.date.Time
	if !p.isOvertaken {
		one.date = p.Date
	}
	device := x.Addr().String()
	if slices.Contains(one.devices, device) {
		return
	}
	one.devices = append(one.devices, device)
	stored := storedPublisher{Robot: h.robot, Device: device, Session: p.Session, IsPublished: s.robots.IsPublished(h.robot)}
	s.storeLater(api.SpacePublishers, publisherKey(h.robot, device, p.Session), api.EncodeValue(stored))
}

func (s *Service) dropPublisher(h *host, session string) {
	s.dropEvents(h, func(e *event) bool { return e.Session == session })
	for _, device := range h.publishers[session].devices {
		s.storeLater(api.SpacePublishers, publisherKey(h.robot, device, session), "")
	}
	delete(h.publishers, session)
	s.charge(h, -PublisherMemory, false)
}

// evict drops all publishers and members of a robot that is forgotten, or whose name belongs elsewhere.
func (s *Service) evict(h *host) {
	for session := range h.publishers {
		s.dropPublisher(h, session)
	}
	h.members = nil
	s.robots.KeepPublished(h.robot, nil)
}

// Forget carries out that command for a robot of this broker.
func (s *Service) Forget(robot string) (dropped protocol.Forgotten, isUp bool) {
	h := s.lockHost(robot) // no reading is published meanwhile
	defer s.unlockHost(h)
	dropped, isUp = s.robots.Memory().Forget(robot)
	s.dropEvents(h, func(e *event) bool { return slices.Contains(dropped.Devices, e.Reading.Addr().String()) })
	s.mirror(h)
	if !isUp && s.robots.IsPublished(robot) && !s.robots.Publishers().IsDeclared(robot) {
		s.evict(h)
		dropped.Robot = true
	}
	return dropped, isUp
}
