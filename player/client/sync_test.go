package client_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"callboard/player"
	"callboard/player/client"
)

const (
	syncsInFlight = 8
	syncTimeout   = 2 * time.Second
)

// syncer calls Sync on a server whose answers the test sends.
type syncer struct {
	*testing.T
	fake    *fake
	running *running
	held    chan player.Message
	results chan error
}

func withSyncer(t *testing.T, check func(s *syncer)) {
	s := &syncer{}
	var isReady atomic.Bool
	hold := func(_ *fake, m player.Message) bool {
		isHeld := isReady.Load() && m.Interf == player.InterfacePlayer && m.Subtype == player.PlayerDriverinfo
		if isHeld {
			s.held <- m
		}
		return isHeld
	}
	one(t, client.Config{RequestTimeout: syncTimeout}, []player.Addr{laser0}, func(f *fake) { f.on = hold }, func(t *testing.T, f *fake, r *running) {
		*s = syncer{T: t, fake: f, running: r, held: make(chan player.Message, 2000), results: make(chan error, 2000)}
		isReady.Store(true)
		check(s)
	})
}

func (s *syncer) begin(ctx context.Context, calls int) {
	for range calls {
		go func() { s.results <- s.running.Sync(ctx) }()
	}
	synctest.Wait()
}

func (s *syncer) answer(requests int) {
	for range requests {
		s.fake.nack(<-s.held, nil)
	}
	synctest.Wait()
}

func (s *syncer) wantUnanswered(requests int) {
	s.Helper()
	if len(s.held) != requests {
		s.Fatalf("%d requests are unanswered, expected %d", len(s.held), requests)
	}
}

func (s *syncer) wantReturned(calls int, want error) {
	s.Helper()
	synctest.Wait()
	if len(s.results) != calls {
		s.Fatalf("%d calls returned, expected %d", len(s.results), calls)
	}
	for range calls {
		if err := <-s.results; !errors.Is(err, want) {
			s.Fatalf("Sync returned %v, expected %v", err, want)
		}
	}
}

func TestFewSyncsAreSentAtOnce(t *testing.T) {
	withSyncer(t, func(s *syncer) {
		for i := range syncsInFlight {
			s.begin(s.Context(), 1)
			s.wantUnanswered(i + 1)
		}
		s.answer(syncsInFlight)
		s.wantReturned(syncsInFlight, nil)
	})
}

func TestSyncsShareOnlyALaterRequest(t *testing.T) {
	withSyncer(t, func(s *syncer) {
		s.begin(s.Context(), 1000)
		s.wantUnanswered(syncsInFlight)
		s.answer(syncsInFlight)
		s.wantReturned(syncsInFlight, nil)
		s.wantUnanswered(1)
		s.begin(s.Context(), 1)
		s.answer(1)
		s.wantReturned(1000-syncsInFlight, nil)
		s.answer(1)
		s.wantReturned(1, nil)
	})
}

func TestCancelledSyncFailsNoOther(t *testing.T) {
	withSyncer(t, func(s *syncer) {
		ctx, cancel := context.WithCancel(s.Context())
		s.begin(ctx, 100)
		s.begin(s.Context(), 1)
		cancel()
		s.wantReturned(100, context.Canceled)
		s.answer(syncsInFlight + 1)
		s.wantReturned(1, nil)
	})
}

func TestSyncWorksAfterABurstTimedOut(t *testing.T) {
	withSyncer(t, func(s *syncer) {
		s.begin(s.Context(), 100)
		time.Sleep(syncTimeout)
		s.wantReturned(100, client.ErrTimeout)
		s.begin(s.Context(), 1)
		s.answer(len(s.held) - 1)
		s.wantReturned(0, nil)
		s.answer(1)
		s.wantReturned(1, nil)
	})
}

func TestSyncsEndWithTheirConnection(t *testing.T) {
	withSyncer(t, func(s *syncer) {
		s.begin(s.Context(), 100)
		s.fake.conn.Close()
		s.wantReturned(100, client.ErrAway)
	})
}
