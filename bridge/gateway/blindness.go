package gateway

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"reflect"

	"callboard/player/iface"
	"callboard/player/server"
	"callboard/subscribe/protocol"
)

// handleBlindness answers a request in blindGroup.
func (s *subscriber) handleBlindness(key string, c *server.Call) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w := s.watched[key]
	switch c.Header.Subtype {
	case iface.ReqBlackboardSubscribeToKey:
		if w == nil {
			s.refuseUnwatched(key, c)
			return
		}
		w.reportsBlindness = true
		c.Ack(w.blindEntry(s.now()))
		if len(w.blindCauses) > 0 { // programs commonly discard the reply
			s.publishBlindness(w)
		}
	case iface.ReqBlackboardUnsubscribeFromKey:
		if w != nil {
			w.reportsBlindness = false
		}
		c.Ack(nil)
	case iface.ReqBlackboardGetEntry:
		if w == nil { // an empty entry would mean "not blind"
			s.refuseUnwatched(key, c)
			return
		}
		c.Ack(w.blindEntry(s.now()))
	default:
		s.refuseUnsupported(key, c)
	}
}

func (s *subscriber) refuseUnwatched(key string, c *server.Call) {
	s.logRefusal(key, fmt.Sprintf("the group %q has no such key; subscribe to it in the group %q first", blindGroup, boardGroup))
	c.Nack(nil)
}

// recordBlindness logs each change that the broker reports, and passes it on if the program has asked for that.
func (s *subscriber) recordBlindness(m *protocol.Blind) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range m.IDs {
		w := s.asked[id]
		if w == nil || sameCauses(w.blindCauses, m.Causes) {
			continue
		}
		w.blindCauses = m.Causes
		s.logBlindness(w)
		if w.reportsBlindness {
			s.publishBlindness(w)
		}
	}
}

func sameCauses(a, b []protocol.BlindCause) bool {
	return len(a) == 0 && len(b) == 0 || reflect.DeepEqual(a, b)
}

// logBlindness is called with mu held.
func (s *subscriber) logBlindness(w *watched) {
	const maxNames = 10
	for _, cause := range w.blindCauses {
		names := cause.Robots[:min(len(cause.Robots), maxNames)]
		s.log.Warn("the condition of a Player program is blind", slog.String("condition", w.key),
			slog.String("cause", cause.Message), slog.Any("robots", names), slog.Int("count", len(cause.Robots)))
	}
	if len(w.blindCauses) == 0 {
		s.log.Info("the condition of a Player program is no longer blind", slog.String("condition", w.key))
	}
}

// publishBlindness bypasses the backlog, so that unread matches cannot crowd the report out. mu is held.
func (s *subscriber) publishBlindness(w *watched) {
	now := s.now() // libplayerc takes its clock from every data message
	s.client.PublishEvent(boardAddr, iface.DataBlackboardUpdate, now, w.blindEntry(now), func(err error) {
		if err != nil {
			s.log.Warn("a Player program has lost a blind report", slog.String("condition", w.key), slog.String("reason", err.Error()))
		}
	})
}

// blindEntry returns the causes as JSON, or "" if the condition is not blind. mu is held.
func (w *watched) blindEntry(now float64) *iface.BlackboardEntry {
	if len(w.blindCauses) == 0 {
		return newEntry(blindGroup, w.key, "", now)
	}
	causes, _ := json.Marshal(w.blindCauses) // strings always encode
	return newEntry(blindGroup, w.key, string(causes), now)
}
