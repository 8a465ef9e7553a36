package hosting

import (
	"context"
	"maps"
	"slices"
	"time"

	"callboard/bridge/internal/published"
)

const maxMisses = 1024 // of a sender; with that many, none of its readings is restored

// An answer about sessions maps each to whether it is attached. It also has these marks, followed
// by a session, and the publisherKey of each miss. Earlier releases ignore them, and send none.
const (
	lateMark   = "late\t"   // it has not answered in time
	timelyMark = "timely\t" // it has answered in time on its present connection
)

// sender is a session that has published through this broker. Service.mu guards it.
type sender struct {
	workers      int
	waitingSince time.Time // of the readings that are being delivered; zero: none is
	readsReplies bool      // it has asked for one, so it must answer pings too
	// misses has the devices whose latest reading may not have reached their host, by publisherKey.
	// The value is true if it has reached this broker instead.
	misses map[string]bool
}

// lagOf returns how far a client is behind. One that only ever sends cannot be measured.
func lagOf(client Client, readsReplies bool) (lag time.Duration, hasAnswered bool) {
	p, canProbe := client.(prober)
	if !canProbe {
		return 0, false
	}
	if lag, hasAnswered = p.Lag(); hasAnswered || readsReplies {
		return lag, hasAnswered
	}
	return 0, false
}

// noteDelivery records which readings have missed their host.
func (s *Service) noteDelivery(session string, some []*queued, to destination) {
	s.mu.Lock()
	defer s.mu.Unlock()
	misses := s.senders[session].misses
	for _, q := range some {
		isMiss := q.problem != nil || to == movedHere
		if len(misses) >= maxMisses || !isMiss && len(misses) == 0 {
			continue
		}
		key := publisherKey(q.robot, q.reading.Addr().String(), session)
		if isMiss {
			misses[key] = q.problem == nil
		} else if to == elsewhere || !misses[key] {
			delete(misses, key)
		}
	}
}

// findSessions answers a question about sessions. One whose readings are still queued counts as attached.
func (s *Service) findSessions(ctx context.Context, q *Question, isOwn bool) (map[string]bool, error) {
	answer := map[string]bool{}
	s.noteBusy(q.Sessions, answer) // also before, because a worker may finish meanwhile
	clients := map[string]Client{}
	if err := s.broker.FindSessions(ctx, q.Sessions, func(session string, client Client) { clients[session] = client }); err != nil {
		return nil, err
	}
	for session, client := range clients {
		answer[session] = answer[session] || client != nil
	}
	s.noteBusy(q.Sessions, answer)
	for _, session := range q.Probes {
		if p, canProbe := clients[session].(prober); canProbe {
			p.Probe()
			s.markSession(answer, session, clients[session], isOwn)
		}
	}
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

func (s *Service) markSession(answer map[string]bool, session string, client Client, isOwn bool) {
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
	answer[timelyMark+session] = hasAnswered && !isLate && waited < probeEach/2 && len(one.misses) < maxMisses
	for key, isHere := range one.misses {
		answer[key] = !isOwn || !isHere
	}
}

// dropEndedSenders forgets the sessions that this broker no longer has.
func (s *Service) dropEndedSenders(ctx context.Context) {
	s.mu.Lock()
	ended := maps.Clone(s.senders)
	s.mu.Unlock()
	keep := func(session string, _ Client) { delete(ended, session) }
	if len(ended) == 0 || s.broker.FindSessions(ctx, slices.Collect(maps.Keys(ended)), keep) != nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.senders, func(session string, one *sender) bool { return ended[session] != nil && one.workers == 0 })
}
