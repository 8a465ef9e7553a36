package hosting

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/bridge/robots/published"
	"callboard/subscribe/proximity"
)

// The value of a publisher's record says what kind its robot is.
const (
	ofPlayerRobot    = 1
	ofPublishedRobot = 2
)

const (
	robotPrefix = "#published " // starts the key of a storedRobot
	// eventPrefix starts an event that is stored in the place of a session. Earlier releases find no
	// such session and delete the key, so the event cannot outlast the readings that they accept.
	eventPrefix = "#event "
)

// storedRobot is a published robot. Its JSON is stored.
type storedRobot struct {
	Robot   string             `json:"robot"`
	World   string             `json:"world,omitempty"`
	Turn    api.Turn           `json:"turn,omitempty"`
	Members []published.Device `json:"members,omitempty"`
	Spells  []proximity.Spell  `json:"spells,omitempty"`
}

// event is the latest reading of a device. Its JSON is stored if it is lasting and confirmed.
type event struct {
	Session   string             `json:"session"`
	Edge      api.BrokerID       `json:"edge"`             // that delivered it
	Stream    uint64             `json:"stream,omitempty"` // the scope of the reading's id
	ArrivedAt int64              `json:"arrived_at"`       // µs, Unix
	Reading   *published.Reading `json:"reading"`

	isLasting   bool
	key         string    // "" unless it is stored
	storedAt    int64     // the ArrivedAt in key
	missedSince time.Time // zero unless a broker reports a later reading
	isDoubted   bool      // its session may have visited brokers that have yet to answer
	doubtedAt   time.Time

	isUnstoredRepeat bool // key has an earlier, equal reading

	mayBeFromBackup bool // it was read from the store, and is still in doubt
	isDisowned      bool // its program's last reading is one that the store lacks
}

// publisherKey cannot equal a receipt's key. Names of robots and devices have no tabs.
func publisherKey(robot, device, session string) string {
	return robot + "\t" + device + "\t" + session
}

// encodeKey returns "" for a value with an infinite number, which is then not stored.
func encodeKey(prefix string, value any) string {
	encoded, err := json.Marshal(value)
	if err != nil {
		return ""
	}
	return prefix + string(encoded)
}

func decodeKey(key, prefix string, into any) bool {
	encoded, found := strings.CutPrefix(key, prefix)
	return found && json.Unmarshal([]byte(encoded), into) == nil
}

func (s *Service) storeLater(key string, value uint64) {
	if key != "" {
		s.broker.Commit(Change{Writes: []Write{{key, value}}})
	}
}

// replaceKey stores next in the place of a key. Either may be "".
func (s *Service) replaceKey(key *string, next string) {
	if *key != next {
		var change Change
		change.write(next, 1)
		change.write(*key, 0)
		s.broker.Commit(change)
		*key = next
	}
}

func (s *Service) deleteReceipts(all []*published.Receipt) {
	for _, r := range all {
		s.storeLater(r.Key(), 0)
	}
}

// Restore takes records of an earlier incarnation.
func (s *Service) Restore(records []api.Record) {
	for _, r := range records {
		key, value, ok := overlay.ParsePublishing(r)
		if ok && value == 0 {
			delete(s.stored, key)
		} else if ok {
			s.stored[key] = value
		}
	}
}

// StoredKeys returns the restored keys, including those of other parts of the broker. Call it before Resume.
func (s *Service) StoredKeys() []string { return slices.Sorted(maps.Keys(s.stored)) }

// RestoreTurns makes TurnOf valid for the robots that a standby has followed. Call it after the last Restore.
func (s *Service) RestoreTurns() {
	for key := range s.stored {
		var robot storedRobot
		if decodeKey(key, robotPrefix, &robot) {
			s.turns.Store(robot.Robot, robot.Turn)
		}
	}
}

// Resume takes over the restored receipts, robots and publishers. It must precede the first test
// of a rule, which would miss the members. It returns the robots that it has added.
func (s *Service) Resume(local *robots.Robots) (added []string) {
	s.robots = local
	s.mu.Lock()
	s.ledger.Limit = s.config.Memory / receiptShare
	s.mu.Unlock()
	worlds := map[string]string{} // of the published robots
	keys := s.StoredKeys()
	slices.SortStableFunc(keys, func(a, b string) int { return cmp.Compare(s.stored[a], s.stored[b]) })
	for _, key := range keys {
		s.resumeKey(key, s.stored[key], worlds)
	}
	s.stored = nil
	for _, robot := range slices.Sorted(maps.Keys(s.hosts)) {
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

func (s *Service) resumeKey(key string, value uint64, worlds map[string]string) {
	if r := published.ParseReceipt(key, value); r != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.deleteReceipts(s.ledger.Add(r))
		return
	}
	var robot storedRobot
	if decodeKey(key, robotPrefix, &robot) {
		h := s.findHost(robot.Robot)
		s.storeLater(h.key, 0) // a crash has interrupted its replacement
		h.key = key
		h.spells = robot.Spells
		h.members = append(h.members, robot.Members...)
		worlds[robot.Robot] = robot.World
		return
	}
	if stored := (miss{at: int64(value)}); decodeKey(key, missPrefix, &stored) {
		s.resumeMiss(stored)
		return
	}
	if pending := new(handover); decodeKey(key, handoverPrefix, pending) {
		s.keepHandover(key, pending)
		return
	}
	parts := strings.SplitN(key, "\t", 3)
	if len(parts) != 3 {
		return
	}
	h := s.findHost(parts[0])
	last := &event{key: key, isLasting: true, isDoubted: true, mayBeFromBackup: true}
	if decodeKey(parts[2], eventPrefix, last) && last.Reading != nil {
		h.events[last.Reading.Device()] = last
		return
	}
	if _, isKnown := worlds[h.robot]; value == ofPublishedRobot && !isKnown {
		worlds[h.robot] = ""
	}
	one := h.publisher(parts[2])
	one.devices = append(one.devices, parts[1])
	one.graceEnd = time.Now().Add(3 * s.config.Heartbeat) // for clients and links to reconnect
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

// mirror brings a host and its keys up to date with what the robot makes of its devices.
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
			s.replaceKey(&last.key, "")
		} else if last.key == "" && last.Reading.ID != 0 {
			s.replaceKey(&last.key, last.encode(h.robot))
		}
	}
	s.setWatched(h.robot, isWatched && len(h.publishers) > 0)
	if !s.robots.IsPublished(h.robot) { // its own record has the members
		h.members = nil
		s.replaceKey(&h.key, "")
		return
	}
	world := s.robots.Publishers().WorldOf(h.robot)
	spells := s.robots.Publishers().Spells(h.robot)
	if h.key == "" || world != h.world || !slices.Equal(members, h.members) || !slices.Equal(spells, h.spells) {
		h.spells = spells
		h.members = members
		h.world = world
		s.replaceKey(&h.key, encodeKey(robotPrefix, storedRobot{h.robot, world, s.TurnOf(h.robot), members, spells}))
	}
}

func (s *Service) dropEvents(h *host, isDropped func(*event) bool) {
	for device, last := range h.events {
		if isDropped(last) {
			s.storeLater(last.key, 0)
			delete(h.events, device)
		}
	}
}
