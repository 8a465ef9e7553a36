package natsconn_test

import (
	"slices"
	"testing"

	"callboard/bridge/config"
	"callboard/bridge/extensions/nats/natsconn"
	"callboard/bridge/extensions/nats/natstest"
	"callboard/internal/testing/systemtest"

	"github.com/nats-io/nats.go/jetstream"
)

// NATS 2.11.0 differs from later versions here; see CALLBOARD_TEST_NATS_SERVER.
func TestReadStartsAtDeletedMessage(t *testing.T) {
	systemtest.Require(t)
	ctx := t.Context()
	conn, err := natsconn.Connect(ctx, config.NATS{Servers: natstest.For(t, 1).URLs()}, natsconn.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	js, err := natsconn.Open(conn, "")
	if err != nil {
		t.Fatal(err)
	}
	bucket, err := natsconn.Bucket(ctx, js, jetstream.KeyValueConfig{Bucket: "b"})
	if err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"a", "b", "a", "a"} {
		if _, err := bucket.PutString(ctx, key, "x"); err != nil {
			t.Fatal(err)
		}
	}
	for from, want := range map[uint64][]uint64{1: {2, 4}, 3: {4}, 5: nil} {
		var got []uint64
		_, err := natsconn.Read(ctx, js, "KV_b", from, func(m *jetstream.RawStreamMsg) error {
			got = append(got, m.Sequence)
			return nil
		})
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("from %d: got %v, %v; want %v", from, got, err, want)
		}
	}
}
