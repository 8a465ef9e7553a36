package natsconn_test

import (
	"context"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/extensions/nats/natsconn"
	"callboard/bridge/extensions/nats/natstest"
	"callboard/internal/testing/systemtest"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// TestConnect: a server that is not there is waited for, one that comes again is
// connected with again, and one that does not want this client is an error.
func TestConnect(t *testing.T) {
	systemtest.Require(t)
	server := natstest.For(t, 1, "--user", "me", "--pass", "secret")[0]
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	c := config.NATS{Servers: []string{server.URL()}, User: "me", Password: "wrong"}
	if _, err := natsconn.Connect(ctx, c, natsconn.Options{}); err == nil {
		t.Fatal("a wrong password is taken")
	}
	c.Password = "secret"
	server.Kill()
	conn, err := natsconn.Connect(ctx, c, natsconn.Options{Waits: func() {
		if err := server.Start(); err != nil {
			t.Error(err)
		}
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	changed := conn.StatusChanged(nats.CONNECTED)
	server.Kill()
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	select {
	case <-changed:
	case <-ctx.Done():
		t.Fatal("it is not connected again")
	}
}

// TestConflict: a write that expects another end of a stream is known as one, of a
// stream on one server and of one on three, and no other error is; a cluster without a
// leader is waited for.
func TestConflict(t *testing.T) {
	systemtest.Require(t)
	for _, servers := range []int{1, 3} {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		all := natstest.For(t, servers)
		conn, err := natsconn.Connect(ctx, config.NATS{Servers: all.URLs()}, natsconn.Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		js, err := jetstream.New(conn)
		if err != nil {
			t.Fatal(err)
		}
		kv, err := js.CreateKeyValue(ctx, jetstream.KeyValueConfig{Bucket: "keys", Replicas: servers})
		if err != nil {
			t.Fatal(err)
		}
		revision, err := kv.Create(ctx, "key", []byte("a"))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := kv.Update(ctx, "key", []byte("b"), revision+1); !natsconn.IsConflict(err) || natsconn.Passes(err) {
			t.Errorf("%d servers, a key of another revision: %v", servers, err)
		}
		if _, err := js.Publish(ctx, "$KV.keys.other", nil, jetstream.WithExpectLastSequence(7)); !natsconn.IsConflict(err) || natsconn.Passes(err) {
			t.Errorf("%d servers, a stream that ends elsewhere: %v", servers, err)
		}
		if _, err := js.Stream(ctx, "none"); natsconn.IsConflict(err) || natsconn.Passes(err) {
			t.Errorf("%d servers, a stream that there is not: %v", servers, err)
		}
		if servers == 1 {
			continue
		}
		all[0].Kill()
		all[1].Kill()
		asking, stop := context.WithTimeout(ctx, 3*time.Second)
		defer stop()
		if _, err := kv.Update(asking, "key", []byte("c"), revision); !natsconn.Passes(err) {
			t.Errorf("one server of three: %v", err)
		}
		for _, s := range all[:2] {
			if err := s.Start(); err != nil {
				t.Fatal(err)
			}
		}
		for {
			if _, err := kv.Update(ctx, "key", []byte("d"), revision); err == nil || natsconn.IsConflict(err) {
				break
			} else if !natsconn.Passes(err) || ctx.Err() != nil {
				t.Fatal(err)
			}
		}
	}
}
