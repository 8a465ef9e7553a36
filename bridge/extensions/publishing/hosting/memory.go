package hosting

import (
	"callboard/bridge/node/hostapi"
	"callboard/bridge/robots/published"
	"callboard/player"
	"callboard/subscribe/protocol"
)

// Bytes that publishing takes, as TestPublishedMemoryIsCounted measures them, with room for
// the garbage collector.
const (
	RobotMemory     = 22 << 10
	deviceMemory    = 2 << 10
	PublisherMemory = 1 << 10
	bodyFactor      = 8 // per byte of a device's largest reading, which its views hold decoded
)

// Robots and devices may take a quarter of limits.memory, and receipts an eighth.
const (
	RobotShare   = 4
	receiptShare = 8
)

// ErrMemory refuses a reading that does not fit.
var ErrMemory = &protocol.Problem{Code: protocol.Overloaded,
	Message: "this broker's memory for published robots is used up; publish under fewer names, use another broker, or raise limits.memory"}

// DeviceSize returns the bytes that a reading's device takes.
func DeviceSize(x *published.Reading) int64 {
	return int64(deviceMemory + bodyFactor*(len(x.Body)+8*len(x.Bearings)))
}

// hasRoom reports whether a new robot with this reading fits. A refused name then costs nothing.
func (s *Service) hasRoom(x *published.Reading) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.fits(RobotMemory + PublisherMemory + DeviceSize(x))
}

// fits requires Service.mu.
func (s *Service) fits(bytes int64) bool {
	limit := s.config.Memory
	return limit == 0 || s.memory+bytes <= limit/RobotShare
}

// reserve counts what a session's reading adds to a host's memory, unless that exceeds the limit.
func (s *Service) reserve(h *host, session string, x *published.Reading) error {
	growth := max(DeviceSize(x)-h.devices[x.Addr()], 0)
	more := growth
	if h.memory == 0 {
		more += RobotMemory
	}
	if h.publishers[session] == nil {
		more += PublisherMemory
	}
	if more == 0 {
		return nil
	}
	if !s.charge(h, more, true) {
		return ErrMemory
	}
	if h.devices == nil {
		h.devices = map[player.Addr]int64{}
	}
	h.devices[x.Addr()] += growth
	return nil
}

// unreserve undoes reserve for a reading whose device could not be opened, which is a new one.
func (s *Service) unreserve(h *host, session string, x *published.Reading) {
	size := h.devices[x.Addr()]
	if h.publishers[session] == nil {
		size += PublisherMemory
	}
	delete(h.devices, x.Addr())
	s.charge(h, -size, false)
}

// charge changes a host's memory. With limited, it refuses to exceed the robots' share.
func (s *Service) charge(h *host, bytes int64, limited bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if limited && !s.fits(bytes) {
		return false
	}
	h.memory, s.memory = h.memory+bytes, s.memory+bytes
	if bytes != 0 {
		s.broker.Commit(hostapi.Change{})
	}
	return true
}

// Memory returns the bytes of robots, devices and receipts. A Commit follows each change.
func (s *Service) Memory() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.memory + s.ledger.Memory()
}
