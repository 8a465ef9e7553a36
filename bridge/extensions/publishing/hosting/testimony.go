package hosting

import (
	"context"
	"slices"
	"strings"

	"callboard/bridge/node/hostapi"
	"callboard/bridge/robots/published"
	"callboard/subscribe/protocol"
)

const maxTestified = 256 // devices of a connection

// Marks in the list of a hello.
const (
	completeMark  = "~all" // the last entry: no device whose last reading had an id is missing
	doubtedPrefix = "?"    // of an id after which a reading of any device may have been refused
)

// testimony says which readings of a connected program are its last ones. Service.mu guards it.
type testimony struct {
	findSession func(context.Context) string
	token       string
	allows      func(robot string) bool
	publisher   string
	earlier     []uint64                  // the ids in its hello
	doubted     []uint64                  // those with doubtedPrefix, without it
	mayNameAll  bool                      // its hello has a publisher, and room for further ids
	namesAll    bool                      // its hello has completeMark
	sent        map[robotDevice]readingID // on this connection
}

type robotDevice struct {
	robot  string
	device published.Device
}

// readingID identifies a reading at any broker. ID is 0 for an unconfirmed one.
type readingID struct {
	Stream uint64 `json:"stream"`
	ID     uint64 `json:"id"`
}

func (e *event) id() readingID { return readingID{e.Stream, e.Reading.ID} }

// Greet takes a connection's hello. findSession returns "" unless it has been welcomed.
func (s *Service) Greet(client hostapi.Client, token string, allows func(robot string) bool, hello *protocol.Hello, findSession func(context.Context) string) {
	t := &testimony{findSession: findSession, token: token, allows: allows}
	if len(hello.Publisher) <= protocol.MaxID {
		t.publisher = hello.Publisher
		ids := hello.Published
		t.namesAll = len(ids) > 0 && ids[len(ids)-1] == completeMark
		if t.namesAll {
			ids = ids[:len(ids)-1]
		}
		t.mayNameAll = hello.Publisher != "" && len(ids) < maxTestified
		for _, id := range ids[:min(len(ids), maxTestified)] {
			t.earlier = append(t.earlier, published.Hash(id))
			if bare, isDoubted := strings.CutPrefix(id, doubtedPrefix); isDoubted {
				t.doubted = append(t.doubted, published.Hash(bare))
			}
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.testimonies[client] = t
}

// Leave undoes Greet.
func (s *Service) Leave(client hostapi.Client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.testimonies, client)
}

func (s *Service) noteSent(client hostapi.Client, q *queued) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.testimonies[client]
	if t == nil {
		return
	}
	if q.robot == allDevices {
		t.earlier = nil
		t.doubted = nil
		t.sent = nil
		return
	}
	key := robotDevice{q.robot, q.reading.Device()}
	if _, isKnown := t.sent[key]; !isKnown && len(t.sent) >= maxTestified {
		t.earlier = nil // the reading may replace one of them
		t.mayNameAll = false
		return
	}
	if t.sent == nil {
		t.sent = map[robotDevice]readingID{}
	}
	t.sent[key] = readingID{q.stream, q.reading.ID}
}

// vouches reports whether the program has published nothing for a device after a reading.
func (t *testimony) vouches(of robotDevice, id readingID) bool {
	if t == nil || id.ID == 0 {
		return false
	}
	if last, hasSent := t.sent[of]; hasSent {
		return last == id
	}
	return slices.Contains(t.earlier, id.ID) && t.ownsStream(of.robot, id.Stream)
}

func (t *testimony) ownsStream(robot string, stream uint64) bool {
	return stream == published.Hash(t.token, t.publisher, robot) && t.allows(robot)
}

// isDisowned reports whether a program's last reading of a device may be one that the host lacks. It requires Service.mu.
func (s *Service) isDisowned(t *testimony, e eventQuery) bool {
	if t == nil {
		return false
	}
	if last, hasSent := t.sent[robotDevice{e.Robot, e.Address}]; hasSent {
		return last.Stream != e.Reading.Stream || !slices.Contains(e.Receipts, last.ID)
	}
	if !t.mayNameAll || t.matchesStore(e) {
		return false
	}
	// Libraries of release 0.7 clear their lists after a bad_message, so only a missing receipt shows a backup.
	lacksReceipt := func(id uint64) bool { return !s.hasReceipt(t, e, id) }
	return t.namesAll || !t.ownsStream(e.Robot, e.Reading.Stream) || slices.ContainsFunc(t.earlier, lacksReceipt)
}

// matchesStore reports whether the hello names a stored event, or a repeat of it.
func (t *testimony) matchesStore(e eventQuery) bool {
	if !t.ownsStream(e.Robot, e.Reading.Stream) {
		return false
	}
	// A hello does not say which id belongs to which device, so each device needs a receipt.
	received := 0
	for _, id := range e.Receipts {
		if slices.Contains(t.earlier, id) || slices.Contains(t.doubted, id) {
			received++
		}
	}
	return received >= e.DeviceCount || slices.Contains(t.doubted, e.Reading.ID)
}

// hasReceipt reports whether the event's host has a receipt for an id, or this broker has one for another robot.
func (s *Service) hasReceipt(t *testimony, e eventQuery, id uint64) bool {
	for robot := range s.hosts {
		if robot != e.Robot && s.ledger.Has(published.Hash(t.token, t.publisher, robot), id) {
			return true
		}
	}
	return slices.Contains(e.Receipts, id)
}

// markTestimonies adds the events to an answer that their sessions' connections vouch for or disown.
func (s *Service) markTestimonies(answer map[string]bool, events []eventQuery, clients map[string]hostapi.Client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range events {
		t := s.testimonies[clients[e.Session]]
		switch {
		case t.vouches(robotDevice{e.Robot, e.Address}, e.Reading):
			answer[vouchedMark+e.Device] = true
		case e.DeviceCount > 0 && s.isDisowned(t, e):
			answer[disownedMark+e.Device] = true
		}
	}
}

// findVoucher returns the session of a local connection that vouches for an event, or "".
func (s *Service) findVoucher(ctx context.Context, robot string, e *event) string {
	var found []*testimony
	s.mu.Lock()
	for _, t := range s.testimonies {
		if t.vouches(robotDevice{robot, e.Reading.Device()}, e.id()) {
			found = append(found, t)
		}
	}
	s.mu.Unlock()
	for _, t := range found {
		if session := t.findSession(ctx); session != "" {
			return session
		}
	}
	return ""
}
