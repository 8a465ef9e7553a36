package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	client "callboard/clients/go"
	"callboard/cmd/callboard/internal/bench/network"
	"callboard/internal/sorting"
)

// killRate is how many readings a second come while processes are killed. Only tests change it.
var killRate = 400.0

// killing has readings come to two programs, and calls kill again and again. With away it
// sends one program away, so that something waits in the store. With goesOn it waits for
// new readings, and learns the longest pause of the other since away. At the end killing
// tells what the programs got.
func (e *engineRun) killing(ctx context.Context, name string, n *network.Network, kill func(i int, away func() error, goesOn func() (time.Duration, error)) error) error {
	var mu sync.Mutex
	last, longest := time.Now(), time.Duration(0)
	gaps := map[string]int{} // by their cause
	countGap := func(event client.Event, _ time.Time) {
		if gap, is := event.(*client.Gap); is {
			mu.Lock()
			defer mu.Unlock()
			gaps[gap.Why]++
		}
	}
	steady, err := e.attach(ctx, n, "steady", func(event client.Event, at time.Time) {
		countGap(event, at)
		if _, is := event.(*client.Notification); is {
			mu.Lock()
			defer mu.Unlock()
			last, longest = at, max(longest, at.Sub(last))
		}
	})
	if err != nil {
		return err
	}
	roaming, err := e.attach(ctx, n, "roaming", countGap)
	if err != nil {
		return err
	}
	stop := n.Robots.Start(ctx, killRate)
	defer stop()
	goesOn := func() (time.Duration, error) {
		err := steady.Gets(ctx, 10)
		mu.Lock()
		defer mu.Unlock()
		pause := longest
		longest = 0
		return pause, err
	}
	away := func() error {
		roaming.Leave(time.Second, 0)
		_, err := goesOn()
		return err
	}
	for i := range e.Int("kills") {
		if err := errors.Join(kill(i, away, goesOn), roaming.Gets(ctx, 1)); err != nil {
			return fmt.Errorf("kill %d: %w", i+1, err)
		}
	}
	stop()
	v, err := n.Rest(ctx, steady, roaming)
	if err != nil {
		return err
	}
	e.tell(name, "notifications", float64(v.Counts.Notifications), "")
	e.tell(name, "lost", float64(v.Counts.Missing+v.Counts.Declared+v.Counts.Ended), "")
	mu.Lock()
	for _, cause := range sorting.Keys(gaps) {
		e.tell(name, "gaps, "+cause, float64(gaps[cause]), "")
	}
	mu.Unlock()
	e.tell(name, "doubled", float64(v.Counts.Doubled), "")
	e.tell(name, "out of order", float64(v.Counts.Disordered), "")
	e.tell(name, "unread", float64(v.BeforeAll), "readings")
	if len(v.Faults) > 0 {
		return errors.New(strings.Join(v.Faults, "\n"))
	}
	return nil
}

// takeover kills the process that is the broker. It comes again without its data.
func (e *engineRun) takeover(ctx context.Context) error {
	n, _, err := e.stored(ctx, 3, 3, 4)
	if err != nil {
		return err
	}
	var pauses []time.Duration
	defer func() { e.tellTimes("takeover", "pause", pauses) }()
	return e.killing(ctx, "takeover", n, func(_ int, away func() error, goesOn func() (time.Duration, error)) error {
		active, err := n.Active(ctx)
		if err != nil {
			return err
		}
		if err := errors.Join(away(), active.Kill(), active.Wipe()); err != nil {
			return err
		}
		pause, err := goesOn()
		pauses = append(pauses, pause)
		return errors.Join(err, active.Start(ctx))
	})
}

// natsKills kills the stream's leader and another server by turns.
func (e *engineRun) natsKills(ctx context.Context) error {
	n, servers, err := e.stored(ctx, 3, 2, 4)
	if err != nil {
		return err
	}
	var pauses [2][]time.Duration
	defer func() {
		e.tellTimes("nats", "pause, the leader killed,", pauses[0])
		e.tellTimes("nats", "pause, another killed,", pauses[1])
	}()
	return e.killing(ctx, "nats", n, func(i int, away func() error, goesOn func() (time.Duration, error)) error {
		leader, err := servers.Leader(ctx, "callboard-b1")
		if err := errors.Join(err, away()); err != nil {
			return err
		}
		victim := servers[(slices.Index(servers, leader)+[]int{0, 1, 0, 2}[i%4])%len(servers)]
		victim.Kill()
		pause, err := goesOn()
		pauses[i%2] = append(pauses[i%2], pause)
		return errors.Join(err, victim.Start())
	})
}
