package relay

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"callboard/bridge/extensions/nats/natsconn"

	"github.com/nats-io/nats.go/jetstream"
)

// bucket holds the memories of relays, by client.
const bucket = "callboard-relay"

// errFollowed ends a relay in whose place another one goes on.
var errFollowed = errors.New("another relay has taken over this --client")

// keeper keeps a memory.
type keeper struct {
	bucket   jetstream.KeyValue
	key      string
	revision uint64
}

// openKeeper opens the bucket, and returns what it has of a client.
func openKeeper(ctx context.Context, js jetstream.JetStream, client string, replicas int) (*keeper, *memory, error) {
	ctx, cancel := context.WithTimeout(ctx, askWait)
	defer cancel()
	kv, err := natsconn.Bucket(ctx, js, jetstream.KeyValueConfig{Bucket: bucket, Replicas: replicas, Description: "checkpoints of callboard relays"})
	if err != nil {
		return nil, nil, err
	}
	k := &keeper{bucket: kv, key: natsconn.Key(client)}
	entry, err := kv.Get(ctx, k.key)
	if errors.Is(err, jetstream.ErrKeyNotFound) {
		return k, nil, nil
	}
	if err != nil {
		return nil, nil, fmt.Errorf("bucket %s, key %s: %w", bucket, k.key, err)
	}
	k.revision = entry.Revision()
	m := &memory{}
	if err := json.Unmarshal(entry.Value(), m); err != nil {
		return nil, nil, fmt.Errorf("bucket %s, key %s: %w; the entry does not belong to this relay: delete it, or use another --client", bucket, k.key, err)
	}
	return k, m, nil
}

// encode returns a checkpoint. It omits the belief if that would exceed limit, in bytes.
func (m *memory) encode(limit int) ([]byte, error) {
	text, err := json.Marshal(m)
	if len(text) <= limit {
		return text, err
	}
	smaller := *m
	smaller.State.Belief = nil
	return json.Marshal(smaller)
}

// keep keeps a memory in place of the last one.
func (k *keeper) keep(ctx context.Context, m *memory, limit int) error {
	text, err := m.encode(limit)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, askWait)
	defer cancel()
	revision, err := k.bucket.Update(ctx, k.key, text, k.revision)
	switch {
	case natsconn.IsConflict(err):
		return k.settle(ctx, text)
	case err != nil:
		return err
	}
	k.revision = revision
	return nil
}

// settle finds out who wrote what stands there: this relay, which had no answer, or
// another one.
func (k *keeper) settle(ctx context.Context, text []byte) error {
	entry, err := k.bucket.Get(ctx, k.key)
	if err != nil {
		return err
	}
	if entry.Revision() <= k.revision {
		return natsconn.ErrBehind
	}
	if string(entry.Value()) != string(text) {
		return errFollowed
	}
	k.revision = entry.Revision()
	return nil
}
