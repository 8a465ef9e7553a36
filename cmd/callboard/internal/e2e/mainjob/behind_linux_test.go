package mainjob

import (
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

func TestBrokerWithoutCPUTimeSaysThatItIsBehind(t *testing.T) {
	network := rig.Of(t) // with real processes
	r := commandtest.NewReloadRig(t)
	served := network.Player(&rig.Robot{})
	b := r.Serve("b1", r.Address(), served.Table("r0"))
	other := r.Serve("b2", r.Address(), served.Table("r0"))
	other.StatusShows(`robot r0 state=up`)
	b.StatusShows(`robot r0 state=up`)
	resume := b.Pause()
	r.Finish("watch", "position.time > 0", "--broker", other.URL, "--min-interval", "2", "--count", "2") // 2 s of readings wait
	resume()
	b.Await(1, `WARN.*the broker is behind.* seconds=[1-9]`)
	b.Await(1, `the broker has caught up.* worst_seconds=[1-9]`)
	b.StatusShows(`warning b1 .*the broker caught up \d+ s ago; it was at least [1-9][\d.]* s behind`)
}
