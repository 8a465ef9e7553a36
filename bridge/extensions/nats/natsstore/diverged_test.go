package natsstore

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"callboard/bridge/overlay/api"
	"callboard/bridge/store"
)

func stampOf(n api.Stamp) api.Record { return &api.StampRecord{Stamp: n} }
func taskOf(n uint64) api.Record     { return &api.TaskRecord{Number: n, Queue: "q"} }

// restart starts a new process on p's directory, after a broker without a stream has
// appended local to it.
func (p *process) restart(t *testing.T, local ...api.Record) *process {
	p.kill()
	c, dir := p.config, store.Config{Dir: p.config.Cache.Dir(), Broker: "b1"}
	cache, err := store.Open(dir)
	check(t, err)
	cache.Append(local)
	check(t, cache.Close())
	c.Metrics = nil
	c.Cache, err = store.Open(dir)
	check(t, err)
	next := &process{Stream: New(c), ctx: p.ctx}
	t.Cleanup(next.kill)
	check(t, next.connect(p.ctx))
	return next
}

func hasTasks(t *testing.T, store *store.Store, want int) {
	t.Helper()
	all, err := store.Snapshot()
	check(t, err)
	if got := summarize(all.Records).tasks; got != want {
		t.Errorf("the directory has %d tasks; expected %d", got, want)
	}
}

func TestDivergedDirectory(t *testing.T) {
	for name, diverge := range map[string]func(t *testing.T, s *site) (p *process, tasks int){
		"empty spare first": func(t *testing.T, s *site) (*process, int) {
			s.process(t).takeOver(t).write(t, stampOf(2))
			return s.process(t).restart(t, stampOf(1), taskOf(1)), 1
		},
		"unknown origin": func(t *testing.T, s *site) (*process, int) {
			s.process(t).takeOver(t).write(t, stampOf(2))
			p := s.process(t).restart(t, stampOf(1), taskOf(1))
			check(t, p.config.Cache.Mirror(""))
			return p, 1
		},
		"task accepted locally": func(t *testing.T, s *site) (*process, int) {
			return s.process(t).takeOver(t).write(t, stampOf(1), taskOf(1)).restart(t, taskOf(2)), 2
		},
		"task completed locally": func(t *testing.T, s *site) (*process, int) {
			return s.process(t).takeOver(t).write(t, stampOf(1), taskOf(1)).restart(t, &api.TaskEndedRecord{Number: 1}), 0
		},
		"stream recreated by an empty spare": func(t *testing.T, s *site) (*process, int) {
			p := s.process(t).takeOver(t).write(t, stampOf(1), taskOf(1))
			check(t, p.js.DeleteStream(s.ctx, "s"))
			s.process(t).takeOver(t).write(t, stampOf(2)).compact(t)
			return p.restart(t), 1
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			p, tasks := diverge(t, s)
			ctx, cancel := context.WithTimeout(s.ctx, 20*time.Second)
			defer cancel()
			for range 2 { // a service manager restarts it
				if _, err := p.Follow(ctx, p); !errors.Is(err, ErrDiverged) || !strings.Contains(err.Error(), p.config.Cache.Dir()) {
					t.Fatalf("got %v; expected a refusal that names the directory", err)
				}
				p = p.restart(t)
			}
			p.config.Store.Stream = "unused" // as the error advises
			p.restart(t).takeOver(t).write(t, stampOf(3))
			spare := s.start(t, "unused")
			defer spare.kill()
			hasTasks(t, spare.takeOver(t).config.Cache, tasks)
		})
	}
}

// A stale cache is overwritten. One that may be newer than the stream is copied first.
func TestCacheIsReplaced(t *testing.T) {
	s := newSite(t)
	stale := s.process(t).takeOver(t).write(t, stampOf(1), taskOf(1))
	s.process(t).takeOver(t).write(t, &api.TaskEndedRecord{Number: 1}, taskOf(2), taskOf(3)).compact(t)
	stale = stale.restart(t).takeOver(t)
	hasTasks(t, stale.config.Cache, 2)
	if copies, _ := filepath.Glob(filepath.Join(stale.config.Cache.Dir(), "replaced*")); len(copies) > 0 {
		t.Errorf("an ordinary restart left %v", copies)
	}

	newer := s.process(t).takeOver(t).write(t, taskOf(4))
	check(t, newer.js.DeleteStream(s.ctx, "s"))
	stale.restart(t).takeOver(t).write(t, stampOf(2))
	hasTasks(t, newer.restart(t).takeOver(t).config.Cache, 2)
	copied, err := store.Open(store.Config{Dir: filepath.Join(newer.config.Cache.Dir(), "replaced"), Broker: "b1"})
	check(t, err)
	defer copied.Close()
	hasTasks(t, copied, 3)
}
