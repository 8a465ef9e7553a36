package commandtest

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	processes "callboard/cmd/callboard/internal/bench/network"
)

// RelayProcess is a relay that can be killed and started again.
type RelayProcess struct {
	Arguments []string
	process   *exec.Cmd
	said      *strings.Builder
}

func (r *RelayProcess) Start() error {
	r.process, r.said = exec.Command("callboard", r.Arguments...), &strings.Builder{}
	r.process.Stderr = r.said
	return r.process.Start()
}

func (r *RelayProcess) Kill() {
	_ = r.process.Process.Kill()
	_ = r.process.Wait()
}

// End asks it to end, which is no error.
func (r *RelayProcess) End() error {
	if err := r.process.Process.Signal(os.Interrupt); err != nil {
		return err
	}
	if err := r.process.Wait(); err != nil {
		return fmt.Errorf("the relay, which was asked to end: %w: %s", err, r.said)
	}
	return nil
}

// AwaitFirst waits until all programs get readings of all robots that they
// have asked for.
func AwaitFirst(ctx context.Context, t *testing.T, n *processes.Network, programs []*processes.Program) {
	t.Helper()
	WaitFor(ctx, t, "the first readings come", func() bool {
		for r := range n.Robots.Len() {
			n.Robots.Publish(r)
		}
		for _, p := range programs {
			for _, r := range p.Robots {
				if p.Last(r) == 0 {
					return false
				}
			}
		}
		return true
	})
}

// WaitFor looks until something is so.
func WaitFor(ctx context.Context, t *testing.T, what string, ok func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, 90*time.Second)
	defer cancel()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for !ok() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			t.Errorf("waited in vain: %s", what)
			return
		}
	}
}

// Settle waits until the last readings have come to all. What was given while
// a source broker was dead nobody gets: robots give one more reading now and
// then, until one comes to all. A busy machine may take long to bring what is
// under way: a program is stuck once nothing has come to it for 90 s.
func Settle(ctx context.Context, t *testing.T, n *processes.Network, programs []*processes.Program) {
	t.Helper()
	const patience = 90 * time.Second
	type progress struct {
		came  uint64
		since time.Time
	}
	seen := map[*processes.Program]progress{}
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for looked := 0; ; looked++ {
		if looked%40 == 0 {
			for r := range n.Robots.Len() {
				n.Robots.Publish(r)
			}
		}
		waiting, stuck := 0, ""
		for _, p := range programs {
			if !slices.ContainsFunc(p.Robots, func(r int) bool { return p.Last(r) < n.Robots.Given(r) }) {
				delete(seen, p)
				continue
			}
			waiting++
			counts := p.Counts()
			came, last := counts.Notifications+counts.Declared, seen[p]
			switch {
			case last.since.IsZero() || came != last.came:
				seen[p] = progress{came, time.Now()}
			case time.Since(last.since) > patience:
				stuck += " " + p.Name
			}
		}
		switch {
		case waiting == 0:
			return
		case stuck != "":
			t.Errorf("%d programs wait for the last readings, and for %v nothing has come to%s", waiting, patience, stuck)
			return
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			t.Errorf("no time is left: %d programs still wait for the last readings", waiting)
			return
		}
	}
}
