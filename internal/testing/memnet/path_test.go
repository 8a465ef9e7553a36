package memnet_test

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"callboard/internal/testing/memnet"
	"callboard/internal/unsent"
)

func TestPathHasBandwidthAndDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := connect(t)
		l.client.SetPath(l.server, memnet.Path{Kbit: 80, Delay: time.Second})
		began := time.Now()
		_, err := l.near.Write(make([]byte, 30_000))
		wantError(t, err, nil)
		wantError(t, l.near.Close(), nil)
		received, err := io.ReadAll(l.far)
		wantError(t, err, nil)
		took := time.Since(began)
		if len(received) != 30_000 || took != 4*time.Second+memnet.Latency {
			t.Errorf("%d bytes arrived in %v, want 30000 in 4 s", len(received), took)
		}
	})
}

func TestUnsentLimitHoldsTheWriter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := connect(t)
		l.client.SetPath(l.server, memnet.Path{Kbit: 80})
		limited := unsent.Limit(l.near)
		for range 100 {
			_, err := limited.Write(make([]byte, 1000))
			wantError(t, err, nil)
		}
		if waiting := 100_000 - l.client.BytesTo(l.server); waiting > unsent.Bytes+1000 {
			t.Errorf("%d bytes are unsent, want at most the limit and one write", waiting)
		}
	})
}
