package hosting

import (
	"context"
	"slices"

	"callboard/bridge/internal/published"
	"callboard/subscribe/protocol"
)

const maxTestified = 256 // devices of a connection

// testimony says which readings of a connected program are its last ones. Service.mu guards it.
type testimony struct {
	findSession func(context.Context) string
	token       string
	allows      func(robot string) bool
	publisher   string
	earlier     []uint64                  // the ids in its hello
	namesAll    bool                      // earlier lacks no device whose last reading had an id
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
func (s *Service) Greet(client Client, token string, allows func(robot string) bool, hello *protocol.Hello, findSession func(context.Context) string) {
	t := &testimony{findSession: findSession, token: token, allows: allows}
	if len(hello.Publisher) <= protocol.MaxID {
		t.publisher = hello.Publisher
		t.namesAll = hello.Publisher != "" && len(hello.Published) < maxTestified
		for _, id := range hello.Published[:min(len(hello.Published), maxTestified)] {
			t.earlier = append(t.earlier, published.Hash(id))
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.testimonies[client] = t
}

// Leave undoes Greet.
func (s *Service) Leave(client Client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.testimonies, client)
}

func (s *Service) noteSent(client Client, q *queued) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.testimonies[client]
	if t == nil {
		return
	}
	if q.robot == allDevices {
		t.earlier = nil
		t.sent = nil
		return
	}
	key := robotDevice{q.robot, q.reading.Device()}
	if _, isKnown := t.sent[key]; !isKnown && len(t.sent) >= maxTestified {
		t.earlier = nil // the reading may replace one of them
		t.namesAll = false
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
	return t.isNamedInHello(of.robot, id)
}

func (t *testimony) isNamedInHello(robot string, id readingID) bool {
	return slices.Contains(t.earlier, id.ID) && id.Stream == published.Hash(t.token, t.publisher, robot) && t.allows(robot)
}

// disowns reports whether the program's last reading of a device may be one that the host lacks.
func (t *testimony) disowns(of robotDevice, e eventQuery) bool {
	if t == nil {
		return false
	}
	if last, hasSent := t.sent[of]; hasSent {
		return last.Stream != e.Reading.Stream || !slices.Contains(e.Receipts, last.ID)
	}
	// A hello does not say which id belongs to which device, so each device needs a receipt.
	received := 0
	for _, id := range e.Receipts {
		if t.isNamedInHello(of.robot, readingID{e.Reading.Stream, id}) {
			received++
		}
	}
	return t.namesAll && received < e.DeviceCount
}

// markTestimonies adds the events to an answer that their sessions' connections vouch for or disown.
func (s *Service) markTestimonies(answer map[string]bool, events []eventQuery, clients map[string]Client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range events {
		t := s.testimonies[clients[e.Session]]
		device := robotDevice{e.Robot, e.Address}
		switch {
		case t.vouches(device, e.Reading):
			answer[vouchedMark+e.Device] = true
		case t.disowns(device, e):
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
