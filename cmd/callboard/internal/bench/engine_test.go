package bench

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"callboard/bridge/benchtest"
	"callboard/bridge/extensions/nats/natstest"
	"callboard/internal/testing/systemtest"
)

// TestEngine: with real servers of NATS, kills of brokers and of servers lose nothing, and
// a fleet's robots go on at other brokers.
func TestEngine(t *testing.T) {
	systemtest.Require(t)
	program, err := natstest.Program(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", filepath.Dir(program)+string(os.PathListSeparator)+os.Getenv("PATH"))
	brokerCommand = func(config string) (*exec.Cmd, error) { return benchtest.Command(config), nil }
	fullRate := killRate
	t.Cleanup(func() { killRate = fullRate })
	killRate /= systemtest.Slowdown
	v := Values{}
	for _, p := range engine().Parameters {
		v[p.Name] = p.Default
	}
	v["duration"], v["kills"], v["robots"] = 100*time.Millisecond, 2, 20
	got := map[string]float64{}
	if err := runEngine(t.Context(), v, func(r Result) { got[r.Case+": "+r.Metric] = r.Value }); err != nil {
		t.Fatal(err)
	}
	t.Log(got)
	for _, name := range []string{"takeover", "nats"} {
		between(t, got, name+": notifications", 100, 1e9)
		for _, bad := range []string{"lost", "doubled", "out of order"} {
			between(t, got, name+": "+bad, 0, 0)
		}
	}
	between(t, got, "latency, R3: p50", 0.01, 1e4)
	between(t, got, "throughput to 10, R3: written to the stream", 10, got["throughput to 1, R3: written to the stream"]/5)
	between(t, got, "fleet: robots that move each time", 4, 20)
	between(t, got, "fleet: robots told away and up each time", 4, 40)
}
