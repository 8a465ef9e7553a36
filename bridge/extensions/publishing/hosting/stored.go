package hosting

import (
	"cmp"
	"slices"
	"time"

	"callboard/bridge/node/hostapi"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/bridge/robots/published"
	"callboard/internal/sorting"
	"callboard/subscribe/proximity"
)

// spaces are those of publishing.
var spaces = []api.Space{api.SpacePublished, api.SpacePublishers, api.SpaceEvents, api.SpaceReceipts, api.SpaceMisses, api.SpaceHandovers}

// storedPublisher says that a session publishes a device. It is stored under its publisherKey.
type storedPublisher struct {
	Robot       string `json:"robot"`
	Device      string `json:"device"`
	Session     string `json:"session"`
	IsPublished bool   `json:"published,omitempty"` // the robot has no Player server
}

// storedEvent is an event that is lasting and confirmed. It is stored under its robot and device.
type storedEvent struct {
	Robot string `json:"robot"`
	Event *event `json:"event"`
}

// storedRobot is a published robot. It is stored under its name.
type storedRobot struct {
	Robot   string             `json:"robot"`
	World   string             `json:"world,omitempty"`
	Turn    api.Turn           `json:"turn,omitempty"`
	Members []published.Device `json:"members,omitempty"`
	Spells  []proximity.Spell  `json:"spells,omitempty"`
}

// event is the latest reading of a device.
type event struct {
	Session   string             `json:"session"`
	Edge      api.BrokerID       `json:"edge"`             // that delivered it
	Stream    uint64             `json:"stream,omitempty"` // the scope of the reading's id
	ArrivedAt int64              `json:"arrived_at"`       // µs, Unix
	Reading   *published.Reading `json:"reading"`

	isLasting   bool
	isStored    bool
	storedAt    int64     // the ArrivedAt in the store
	missedSince time.Time // zero unless a broker reports a later reading
	isDoubted   bool      // its session may have visited brokers that have yet to answer
	doubtedAt   time.Time

	isUnstoredRepeat bool // the store has an earlier, equal reading

	mayBeFromBackup bool // it was read from the store, and is still in doubt
	isDisowned      bool // its program's last reading is one that the store lacks
}

// publisherKey names a session that publishes a device. Names of robots and devices have no tabs.
func publisherKey(robot, device, session string) string {
	return api.JoinKey(robot, device, session)
}

// storeLater stores a value, or with "" deletes its key.
func (s *Service) storeLater(space api.Space, key, value string) {
	var change hostapi.Change
	change.Put(space, key, value)
	s.broker.Commit(change)
}

// putEvent adds an event to a change. One with an infinite number is not stored, and only deletes its predecessor.
func putEvent(c *hostapi.Change, robot string, e *event) {
	value := api.EncodeValue(storedEvent{Robot: robot, Event: e})
	c.Put(api.SpaceEvents, e.key(robot), value)
	e.isStored = value != ""
}

func (e *event) key(robot string) string { return api.JoinKey(robot, e.Reading.Addr().String()) }

func (s *Service) storeEvent(robot string, e *event) {
	var change hostapi.Change
	putEvent(&change, robot, e)
	s.broker.Commit(change)
}

func (s *Service) deleteEvent(robot string, e *event) {
	if e.isStored {
		e.isStored = false
		s.storeLater(api.SpaceEvents, e.key(robot), "")
	}
}

func (s *Service) deleteRobot(h *host) {
	if h.isStored {
		h.isStored = false
		s.storeLater(api.SpacePublished, h.robot, "")
	}
}

func (s *Service) deleteReceipts(all []*published.Receipt) {
	for _, r := range all {
		s.storeLater(api.SpaceReceipts, r.Key(), "")
	}
}

// Restore takes records of an earlier incarnation.
func (s *Service) Restore(records []api.Record) { s.stored.Restore(records, spaces...) }

// decode returns restored values, and logs those that it cannot read.
func decode[T any](s *Service, values api.Values) []T {
	decoded, unread := api.DecodeValues[T](values)
	if unread != nil {
		s.config.Logger.Error("a stored value of publishing cannot be read; publish the robots' states again", "error", unread)
	}
	return decoded
}

// RestoreTurns makes TurnOf valid for the robots that a standby has followed. Call it after the last Restore.
func (s *Service) RestoreTurns() {
	for _, robot := range decode[storedRobot](s, s.stored[api.SpacePublished]) {
		s.turns.Store(robot.Robot, robot.Turn)
	}
}

