package bench

import (
	"context"
	"errors"
	"math"
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/bench/lan"
	"callboard/internal/testing/systemtest"
)

// TestMulticast: each case delivers all, and says how fast.
func TestMulticast(t *testing.T) {
	systemtest.Require(t)
	cases := map[string]bool{}
	v := Values{"deliveries": 500, "bytes": 256, "seed": 1, "only": "simulated", "messages": 10, "slow": 1}
	err := runMulticast(context.Background(), v, func(r Result) {
		cases[r.Case] = true
		switch {
		case r.Metric == "deliveries" && r.Value < 400, r.Metric == "bytes on all wires for each message" && r.Value < 256, r.Metric == "delay, p50" && (r.Value < 0.1 || r.Value > 1):
			t.Errorf("%+v", r)
		}
	})
	if err != nil || len(cases) != len(multicastCases()) {
		t.Errorf("%d cases, %v", len(cases), err)
	}
	if err := runMulticast(context.Background(), Values{"deliveries": 1, "bytes": 1, "seed": 1, "messages": 10, "slow": 1}, nil); err == nil || !strings.Contains(err.Error(), "--deliveries is 1, expected at least 100") {
		t.Error(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if err := runMulticast(ctx, v, func(Result) {}); err == nil {
		t.Error("it does not stop")
	}
}

// TestMulticastOnLAN: between network namespaces plain UDP loses what the emulator
// loses, and Callboard and TCP nothing; nor when they send as fast as they can.
func TestMulticastOnLAN(t *testing.T) {
	systemtest.Require(t)
	systems, err := lanSystems(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	lossy := lan.Load{Members: 3, Bytes: 256, Messages: 300, Rate: 1000, Loss: 0.03, Slow: 2}
	saturated := lan.Load{Members: 3, Bytes: 20 << 10, Messages: 200}
	got := map[string]float64{}
	err = measureLAN(t.Context(), systems, []lan.Load{lossy, saturated}, func(r Result) { got[r.Case+": "+r.Metric] = r.Value })
	if errors.Is(err, lan.ErrUnavailable) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
	between(t, got, "UDP, "+lanCase(lossy)+": delivered", 1, 99.9)
	for _, system := range []string{"Callboard, ", "TCP, "} {
		between(t, got, system+lanCase(lossy)+": delivered", 100, 100)
		between(t, got, system+lanCase(lossy)+": delay, p50", 0.1, math.Inf(1))
		between(t, got, system+lanCase(saturated)+": delivered", 100, 100)
	}
}
