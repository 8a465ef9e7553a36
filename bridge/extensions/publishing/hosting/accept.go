package hosting

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"callboard/bridge/node/hostapi"
	"callboard/bridge/node/poll"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/published"
	"callboard/bridge/robots/shadow"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// accept tests a parcel at the robot's broker. The error is not_found if that is another broker.
// With a previous claim, which may be empty, it creates the robot. The results are final once
// they are stored.
func (s *Service) accept(ctx context.Context, p *parcel, previous *hostapi.Claim) (outcomes, error) {
	s.awaitRoom(ctx, p.Robot)
	h := s.lockHost(p.Robot)
	defer s.unlockHost(h)
	s.addTransitDelay(ctx, p) // under the lock, so that no later parcel overtakes
	results := make(outcomes, len(p.Readings))
	world := ""
	for _, x := range p.Readings {
		world = cmp.Or(world, x.World)
	}
	if isNew := previous != nil && !s.robots.Reads(p.Robot); isNew || world != "" && s.robots.IsPublished(p.Robot) {
		if isNew && len(s.fresh(p, results)) == 0 {
			return results, nil // duplicates do not revive a forgotten robot
		}
		if isNew && !s.hasRoom(p.Readings[0]) {
			return nil, ErrMemory
		}
		if isNew && !s.robots.HasWorld() {
			s.network.LearnWorlds(ctx)
			if previous.IsPublished && previous.Broker != s.config.ID {
				world = cmp.Or(world, previous.World)
			}
		}
		if isNew && s.network.IsLinked() {
			s.turns.Store(p.Robot, overlay.PublishedTurn(api.Instant(s.config.Clock.Micro()), previous.Turn))
		}
		if err := s.robots.PlacePublished(p.Robot, world); err != nil {
			return nil, err
		}
	}
	if s.reads(p.Robot) && s.openDevices(h, p, results) {
		s.awaitSubscriptions(ctx)
	}
	if !s.reads(p.Robot) {
		s.yield(h)
		return nil, &protocol.Problem{Code: protocol.NotFound, Message: fmt.Sprintf("no robot is named %.64q here", p.Robot)}
	}
	fresh := s.fresh(p, results)
	if len(fresh) == 0 {
		return results, nil
	}
	err := s.robots.Publish(p.Robot, fresh, func(matched []*subscribe.Matched, piece *shadow.Piece) {
		change := hostapi.Change{Robot: p.Robot, Matched: matched, Piece: piece}
		s.replaceEvents(h, p, fresh, &change)
		s.commitTested(p, fresh, change)
	})
	if err != nil || p.isOvertaken { // these readings must not be restored
		s.dropEvents(h, func(e *event) bool {
			return slices.ContainsFunc(fresh, func(x *published.Reading) bool { return x.Device() == e.Reading.Device() })
		})
	}
	if err != nil {
		return nil, err
	}
	s.mirror(h)
	return results, nil
}

// openDevices opens a parcel's devices, and reports whether any is new.
func (s *Service) openDevices(h *host, p *parcel, results outcomes) (added bool) {
	for i, x := range p.Readings {
		if err := s.reserve(h, p.Session, x); err != nil {
			results[i] = ErrorInfo(err)
			continue
		}
		isNew, err := s.robots.OpenPublished(p.Robot, x)
		if err != nil {
			s.unreserve(h, p.Session, x)
			results[i] = ErrorInfo(err)
			continue
		}
		added = added || isNew
		s.notePublisher(h, p, x)
	}
	return added
}

// fresh returns the readings that are neither refused nor duplicates. A duplicate succeeds.
func (s *Service) fresh(of *parcel, results outcomes) (fresh []*published.Reading) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, x := range of.Readings {
		if x.ID != 0 && (s.ledger.Has(of.Stream, x.ID) || slices.ContainsFunc(fresh, func(y *published.Reading) bool { return y.ID == x.ID })) {
			results[i] = nil
		} else if results[i] == nil {
			fresh = append(fresh, x)
		}
	}
	return fresh
}

// commitTested commits a change together with its receipt, so that the store has both or neither.
func (s *Service) commitTested(p *parcel, tested []*published.Reading, change hostapi.Change) {
	s.mu.Lock()
	defer s.mu.Unlock()
	receipt := &published.Receipt{Stream: p.Stream, At: uint64(s.config.Clock.Micro())}
	for _, x := range tested {
		if x.ID != 0 {
			receipt.IDs = append(receipt.IDs, x.ID)
		}
	}
	if receipt.IDs != nil {
		defer s.deleteReceipts(s.ledger.Add(receipt))
		change.Put(api.SpaceReceipts, receipt.Key(), api.EncodeValue(receipt))
	}
	s.broker.Commit(change)
}

// awaitRoom slows a publisher while the broker's queue or an inbox is crowded, or the
// ticks of its robot's world are behind.
func (s *Service) awaitRoom(ctx context.Context, robot string) {
	for limit := time.Now().Add(hostapi.CrowdTime); ctx.Err() == nil && time.Now().Before(limit); {
		behind := s.robots.TickRoom(robot)
		if behind == nil {
			break
		}
		select {
		case <-behind:
		case <-time.After(time.Until(limit)):
		case <-ctx.Done():
		}
	}
	s.broker.AwaitRoom(ctx)
}

// awaitSubscriptions waits until the matcher has the subscriptions that the latest
// advertisements attract. Otherwise a device's first reading would reach nobody.
func (s *Service) awaitSubscriptions(ctx context.Context) {
	if s.network.IsLinked() {
		s.broker.Commit(hostapi.Change{Announces: true})
		within, cancel := context.WithTimeout(ctx, poll.Timeout)
		if registry := s.network.Registry(within); registry != "" && registry != s.config.ID {
			// An unreachable registry cannot name new sources, so there is nothing to wait for.
			_, _ = s.network.Ask(within, registry, "", &Question{Flush: true, IsBarrier: true})
		}
		s.flushLinks(within)
		cancel()
	}
	s.broker.AwaitInstalled(ctx)
}
