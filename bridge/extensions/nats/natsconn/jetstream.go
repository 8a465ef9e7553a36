package natsconn

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/synadia-io/orbit.go/jetstreamext"
)

// Servers without a leader do not answer, so every question has its time. Whoever has
// no answer asks again.
const (
	AskWait  = 500 * time.Millisecond // a small question
	OpenWait = 3 * time.Second        // finding or making a stream
	readWait = 2 * time.Second        // one Read
)

// One Read brings so many messages and bytes at most.
const (
	maxReadMessages = 4096
	maxReadBytes    = 4 << 20
)

// Open returns JetStream at a connection, or says that the server is too old for Read.
// The domain "" is that of the connected server.
func Open(conn *nats.Conn, domain string, options ...jetstream.JetStreamOpt) (jetstream.JetStream, error) {
	var major, minor int
	version := conn.ConnectedServerVersion()
	if n, _ := fmt.Sscanf(version, "%d.%d", &major, &minor); n == 2 && major == 2 && minor < 11 {
		return nil, fmt.Errorf("the NATS server at %s is version %s; expected 2.11 or later", serverURL(conn), version)
	}
	return JetStream(conn, domain, options...)
}

// JetStream is Open without the version check, for callers that do not use Read.
func JetStream(conn *nats.Conn, domain string, options ...jetstream.JetStreamOpt) (jetstream.JetStream, error) {
	if domain != "" {
		return jetstream.NewWithDomain(conn, domain, options...)
	}
	return jetstream.New(conn, options...)
}

// ErrBehind says that the server which has answered may lack what others have. It passes.
var ErrBehind = errors.New("the responding server is out of date")

// Look asks a stream's leader how the stream stands. The answer is in CachedInfo.
func Look(ctx context.Context, js jetstream.JetStream, name string) (jetstream.Stream, error) {
	ctx, cancel := context.WithTimeout(ctx, AskWait)
	defer cancel()
	found, err := js.Stream(ctx, name)
	if err != nil {
		return nil, fmt.Errorf("asking for stream %s: %w", name, err)
	}
	if c := found.CachedInfo().Cluster; c != nil && c.Name != "" && c.Leader == "" {
		return nil, fmt.Errorf("stream %s has no leader: %w", name, ErrBehind)
	}
	return found, nil
}

// Read hands a stream's messages to take, in order, from a sequence on. It reports
// whether the server that answered has more.
//
// Any server that keeps the stream may answer. It has only what a majority has, but
// perhaps not all of that yet. Unlike a consumer, Read leaves nothing on a server that
// would have to be made again when that one is lost.
func Read(ctx context.Context, js jetstream.JetStream, stream string, from uint64, take func(*jetstream.RawStreamMsg) error) (more bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, readWait)
	defer cancel()
	// Without a subject, NATS 2.11.0 finds nothing if the message at from was deleted.
	all, err := jetstreamext.GetBatch(ctx, js, stream, maxReadMessages, jetstreamext.GetBatchSeq(from), jetstreamext.GetBatchSubject(">"), jetstreamext.GetBatchMaxBytes(maxReadBytes))
	if err != nil {
		return false, err
	}
	before := ""
	for m, err := range all {
		switch {
		case errors.Is(err, jetstreamext.ErrNoMessages):
			return false, nil
		case err != nil:
			return false, err
		case before != "" && m.Header.Get("Nats-Last-Sequence") != before:
			return true, nil // one was lost on the way
		}
		if err := take(m); err != nil {
			return false, err
		}
		before, more = m.Header.Get(jetstream.SequenceHeader), m.Header.Get("Nats-Num-Pending") != "0"
	}
	if before == "" {
		return false, context.DeadlineExceeded
	}
	return more, nil
}

// Bucket returns a key-value bucket, which is made if it is missing. If c has no size
// limit and the account requires one, the limit is 1 MiB.
func Bucket(ctx context.Context, js jetstream.JetStream, c jetstream.KeyValueConfig) (jetstream.KeyValue, error) {
	ctx, cancel := context.WithTimeout(ctx, OpenWait)
	defer cancel()
	bucket, err := js.KeyValue(ctx, c.Bucket)
	if errors.Is(err, jetstream.ErrBucketNotFound) {
		bucket, err = js.CreateKeyValue(ctx, c)
		if refusedWith(err, maxBytesRequired) {
			c.MaxBytes = 1 << 20
			bucket, err = js.CreateKeyValue(ctx, c)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("bucket %s: %w", c.Bucket, Explain(err))
	}
	return bucket, nil
}

// Explain adds what to do to the errors with which servers refuse to make a stream.
func Explain(err error) error {
	var refused *jetstream.APIError
	switch {
	case errors.Is(err, nats.ErrNoResponders):
		return fmt.Errorf("%w; expected servers that run with --jetstream, or their JetStream domain when connecting through a leaf node", err)
	case refusedWith(err, maxBytesRequired):
		return fmt.Errorf("%w; set max_bytes", err)
	case IsTooLarge(err):
		return fmt.Errorf("%w; lower max_bytes (--max-bytes), or raise the storage limit in NATS", err)
	case errors.As(err, &refused) && (refused.ErrorCode == noPeers || refused.ErrorCode == noCluster):
		return fmt.Errorf("%w; expected no more replicas than there are servers", err)
	}
	return err
}

// IsTooLarge reports whether NATS refused a stream because it cannot reserve its size limit.
func IsTooLarge(err error) bool {
	return refusedWith(err, noStorage) || refusedWith(err, maxBytesExceeded) ||
		refusedWith(err, noPeers) && strings.Contains(err.Error(), "insufficient storage")
}

func refusedWith(err error, code jetstream.ErrorCode) bool {
	var refused *jetstream.APIError
	return errors.As(err, &refused) && refused.ErrorCode == code
}

// Codes of errors that nats.go has no name for.
const (
	noPeers   jetstream.ErrorCode = 10005 // too few servers are up
	noCluster jetstream.ErrorCode = 10074 // replicas, of a server that is alone

	noStorage        jetstream.ErrorCode = 10047 // the size limit cannot be reserved
	maxBytesRequired jetstream.ErrorCode = 10113
	maxBytesExceeded jetstream.ErrorCode = 10122 // above the account's limit per stream
)

// Key returns a name as a part of a bucket's key: what cannot stand there goes as =XX.
func Key(name string) string {
	var b strings.Builder
	for i := range len(name) {
		if c := name[i]; c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '-' || c == '_' {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, "=%02X", c)
		}
	}
	return b.String()
}
