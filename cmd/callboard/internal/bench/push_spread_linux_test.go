package bench

import (
	"context"
	"testing"
	"time"

	"callboard/bridge/extensions/nats/natstest"
	"callboard/internal/testing/systemtest"
)

func TestPushSpread(t *testing.T) {
	systemtest.Require(t) // starts processes, and runs in real time
	program := systemtest.Callboard(t)
	got := figures(t, func(ctx context.Context, v Values, report func(Result)) error {
		return measureSpread(ctx, v, program, report)
	}, Values{"robots": 20, "robots-time": 500 * time.Millisecond, "lasting": true})
	const name = "callboard, 20 robots over TCP: "
	between(t, got, name+"notifications received", 10, 10)
	between(t, got, name+"CPU time per reading", 0.1, 1e5)
}

func TestJetStreamRelayDeliversToEachSubscriber(t *testing.T) {
	systemtest.Require(t)
	program, err := natstest.Program(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	peer := &measured{}
	crowd := crowding{robots: 2, subscribers: 3}
	peer.system, err = newJetStreamRelay(t.Context(), crowd, program, t.TempDir(), []byte(`{"time":0,"a":1}`), clock{time.Now()}, &peer.delays)
	if err != nil {
		t.Fatal(err)
	}
	for i := range 25 {
		if err := peer.publish(i % crowd.robots); err != nil {
			t.Error(err)
		}
	}
	if err := await(t.Context(), []*measured{peer}, 75); err != nil {
		t.Error(err)
	}
	if err := peer.stop(); err != nil || peer.count() != 75 {
		t.Errorf("%d messages, expected 75: %v", peer.count(), err)
	}
}
