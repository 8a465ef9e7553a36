package overlaytest

import (
	"slices"
	"strings"

	"callboard/bridge/overlay/api"
)

func (s *schedule) fault() {
	u, x := s.choice.Intn(100), s.choice.Intn(len(s.brokers))
	p := pick(s.choice, s.clients)
	cuts := s.cuts()
	if s.mobile && (s.alone || s.choice.Intn(2) == 0) {
		s.moveBrokers()
		return
	}
	switch {
	case len(s.held) > 0 && u < 15:
		s.release(pick(s.choice, s.still()))
	case len(cuts) > 0 && u < 45:
		s.up(pick(s.choice, cuts))
	case u < 65:
		s.down(pick(s.choice, s.links))
		s.marks["cuts"]++
	case u < 70:
		s.hold(x)
	case u < 80 && s.kind == OldStore && s.allCurrent():
		s.crash(s.older)
	case s.kind == OldStore && !s.allCurrent():
		// A client without cursors is promised its gap only after a single rollback, with no further
		// restart and no second process with its id (docs/4-programs/delivery.md#restored-data).
		if !s.wasBack {
			s.crash(s.older)
		}
	case u < 85:
		s.crash(x)
	case u < 92:
		s.intrude(p, x)
	default:
		s.double(p, x)
	}
}

func (s *schedule) allCurrent() bool {
	return !slices.ContainsFunc(s.clients, func(p *client) bool { return !p.current() })
}

// still returns the brokers that stand still, in order.
func (s *schedule) still() (all []int) {
	for i := range s.brokers {
		if _, still := s.held[i]; still {
			all = append(all, i)
		}
	}
	return all
}

func (s *schedule) cuts() []link {
	var cuts []link
	for _, l := range s.links {
		if s.cut[l] {
			cuts = append(cuts, l)
		}
	}
	return cuts
}

// kill ends a broker's process, connections and links.
func (s *schedule) kill(x int) {
	s.marks["crashes"]++
	s.endTerm(s.brokers[x])
	s.now += 1000 // a broker takes some time to start: stamps differ
	for _, p := range s.clients {
		if p.conn != 0 && p.at == x {
			delete(s.conns, p.conn)
			p.closed(p.conn)
		}
		if p.next != nil && p.next.at == x {
			delete(s.conns, p.next.conn)
			p.closed(p.next.conn)
		}
	}
	for _, l := range s.links {
		if l.a != x && l.b != x || s.cut[l] {
			continue
		}
		s.cut[l] = true
		y := l.a + l.b - x
		s.between[[2]int{x, y}].lose()
		s.between[[2]int{y, x}].lose()
		session := s.brokers[y].sessions[x]
		delete(s.brokers[y].sessions, x)
		s.step(y, &api.LinkDown{Neighbour: brokerName(x), Session: session})
	}
}

// crash kills a broker and starts it again, with what it has stored.
func (s *schedule) crash(x int) {
	s.kill(x)
	records := s.brokers[x].records
	switch {
	case s.kind == Amnesia && s.choice.Intn(3) == 0: // another disk
		s.lost[brokerName(x)] = true
		s.marks["stores lost"]++
		s.start(x, nil, false)
	case s.kind == Amnesia && s.choice.Intn(3) == 0: // a power cut: the end is lost
		s.lost[brokerName(x)] = true
		s.marks["stores torn"]++
		s.start(x, slices.Clone(records[:len(records)-s.choice.Intn(min(len(records), 12)+1)]), true)
	case s.kind == OldStore && s.choice.Intn(3) > 0:
		s.wasBack = true
		s.goBack(x, s.choice.Intn(s.maxBack))
	default:
		s.start(x, records, false)
	}
	for _, l := range s.links {
		if (l.a == x || l.b == x) && s.choice.Intn(4) > 0 {
			s.up(l)
		}
	}
}

// intrude says hello with the client's id, session and numbers in another token's
// name. It gets nothing of the client's, and the client goes on.
func (s *schedule) intrude(p *client, y int) {
	if p.anonymous || p.session == "" {
		return
	}
	s.conn++
	s.marks["intruders"]++
	hello := p.message(s.conn, p.attachment+uint64(s.choice.Intn(3)))
	hello.Owner, hello.Subscriptions = otherToken, nil
	if _, birth, marked := strings.Cut(hello.Session, ":"); marked && s.choice.Intn(2) == 0 {
		hello.Session = birth // as if it were its own token's
	}
	s.intruders[s.conn] = true
	s.step(y, hello)
	s.doubles = append(s.doubles, double{s.conn, y})
}

// double attaches a second process with the client's id: it never says more.
func (s *schedule) double(p *client, y int) {
	back := uint64(s.choice.Intn(2))
	if y == p.at || p.attachment <= back || p.session == "" || p.anonymous {
		return
	}
	s.conn++
	s.marks["doubles"]++
	hello := p.message(s.conn, p.attachment-back)
	for i, sub := range hello.Subscriptions { // the other process's own
		own := *sub
		hello.Subscriptions[i] = &own
	}
	s.step(y, hello)
	_, attached := s.brokers[y].b.Client(s.conn)
	if _, still := s.held[y]; attached || still {
		p.doubted = true
	}
	s.doubles = append(s.doubles, double{s.conn, y})
}
