package bridge

import (
	"context"
	"os"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/overlay/api"
	"callboard/bridge/store"
)

func TestAliveCountsOnlyForTheLastProcess(t *testing.T) {
	c := config.Default()
	c.Broker.Listen = "127.0.0.1:0"
	c.Broker.Data = t.TempDir()
	c.Complete()
	b, err := New(Config{Config: c})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := b.Run(ctx); err != nil {
		t.Fatal(err)
	}
	if b.lastAlive() == 0 {
		t.Error("the time of a clean stop is unknown")
	}

	weekAgo := time.Now().AddDate(0, 0, -7)
	if err := os.Chtimes(b.alivePath(), weekAgo, weekAgo); err != nil {
		t.Fatal(err)
	}
	// An older release, or a side of a pair, uses the store and leaves the file alone.
	store, err := store.Open(store.Config{Dir: c.Broker.Data, Broker: api.BrokerID(c.Broker.ID)})
	if err != nil {
		t.Fatal(err)
	}
	if got := b.lastAlive(); got != 0 {
		t.Errorf("a later process has opened the store: got %v, want no time", time.UnixMicro(int64(got)))
	}
	if err := store.Close(); err != nil {
		t.Fatal(err)
	}
	if got := b.lastAlive(); got != 0 {
		t.Errorf("a later process has closed the store: got %v, want no time", time.UnixMicro(int64(got)))
	}
}
