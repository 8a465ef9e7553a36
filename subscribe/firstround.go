package subscribe

import (
	"bytes"

	"callboard/player"
)

// firstRound holds the notifications of the first readings; see Offline.CompleteFirst.
type firstRound struct {
	ended      bool
	held       []*Matched
	sessions   []*Session // of held, in the same order
	incomplete map[sessionDevice][]incompleteMatch
}

type sessionDevice struct {
	session *Session
	device  player.Addr
}

// incompleteMatch is a match of a device's latest reading that may have a null among its values.
type incompleteMatch struct {
	entry *entry
	match *Match
}

func (r *firstRound) isOpen() bool { return r != nil && !r.ended }

// hold takes a notification, whose matches are in the order of s.found.
func (r *firstRound) hold(s *Session, m *Matched, matches []Match) {
	r.held = append(r.held, m)
	r.sessions = append(r.sessions, s)
	if r.incomplete == nil {
		r.incomplete = map[sessionDevice][]incompleteMatch{}
	}
	key := sessionDevice{s, m.Device.Addr}
	for i, f := range s.found {
		if bytes.Contains(matches[i].Values, []byte("null")) {
			r.incomplete[key] = append(r.incomplete[key], incompleteMatch{f.entry, &matches[i]})
		}
	}
}

// supersede follows a device's reading. The matches of its earlier ones keep their values,
// since only the latest can be evaluated again.
func (r *firstRound) supersede(s *Session, device player.Addr) {
	delete(r.incomplete, sessionDevice{s, device})
}

// end completes the held notifications, and emits them in their original order.
func (r *firstRound) end() {
	for i, m := range r.held {
		s := r.sessions[i]
		key := sessionDevice{s, m.Device.Addr}
		s.completeValues(key.device, r.incomplete[key])
		delete(r.incomplete, key)
		s.config.Emit(m)
	}
	*r = firstRound{ended: true}
}

// completeValues evaluates selections on a device's latest reading, beside those that the other devices have now.
func (s *Session) completeValues(device player.Addr, all []incompleteMatch) {
	for _, incomplete := range all {
		if a := s.eval.robot.Last(device); a != nil {
			s.load.startLap()
			s.eval.see(a)
			incomplete.match.Values = s.selectedValues(incomplete.entry, a)
		}
	}
}
