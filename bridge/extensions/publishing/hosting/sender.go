package hosting

import (
	"context"
	"maps"
	"slices"
	"time"

	"callboard/bridge/node/hostapi"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/published"
)

// A broker keeps the misses of a session that has left until the hosts have had time to ask.
const (
	missTime   = time.Minute // with all brokers reachable
	maxSenders = 16384       // with more, it does not wait
)

// An answer about sessions maps each to whether it is attached. It also has these marks, followed
// by a session, and the publisherKey of each outdated event.
const (
	lateMark   = "late\t"   // it has not answered in time
	timelyMark = "timely\t" // it has answered in time on its present connection

	vouchedMark  = "vouched\t"  // precedes the publisherKey of an event that is its program's last
	disownedMark = "disowned\t" // precedes that of an event whose host lacks its program's last reading
)

// sender is a session that has published through this broker. Service.mu guards it.
type sender struct {
	workers      int
	waitingSince time.Time       // of the readings that are being delivered; zero: none is
	readsReplies bool            // it has asked for one, so it must answer pings too
	misses       map[string]miss // by Device
	neededAt     time.Time       // when the session was last here, or a broker was unreachable
}

// findSender finds or adds a sender. It requires Service.mu.
func (s *Service) findSender(session string) *sender {
	if s.senders[session] == nil {
		s.senders[session] = &sender{misses: map[string]miss{}, neededAt: time.Now()}
	}
	return s.senders[session]
}

// lagOf returns how far a client is behind. One that only ever sends cannot be measured.
func lagOf(client hostapi.Client, readsReplies bool) (lag time.Duration, hasAnswered bool) {
	p, canProbe := client.(prober)
	if !canProbe {
		return 0, false
	}
	if lag, hasAnswered = p.Lag(); hasAnswered || readsReplies {
		return lag, hasAnswered
	}
	return 0, false
}

// findSessions answers a question about sessions. One whose readings are still queued counts as attached.
func (s *Service) findSessions(ctx context.Context, q *Question, isOwn bool) (map[string]bool, error) {
	answer := map[string]bool{}
	s.noteBusy(q.Sessions, answer) // also before, because a worker may finish meanwhile
	clients := map[string]hostapi.Client{}
	if err := s.broker.FindSessions(ctx, q.Sessions, func(session string, client hostapi.Client) { clients[session] = client }); err != nil {
		return nil, err
	}
	for session, client := range clients {
		answer[session] = answer[session] || client != nil
	}
	s.noteBusy(q.Sessions, answer)
	for _, session := range q.Probes {
		if p, canProbe := clients[session].(prober); canProbe {
			p.Probe()
			s.markSession(answer, session, clients[session])
		}
	}
	s.markTestimonies(answer, q.Events, clients)
	s.markMisses(answer, q.Events, isOwn)
	return answer, nil
}

func (s *Service) noteBusy(sessions []string, answer map[string]bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, session := range sessions {
		if one := s.senders[session]; one != nil && one.workers > 0 {
			answer[session] = true
		}
	}
}

func (s *Service) markSession(answer map[string]bool, session string, client hostapi.Client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	one := s.senders[session]
	if one == nil { // it has published before a restart, or through another broker
		one = &sender{readsReplies: true}
	}
	lag, hasAnswered := lagOf(client, one.readsReplies)
	var waited time.Duration
	if !one.waitingSince.IsZero() {
		waited = time.Since(one.waitingSince)
	}
	isLate := max(lag, waited) > published.MaxLag
	answer[lateMark+session] = isLate
	answer[timelyMark+session] = hasAnswered && !isLate && waited < probeEach/2
}

// dropEndedSenders forgets the sessions that this broker no longer has.
func (s *Service) dropEndedSenders(ctx context.Context) {
	s.mu.Lock()
	ended := maps.Clone(s.senders)
	s.mu.Unlock()
	keep := func(session string, _ hostapi.Client) { delete(ended, session) }
	if len(ended) == 0 || s.broker.FindSessions(ctx, slices.Collect(maps.Keys(ended)), keep) != nil {
		return
	}
	isLinked := s.network.IsLinked()
	_, isWhole := s.network.Unreachable(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	for session, one := range s.senders {
		isHere := ended[session] == nil || one.workers > 0
		if isHere || !isWhole {
			one.neededAt = time.Now()
		}
		mayBeAsked := isLinked && len(one.misses) > 0 && time.Since(one.neededAt) < missTime
		if isHere || mayBeAsked && len(s.senders) <= maxSenders {
			continue
		}
		for _, old := range one.misses {
			s.storeLater(api.SpaceMisses, old.key(), "")
		}
		delete(s.senders, session)
	}
}
