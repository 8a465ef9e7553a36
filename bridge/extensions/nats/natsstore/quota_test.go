package natsstore

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"callboard/bridge/extensions/nats/natstest"
	"callboard/bridge/overlay/api"
	"callboard/internal/testing/systemtest"
)

// limitedSite is a site whose account has the given JetStream limits.
func limitedSite(t *testing.T, limits string) *site {
	systemtest.Require(t)
	file := filepath.Join(t.TempDir(), "nats.conf")
	check(t, os.WriteFile(file, []byte("accounts { A { jetstream { "+limits+" }, users [{user: u, password: p}] } }\nno_auth_user: u\n"), 0o600))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return &site{ctx: ctx, servers: natstest.For(t, 1, "--config", file), dir: t.TempDir()}
}

// burst appends 25 MB of tasks, of which the last few remain.
func (p *process) burst(remain uint64) {
	body := make([]byte, 100_000)
	for n := uint64(1000); n < 1250; n++ {
		p.w.Append([]api.Record{&api.TaskRecord{Number: n, Queue: "q", Body: body}, &api.TaskEndedRecord{Number: n - remain}})
	}
}

func (s *site) survivesBurst(t *testing.T) {
	p := s.process(t).takeOver(t)
	p.burst(10)
	ctx, stop := context.WithCancel(s.ctx)
	defer stop()
	ended := make(chan error, 1)
	go func() { ended <- p.w.Run(ctx) }()
	for p.w.unkept() {
		select {
		case <-p.w.Changed():
		case err := <-ended:
			t.Fatalf("the term ended with %v: %+v", err, p.Status())
		}
	}
	stop()
	check(t, <-ended)
	next := s.process(t).takeOver(t)
	hasTasks(t, next.config.Cache, 10)
	if last := next.records[len(next.records)-1].(*api.TaskRecord); last.Number != 1249 {
		t.Errorf("the last task is %d", last.Number)
	}
}

func TestSmallAccount(t *testing.T) { limitedSite(t, "max_file: 10MB").survivesBurst(t) }

func TestMaxBytes(t *testing.T) {
	for _, limits := range []string{"max_file: 10MB, max_bytes_required: true", "max_file: 1GB, max_bytes_required: true"} {
		s := limitedSite(t, limits)
		s.maxBytes = 4 << 20
		s.survivesBurst(t)
	}
}

func TestStateExceedsAccount(t *testing.T) {
	s := limitedSite(t, "max_file: 10MB")
	p := s.process(t).takeOver(t)
	p.burst(250)
	if err := p.w.Run(s.ctx); !errors.Is(err, ErrSteppedDown) || !strings.Contains(err.Error(), "raise the limit") {
		t.Fatalf("the term ended with %v", err)
	}
	kept, _ := p.w.Kept()
	hasTasks(t, s.process(t).takeOver(t).config.Cache, int(kept))
}
