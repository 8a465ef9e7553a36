package simcmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"callboard/cmd/callboard/internal/demo"
	"callboard/internal/phrase"
	"callboard/internal/problem"

	"golang.org/x/sync/errgroup"
)

// runStandby has a pair of brokers, in processes of their own, read the simulation,
// and kills the active one again and again.
func (d *demoRun) runStandby(ctx context.Context, s *demoFloors, data string) error {
	group, running := errgroup.WithContext(ctx)
	// The simulator outlasts the pair, which calls it.
	simulating, stopSimulator := context.WithCancel(context.WithoutCancel(running))
	group.Go(func() error { return s.run(simulating) })
	group.Go(func() error {
		defer stopSimulator()
		err := d.pair(running, s, data)
		if running.Err() != nil && errors.Is(err, context.Canceled) {
			return nil
		}
		return err
	})
	return group.Wait()
}

func (d *demoRun) pair(ctx context.Context, s *demoFloors, data string) error {
	env := d.env
	pair, err := demo.StartPair(ctx, s.worlds, data, d.logger)
	if err != nil {
		return err
	}
	defer pair.Close()
	pages, sockets := pair.URLs()
	for _, page := range pages {
		fmt.Fprintln(env.Stdout, page)
	}
	s.ports.Print(env)
	env.Say(env.Stderr, "An active/standby pair reads %s in %s. The active side is killed every %v; %d clients count their readings.", phrase.Plural(len(s.robots()), "robot"), s.title(), d.killEach(), demo.PairClients)
	env.Say(env.Stderr, "Watch a subscription continue through each takeover: %s", demo.StarterLink(pages[0]))
	env.Say(env.Stderr, "Check the pair's status from another terminal:")
	fmt.Fprintf(env.Stdout, "%s standby status --broker %s --broker %s\n", problem.ShellWord(env.CommandName()), problem.ShellWord(sockets[0]), problem.ShellWord(sockets[1]))
	group, running := errgroup.WithContext(ctx)
	for _, world := range s.worlds {
		group.Go(func() error { return pair.Restrain(running, world) })
	}
	group.Go(func() error { return pair.Run(running, d.killEach(), d.printFailover) })
	return group.Wait()
}

func (d *demoRun) printFailover(f demo.Failover) {
	before := f.Before
	now := f.After
	fmt.Fprintf(d.env.Stdout, "%s side %s was killed; side %s went on: all %d programs had the next reading after %v; %d readings since, %d lost, %d doubled, %d declared missing\n",
		f.Killed.Format(time.TimeOnly), f.From, f.To, demo.PairClients, f.Took.Round(100*time.Microsecond),
		now.Readings-before.Readings, now.Lost-before.Lost, now.Doubled-before.Doubled, now.Declared-before.Declared)
}