// Resume takes over the restored receipts, robots and publishers. It must precede the first test
// of a rule, which would miss the members. It returns the robots that it has added.
func (s *Service) Resume(local *robots.Robots) (added []string) {
	s.robots = local
	s.mu.Lock()
	s.ledger.Limit = s.config.Memory / receiptShare
	s.mu.Unlock()
	s.resumeDeliveries()
	worlds := s.resumeRobots()
	s.stored = nil
	for _, robot := range sorting.Keys(s.hosts) {
		h := s.lockHost(robot)
		world, isPublished := worlds[robot]
		if isPublished && len(h.publishers)+len(h.members) > 0 && !local.Reads(robot) && local.PlacePublished(robot, world) == nil {
			added = append(added, robot)
		}
		s.resumeHost(h)
		s.unlockHost(h)
	}
	local.RemovePublished(slices.DeleteFunc(local.Published(), func(robot string) bool { return s.hosts[robot] != nil })...)
	return added
}

// resumeDeliveries takes over the restored receipts, misses and handovers.
func (s *Service) resumeDeliveries() {
	for _, stored := range decode[miss](s, s.stored[api.SpaceMisses]) {
		s.resumeMiss(stored)
	}
	for key, value := range s.stored[api.SpaceHandovers] {
		for _, pending := range decode[handover](s, api.Values{key: value}) {
			s.keepHandover(key, &pending)
		}
	}
	receipts := decode[published.Receipt](s, s.stored[api.SpaceReceipts])
	sorting.SortStableFunc(receipts, func(a, b published.Receipt) int { return cmp.Compare(a.At, b.At) })
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range receipts {
		if len(r.IDs) > 0 {
			s.deleteReceipts(s.ledger.Add(&r))
		}
	}
}

// resumeRobots gives the hosts their restored robots, publishers and events. It returns the worlds of the published robots.
func (s *Service) resumeRobots() (worlds map[string]string) {
	worlds = map[string]string{}
	for _, stored := range decode[storedPublisher](s, s.stored[api.SpacePublishers]) {
		one := s.findHost(stored.Robot).publisher(stored.Session)
		one.devices = append(one.devices, stored.Device)
		one.graceEnd = time.Now().Add(3 * s.config.Heartbeat) // for clients and links to reconnect
		if stored.IsPublished {
			worlds[stored.Robot] = ""
		}
	}
	for _, stored := range decode[storedRobot](s, s.stored[api.SpacePublished]) {
		h := s.findHost(stored.Robot)
		h.isStored = true
		h.spells = stored.Spells
		h.members = stored.Members
		worlds[stored.Robot] = stored.World
	}
	for _, stored := range decode[storedEvent](s, s.stored[api.SpaceEvents]) {
		if last := stored.Event; last != nil && last.Reading != nil {
			last.isStored = true
			last.isLasting = true
			last.isDoubted = true
			last.mayBeFromBackup = true
			s.findHost(stored.Robot).events[last.Reading.Device()] = last
		}
	}
	return worlds
}

func (s *Service) resumeHost(h *host) {
	s.charge(h, RobotMemory+int64(len(h.publishers))*PublisherMemory, false)
	if s.robots.IsPublished(h.robot) {
		s.robots.Publishers().RestoreSpells(h.robot, h.spells)
		for _, device := range h.members {
			s.robots.Publishers().Watch(h.robot, device, true)
		}
	}
	s.dropEvents(h, func(e *event) bool { return h.publishers[e.Session] == nil })
	for device := range h.events {
		s.robots.Publishers().Watch(h.robot, device, false)
	}
	s.mirror(h)
}

// mirror brings a host and its stored values up to date with what the robot makes of its devices.
func (s *Service) mirror(h *host) {
	h.statuses = s.robots.Publishers().Statuses(h.robot)
	var members []published.Device
	isWatched := false
	for _, status := range h.statuses {
		isWatched = isWatched || status.IsWatched
		if status.IsMember {
			members = append(members, status.Device)
		}
		last := h.events[status.Device]
		if last == nil || last.isLasting {
			continue
		}
		last.isLasting = status.IsLasting
		if !last.isLasting {
			s.deleteEvent(h.robot, last)
		} else if !last.isStored && last.Reading.ID != 0 {
			s.storeEvent(h.robot, last)
		}
	}
	s.setWatched(h.robot, isWatched && len(h.publishers) > 0)
	if !s.robots.IsPublished(h.robot) { // its own record has the members
		h.members = nil
		s.deleteRobot(h)
		return
	}
	world := s.robots.Publishers().WorldOf(h.robot)
	spells := s.robots.Publishers().Spells(h.robot)
	if !h.isStored || world != h.world || !slices.Equal(members, h.members) || !slices.Equal(spells, h.spells) {
		h.spells = spells
		h.members = members
		h.world = world
		h.isStored = true
		s.storeLater(api.SpacePublished, h.robot, api.EncodeValue(storedRobot{h.robot, world, s.TurnOf(h.robot), members, spells}))
	}
}

func (s *Service) dropEvents(h *host, isDropped func(*event) bool) {
	for device, last := range h.events {
		if isDropped(last) {
			s.deleteEvent(h.robot, last)
			delete(h.events, device)
		}
	}
}
