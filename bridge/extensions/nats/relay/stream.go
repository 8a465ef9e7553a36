package relay

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"callboard/bridge/extensions/nats/natsconn"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// Times of the stream.
const (
	ackWait  = 5 * time.Second // how long it has to acknowledge
	askWait  = 5 * time.Second // how long a question to the server may take
	tryAgain = 500 * time.Millisecond
)

// stream is what the relay writes, alone: each message names the last one that it
// expects to be there, so that none comes twice or out of order.
type stream struct {
	js       jetstream.JetStream
	name     string
	last     uint64 // the last message that is known to be there
	maxBytes int64  // its size limit, if positive
}

// openStream makes the stream, unless there is one that takes the subjects.
func openStream(ctx context.Context, js jetstream.JetStream, c Config) (*stream, error) {
	name, filter := c.Stream, c.Subject.Filter()
	ctx, cancel := context.WithTimeout(ctx, askWait)
	defer cancel()
	s := &stream{js: js, name: name}
	found, err := js.Stream(ctx, name)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		found, err = createStream(ctx, js, c)
	}
	if err != nil {
		return nil, fmt.Errorf("stream %s: %w", name, natsconn.Explain(err))
	}
	config := found.CachedInfo().Config
	if !slices.ContainsFunc(config.Subjects, func(subject string) bool { return covers(subject, filter) }) {
		return nil, fmt.Errorf("stream %s already exists with subjects %s; expected %s among them (use another --stream, or another --subject)", name, strings.Join(config.Subjects, ", "), filter)
	}
	if config.Retention != jetstream.LimitsPolicy {
		return nil, fmt.Errorf("stream %s has %s retention, which deletes messages that the relay needs after a crash; expected limits retention (relay to another --stream and --subject, and make that stream a source of this one)", name, config.Retention)
	}
	for _, subject := range config.Subjects {
		if captured := Captured(subject, c.Prefix); captured != "" {
			return nil, fmt.Errorf("stream %s has the subject %s, which overlaps %s, which is reserved for commands and tasks; use another --prefix, or --no-commands", name, subject, captured)
		}
	}
	s.maxBytes = config.MaxBytes
	return s, nil
}

// The range of a new stream's default size limit.
const minDefaultBytes, maxDefaultBytes = 1 << 20, 1 << 30

// createStream creates a bounded stream. NATS reserves the whole limit and does not
// report a server's capacity, so the default shrinks until it is accepted.
func createStream(ctx context.Context, js jetstream.JetStream, c Config) (jetstream.Stream, error) {
	config := jetstream.StreamConfig{
		Name: c.Stream, Subjects: []string{c.Subject.Filter()}, Replicas: c.Replicas, MaxBytes: c.NATS.MaxBytes,
		Description: "Callboard notifications; written only by callboard relay",
	}
	if config.MaxBytes > 0 {
		return js.CreateStream(ctx, config)
	}
	for config.MaxBytes = defaultMaxBytes(ctx, js, max(c.Replicas, 1)); ; config.MaxBytes /= 4 {
		created, err := js.CreateStream(ctx, config)
		if !natsconn.IsTooLarge(err) || config.MaxBytes <= minDefaultBytes {
			return created, err
		}
	}
}

// defaultMaxBytes returns a limit that leaves most of the account to other streams.
func defaultMaxBytes(ctx context.Context, js jetstream.JetStream, replicas int) int64 {
	ctx, cancel := context.WithTimeout(ctx, natsconn.OpenWait)
	defer cancel()
	account, err := js.AccountInfo(ctx)
	if err != nil { // the user may lack the permission
		return maxDefaultBytes
	}
	storage := account.Limits.MaxStore
	if tier, tiered := account.Tiers[fmt.Sprint("R", replicas)]; tiered {
		storage = tier.Limits.MaxStore
	}
	if storage <= 0 {
		return maxDefaultBytes
	}
	return min(max(storage/4/int64(replicas), minDefaultBytes), maxDefaultBytes)
}

// covers reports whether a subject with wildcards takes all that another takes.
func covers(wide, narrow string) bool {
	w, n := strings.Split(wide, "."), strings.Split(narrow, ".")
	for i, token := range w {
		switch {
		case token == ">":
			return len(n) > i
		case i >= len(n) || token != "*" && token != n[i]:
			return false
		}
	}
	return len(w) == len(n)
}

// put writes messages behind the last one and returns how many of them, from the
// first on, are in the stream. With an error it is not known of the next ones.
func (s *stream) put(ctx context.Context, messages []*nats.Msg) (kept int, err error) {
	acks := make([]jetstream.PubAckFuture, 0, len(messages))
	for i, m := range messages {
		ack, wrong := s.js.PublishMsgAsync(m, jetstream.WithExpectLastSequence(s.last+uint64(i)), jetstream.WithRetryAttempts(0))
		if wrong != nil {
			err = wrong
			break
		}
		acks = append(acks, ack)
	}
	expected := s.last
	for _, ack := range acks {
		expected++
		select {
		case ok := <-ack.Ok():
			if ok.Sequence != expected { // it was there already
				return kept, fmt.Errorf("stream message %d was stored with sequence number %d", expected, ok.Sequence)
			}
			kept++
			s.last = expected
		case failed := <-ack.Err():
			return kept, failed
		case <-ctx.Done():
			return kept, ctx.Err()
		}
	}
	return kept, err
}

// read takes the headers of the messages behind the last one that is known. It asks for
// each: a consumer that brings nothing does not say whether there is nothing.
func (s *stream) read(ctx context.Context, take func(sequence uint64, h nats.Header)) error {
	found, err := natsconn.Look(ctx, s.js, s.name)
	if err != nil {
		return err
	}
	end := found.CachedInfo().State.LastSeq
	if end < s.last {
		return fmt.Errorf("stream %s ends at %d, but previously reached %d: it was rolled back or replaced, and the relay cannot determine what is missing (use another --stream, or --client)", s.name, end, s.last)
	}
	for s.last = max(s.last+1, found.CachedInfo().State.FirstSeq) - 1; s.last < end; {
		asking, cancel := context.WithTimeout(ctx, askWait)
		m, err := found.GetMsg(asking, s.last+1, jetstream.WithGetMsgSubject(">"))
		cancel()
		if errors.Is(err, jetstream.ErrMsgNotFound) && !found.CachedInfo().Config.AllowDirect {
			s.last = end // the leader says that the rest has been deleted
			return nil
		} else if errors.Is(err, jetstream.ErrMsgNotFound) {
			err = natsconn.ErrBehind
		}
		if err != nil {
			return fmt.Errorf("reading stream %s after %d: %w", s.name, s.last, err)
		}
		take(m.Sequence, m.Header)
		s.last = m.Sequence
	}
	return nil
}
