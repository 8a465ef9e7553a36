// Package pool shares out Player servers among brokers. A bucket of NATS lists the
// servers, the brokers that live, and which broker reads which server. See DESIGN.md.
package pool

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/extensions/nats/natsconn"
	"callboard/internal/deadline"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"golang.org/x/sync/errgroup"
)

// What keys begin with. Behind it stands a server's address or a broker's id, as
// natsconn.Key writes it.
const (
	playerKey = "player." // a config.Player, as JSON
	claimKey  = "claim."  // a claim, as JSON
	limitsKey = "limits." // config.Config.LimitsDigest of the broker
	brokerKey = "broker." // the broker's id; it is written at each beat, and lives for brokerTTL
)

// atOnce is how many writes are under way at most.
const atOnce = 64

// Bucket is that of a fleet.
type Bucket struct {
	js   jetstream.JetStream
	keys jetstream.KeyValue
}

// ErrNoFleet says that nobody has made the fleet's bucket.
var ErrNoFleet = errors.New("there is no such pool")

func bucketName(fleet string) string { return "callboard-fleet-" + fleet }

// Open returns a fleet's bucket, or ErrNoFleet.
func Open(ctx context.Context, conn *nats.Conn, name string) (*Bucket, error) {
	return OpenConfigured(ctx, conn, config.Fleet{Name: name})
}

// OpenConfigured is like Open, in the fleet's JetStream domain.
func OpenConfigured(ctx context.Context, conn *nats.Conn, c config.Fleet) (*Bucket, error) {
	js, err := natsconn.Open(conn, c.Domain)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, natsconn.OpenWait)
	defer cancel()
	keys, err := js.KeyValue(ctx, bucketName(c.Name))
	switch {
	case errors.Is(err, jetstream.ErrBucketNotFound):
		return nil, ErrNoFleet
	case err != nil:
		return nil, fmt.Errorf("bucket %s: %w", bucketName(c.Name), natsconn.Explain(err))
	}
	return &Bucket{js, keys}, nil
}

// Create returns a pool's bucket, and creates it if it is missing.
func Create(ctx context.Context, conn *nats.Conn, c config.Fleet) (*Bucket, error) {
	js, err := natsconn.Open(conn, c.Domain)
	if err != nil {
		return nil, err
	}
	keys, err := natsconn.Bucket(ctx, js, jetstream.KeyValueConfig{
		Bucket: bucketName(c.Name), Replicas: c.Replicas, MaxBytes: c.MaxBytes, Description: "Player servers that Callboard brokers share",
		LimitMarkerTTL: time.Second, // without it keys cannot have a TTL
	})
	if err != nil {
		return nil, err
	}
	return &Bucket{js, keys}, nil
}

func (b *Bucket) subject(key string) string { return "$KV." + b.keys.Bucket() + "." + key }

// writeSubject returns the subject that writes a key. $KV subjects cross a leaf
// connection only under the domain's prefix.
func (b *Bucket) writeSubject(key string) string {
	if domain := b.js.Options().Domain; domain != "" {
		return "$JS." + domain + ".API." + b.subject(key)
	}
	return b.subject(key)
}

// Read returns all that the bucket has.
func (b *Bucket) Read(ctx context.Context) (*Board, error) {
	asking, cancel := context.WithTimeout(ctx, natsconn.OpenWait)
	defer cancel()
	stream, err := b.js.Stream(asking, "KV_"+b.keys.Bucket())
	if err != nil {
		return nil, fmt.Errorf("bucket %s: %w", b.keys.Bucket(), err)
	}
	// A server that is behind its leader has the rest soon. But the last key may have
	// expired, and never comes.
	const tries, wait = 10, 10 * time.Millisecond
	board := newBoard()
	for range tries {
		if err = b.update(ctx, board); err != nil || board.revision >= stream.CachedInfo().State.LastSeq || !deadline.Pause(ctx, wait) {
			break
		}
	}
	return board, err
}

// update takes in what has changed since a board was read.
func (b *Bucket) update(ctx context.Context, board *Board) (err error) {
	for more := true; more; {
		more, err = natsconn.Read(ctx, b.js, "KV_"+b.keys.Bucket(), board.revision+1, func(m *jetstream.RawStreamMsg) error {
			key := strings.TrimPrefix(m.Subject, b.subject(""))
			board.take(key, m.Data, m.Sequence)
			board.noteVersion(key, m)
			return nil
		})
	}
	if err != nil {
		return fmt.Errorf("reading bucket %s: %w", b.keys.Bucket(), err)
	}
	return nil
}

// Add puts Player servers into the fleet, each in the place of one with its address. If
// a robot's name is another server's, none is added.
func (b *Bucket) Add(ctx context.Context, players []config.Player) error {
	board, err := b.Read(ctx)
	if err != nil {
		return err
	}
	if err := board.admits(players); err != nil {
		return err
	}
	return each(ctx, players, func(ctx context.Context, p config.Player) error {
		value, _ := json.Marshal(p) // texts and numbers
		if _, err := b.keys.Put(ctx, playerKey+natsconn.Key(p.Address), value); err != nil {
			return fmt.Errorf("adding %s: %w", p.Address, err)
		}
		return nil
	})
}

// Remove takes Player servers out of the fleet. Their claims stay, so that turns go on
// rising if they are added again.
func (b *Bucket) Remove(ctx context.Context, servers []Server) error {
	return each(ctx, servers, func(ctx context.Context, s Server) error {
		err := b.keys.Delete(ctx, playerKey+s.key)
		if err == nil && s.State == Configured {
			value, _ := json.Marshal(claim{Turn: s.turn}) // a number
			_, err = b.keys.Put(ctx, claimKey+s.key, value)
		}
		if err != nil {
			return fmt.Errorf("removing %s: %w", s.Address, err)
		}
		return nil
	})
}

// each writes for all, several at a time, until one fails.
func each[T any](ctx context.Context, all []T, write func(context.Context, T) error) error {
	writes, ctx := errgroup.WithContext(ctx)
	writes.SetLimit(atOnce)
	for _, one := range all {
		writes.Go(func() error {
			ctx, cancel := context.WithTimeout(ctx, natsconn.OpenWait)
			defer cancel()
			return write(ctx, one)
		})
	}
	return writes.Wait()
}
