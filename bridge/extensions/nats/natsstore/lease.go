package natsstore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"callboard/bridge/extensions/nats/natsconn"

	"github.com/nats-io/nats.go/jetstream"
)

// leaseKey is the one key of the lease's bucket.
const leaseKey = "lease"

// holder is the value of the lease. The zero value is nobody.
type holder struct {
	Process string `json:"process,omitempty"` // drawn at random when it starts
	URL     string `json:"url,omitempty"`
}

// lease says which process is to be the broker. It only keeps processes from ending each
// other's terms: that two never both promise anything is the stream's doing.
type lease struct {
	bucket   jetstream.KeyValue
	self     holder
	holder   holder // as of
	revision uint64
	written  time.Time // when this process began its last successful write
}

// look reads the lease. A server that is behind may answer with an earlier revision.
func (l *lease) look(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, natsconn.AskWait)
	defer cancel()
	entry, err := l.bucket.Get(ctx, leaseKey)
	switch {
	case errors.Is(err, jetstream.ErrKeyNotFound):
		l.holder, l.revision = holder{}, 0
	case err != nil:
		return fmt.Errorf("reading the lease: %w", err)
	default:
		l.holder, l.revision = holder{}, entry.Revision()
		_ = json.Unmarshal(entry.Value(), &l.holder) // what is no holder holds nothing
	}
	return nil
}

// give writes the lease, unless somebody has since the last look.
func (l *lease) give(ctx context.Context, to holder) (err error) {
	ctx, cancel := context.WithTimeout(ctx, natsconn.AskWait)
	defer cancel()
	value, _ := json.Marshal(to) // texts
	var revision uint64
	began := time.Now()
	if l.revision == 0 {
		revision, err = l.bucket.Create(ctx, leaseKey, value)
	} else {
		revision, err = l.bucket.Update(ctx, leaseKey, value, l.revision)
	}
	if err != nil {
		return fmt.Errorf("writing the lease: %w", err)
	}
	l.holder, l.revision, l.written = to, revision, began
	return nil
}

// pass is give for the holder. A conflict may be its own write that had no answer;
// if it is another's, the error is ErrFollowed.
func (l *lease) pass(ctx context.Context, to holder) error {
	err := l.give(ctx, to)
	if !natsconn.IsConflict(err) {
		return err
	}
	now := *l
	if now.look(ctx) != nil || now.revision <= l.revision {
		return err
	}
	if *l = now; l.holder != l.self {
		return ErrFollowed
	}
	return l.give(ctx, to)
}
