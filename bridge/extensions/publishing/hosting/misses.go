package hosting

import (
	"slices"
	"time"

	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/published"
)

const (
	maxMisses  = 1024 // of a sender; any further one counts for all its devices
	allDevices = ""

	missPrecision = time.Second // of its time, so that repeated refusals cause few writes
)

// miss says that a device's latest reading may not have reached its host. Its JSON is stored.
type miss struct {
	Session string `json:"session"`
	Device  string `json:"device"`         // a publisherKey, or allDevices
	IsHere  bool   `json:"here,omitempty"` // the reading has moved its robot to this broker
	At      int64  `json:"at"`             // µs, Unix
}

func (m miss) key() string { return api.JoinKey(m.Session, m.Device) }

// eventQuery asks a broker whether it has missed a reading after an event.
type eventQuery struct {
	Session string        `json:"session"`
	Device  string        `json:"device"` // a publisherKey
	Edge    api.BrokerID  `json:"edge"`   // that delivered the event
	Age     time.Duration `json:"age"`    // not a time, because clocks differ

	Robot   string           `json:"robot"`
	Address published.Device `json:"address"`
	Reading readingID        `json:"reading"`

	// These are set for an event from the store, which may have only the receipts of its repeats.
	Receipts    []uint64 `json:"receipts,omitempty"`     // the latest ids of its stream
	DeviceCount int      `json:"device_count,omitempty"` // of its robot, that its session publishes
}

// noteDelivery records which readings have missed their host.
func (s *Service) noteDelivery(session string, some []*queued, to destination) {
	s.mu.Lock()
	defer s.mu.Unlock()
	one := s.senders[session]
	hasProblem := slices.ContainsFunc(some, func(q *queued) bool { return q.problem != nil })
	if !hasProblem && to != movedHere && len(one.misses) == 0 {
		return
	}
	latest := map[string]*queued{}
	for _, q := range some {
		if q.robot == allDevices {
			latest[allDevices] = q
		} else {
			latest[publisherKey(q.robot, q.reading.Addr().String(), session)] = q
		}
	}
	for device, q := range latest {
		old, hasOld := one.misses[device]
		staysMoved := old.IsHere && to == here
		if q.problem != nil || to == movedHere {
			s.addMiss(one, miss{Session: session, Device: device, IsHere: q.problem == nil, At: s.config.Clock.Micro()})
		} else if hasOld && !staysMoved {
			s.storeLater(api.SpaceMisses, old.key(), "")
			delete(one.misses, device)
		}
	}
}

// addMiss requires Service.mu.
func (s *Service) addMiss(one *sender, next miss) {
	if _, isKnown := one.misses[next.Device]; !isKnown && len(one.misses) >= maxMisses {
		next.Device = allDevices
		next.IsHere = false
	}
	old, hasOld := one.misses[next.Device]
	if hasOld && old.IsHere == next.IsHere && next.At-old.At < missPrecision.Microseconds() {
		return
	}
	s.storeLater(api.SpaceMisses, next.key(), api.EncodeValue(next))
	one.misses[next.Device] = next
}

func (s *Service) resumeMiss(stored miss) {
	s.mu.Lock()
	defer s.mu.Unlock()
	one := s.findSender(stored.Session)
	one.readsReplies = true
	one.misses[stored.Device] = stored
}

// markMisses adds the events that may be outdated to an answer.
func (s *Service) markMisses(answer map[string]bool, events []eventQuery, isOwn bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range events {
		one := s.senders[e.Session]
		if one == nil {
			continue
		}
		earliest := s.config.Clock.Micro() - (e.Age + missPrecision + published.MaxLag).Microseconds()
		if found, exists := one.misses[allDevices]; exists && found.At >= earliest {
			answer[e.Device] = true
		}
		found, exists := one.misses[e.Device]
		if !exists || isOwn && found.IsHere {
			continue
		}
		if e.Edge == s.config.ID || found.At >= earliest { // a delivery deletes an earlier miss
			answer[e.Device] = true
		}
	}
}
