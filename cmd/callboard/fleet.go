//go:build !quick

package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/engine"
	"callboard/bridge/fleet"
	"callboard/cmd/callboard/internal/scenario"
	"callboard/player/deadline"

	"github.com/urfave/cli/v2"
)

// pool is the command of that name, or of its old name.
func (p *program) pool(name string) command {
	asJSON := func() []cli.Flag {
		return []cli.Flag{&cli.BoolFlag{Name: "json", Usage: "print one JSON object per Player server"}}
	}
	all := []command{{
		name: "add", summary: "add Player servers to the pool", args: "[NAME=]HOST:PORT…", run: p.fleetAdd,
		about: `Adds Player servers to the pool, creating the pool if necessary. NAME is the robot
name. An existing entry for the server is replaced. Every broker of the pool
must be able to reach the address. The [robot.NAME] tables of --config are stored
with the robots; a broker's own tables take precedence.`,
		examples: []string{
			"callboard pool add r0=lab:6665 r1=lab:6666 --name lab",
			"callboard worlds export cave && callboard pool add --player-cfg cave.cfg --host lab --config callboard.toml",
		},
		flags: []cli.Flag{
			repeated("player", "a Player server, `[NAME=]HOST:PORT`, as for serve (repeatable)"),
			playerCfgFlag("add"),
			&cli.StringFlag{Name: "host", Usage: "`HOST` on which the Player configurations run (default localhost)"},
			&cli.StringFlag{Name: "world", Usage: "`NAME` of the world that the robots are in"},
			repeated("device", "`PATTERN` of the devices to open, such as laser or ranger:0 (repeatable; default all)"),
			&cli.GenericFlag{Name: "open-timeout", Value: seconds(), Usage: "maximum `TIME` to wait for a device to open (default 60)"},
			&cli.IntFlag{Name: "replicas", Usage: "create a new pool with `N` NATS replicas, 1 to 5", Value: 1},
			&cli.StringFlag{Name: "max-bytes", Usage: "limit the bucket of a new pool to `SIZE`, such as 10MB"},
		},
	}, {
		name: "remove", summary: "remove Player servers from the pool", args: "ROBOT|HOST:PORT…", run: p.fleetRemove,
		about: `Removes Player servers from the pool. Specify each by its address, or by robot name
if it has only one robot. Clients are notified that the robots are away.`,
		examples: []string{"callboard pool remove r0 lab:6666 --name lab"},
	}, {
		name: "list", summary: "list Player servers and the brokers that read them", run: p.fleetList, flags: asJSON(),
		about: `Lists the pool's Player servers. Each is claimed by a broker, waiting for a broker,
or configured (listed in a broker's own configuration, so it never moves).`,
		examples: []string{"callboard pool list --name lab", "callboard pool list --config callboard.toml --json"},
	}, {
		name: "watch", summary: "list Player servers, then print each change", run: p.fleetWatch, flags: asJSON(),
		about: `Prints a line for each Player server, then another whenever one is added, removed,
or moved to another broker.`,
		examples: []string{"callboard pool watch --name lab"},
	}}
	for i := range all {
		all[i].parent = name
		all[i].flags = slices.Concat([]cli.Flag{
			&cli.StringFlag{Name: "name", Aliases: []string{"fleet"}, Usage: "`NAME` of the pool"},
			repeated("config", "broker configuration `FILE` with the pool name and NATS address in [pool] (repeatable)"),
		}, all[i].flags, natsFlags(), logFlags("error"))
	}
	return command{
		name: name, summary: "manage Player servers shared among brokers", args: "add|remove|list|watch",
		about: `Brokers with the same [pool] configuration share the Player servers listed in a NATS
bucket. One broker reads each server. When a broker fails or joins, as few servers
as possible are reassigned.`,
		examples: []string{"callboard pool add r0=lab:6665 --name lab", "callboard pool list --name lab"},
		run: func(_ context.Context, c *cli.Context) error {
			if c.NArg() == 0 {
				return usagef("missing subcommand; expected add, remove, list or watch")
			}
			return usagef("%q is unknown; expected add, remove, list or watch", c.Args().First())
		},
		subcommands: all,
	}
}

// fleetOf returns the fleet that the flags name. They go before what a file says.
func (p *program) fleetOf(c *cli.Context) (config.Fleet, error) {
	f := config.Fleet{Replicas: 1}
	if files := configFiles(c); len(files) > 0 {
		settings, err := p.load(files, nil)
		if err != nil {
			return f, err
		}
		if settings.Fleet == nil {
			return f, fmt.Errorf("%s has no [pool] section; add one or use --name", files)
		}
		f = *settings.Fleet
	}
	if c.IsSet("replicas") {
		f.Replicas = c.Int("replicas")
	}
	switch f.Name = cmp.Or(c.String("name"), f.Name); {
	case f.Name == "":
		return f, usagef("missing pool name; expected --name NAME or --config FILE")
	case config.FleetNameProblem(f.Name) != "":
		return f, usagef("--name %s", config.FleetNameProblem(f.Name))
	case f.Replicas < 1 || f.Replicas > 5:
		return f, usagef("--replicas %d, expected 1 to 5", f.Replicas)
	}
	err := natsOf(c, &f.NATS)
	return f, err
}

// natsWait is how long a command waits for NATS: longer than servers take to elect a leader.
const natsWait = 20 * time.Second

// withFleet does something with the fleet's bucket, again while NATS cannot answer.
// create has the bucket made if it is missing.
func (p *program) withFleet(ctx context.Context, c *cli.Context, create bool, do func(*fleet.Bucket) error) error {
	logger, err := p.logger(c)
	if err != nil {
		return err
	}
	f, err := p.fleetOf(c)
	if err != nil {
		return err
	}
	waiting, cancel := context.WithTimeout(ctx, natsWait)
	defer cancel()
	conn, err := engine.Connect(waiting, f.NATS, engine.Options{
		Name: "callboard pool", Logger: logger,
		Waits: func() {
			fmt.Fprintf(p.stderr, "callboard pool: no NATS server answers at %s; waiting for it\n", f.NATS)
		},
	})
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("no NATS server answers at %s; start one (nats-server --jetstream), or set its address with --nats", f.NATS)
	} else if err != nil {
		return err
	}
	defer conn.Close()
	for {
		bucket, err := fleet.OpenConfigured(ctx, conn, f)
		if errors.Is(err, fleet.ErrNoFleet) {
			if !create {
				return fmt.Errorf("there is no pool %s at %s; callboard pool add creates it", f.Name, f.NATS)
			}
			bucket, err = fleet.CreateConfigured(ctx, conn, f)
		}
		if err == nil {
			err = do(bucket)
		}
		if !engine.Passes(err) || !deadline.Pause(waiting, engine.AskWait) {
			return err
		}
	}
}

func (p *program) fleetAdd(ctx context.Context, c *cli.Context) error {
	players, err := p.fleetPlayers(c)
	if err != nil {
		return err
	}
	if err := p.withFleet(ctx, c, true, func(b *fleet.Bucket) error { return b.Add(ctx, players) }); err != nil {
		return err
	}
	for _, one := range players {
		fmt.Fprintln(p.stdout, "added", one.Address, someNames(one.Names()))
	}
	return nil
}

// fleetPlayers returns the Player servers that arguments and flags name.
func (p *program) fleetPlayers(c *cli.Context) ([]config.Player, error) {
	players, err := playerFlags(c)
	if err != nil {
		return nil, err
	}
	for _, text := range c.Args().Slice() {
		one, err := config.ParsePlayer(text)
		if err != nil {
			return nil, usagef("%v", err)
		}
		players = append(players, one)
	}
	if len(players) == 0 {
		return nil, usagef("[NAME=]HOST:PORT missing; expected Player servers, or --player-cfg")
	}
	for i := range players {
		if players[i].CFG != "" && c.IsSet("host") {
			if players[i].Address != "" {
				return nil, usagef("--host and FILE.cfg@HOST:PORT cannot be combined")
			}
			players[i].Address = c.String("host")
		}
		players[i].OpenTimeout = c.Generic("open-timeout").(*flagValue[time.Duration]).v.Seconds()
		if players[i].World = c.String("world"); len(textsOf(c, "device")) > 0 {
			players[i].Devices = textsOf(c, "device")
		}
	}
	settings, err := p.load(nil, func(s *config.Config) { s.Players = players })
	if err != nil {
		return nil, err
	}
	file, _ := config.LoadFiles(configFiles(c), nil) // fleetOf reports its problems
	settings.Robots = file.Robots
	if err := p.problems(scenario.AddStartPoses(settings)); err != nil {
		return nil, err
	}
	for i := range settings.Players {
		if err := settings.Players[i].Check(); err != nil {
			return nil, usagef("%v", err)
		}
	}
	return settings.Players, nil
}

// someNames lists a few names, and counts many.
func someNames(names []string) string {
	if len(names) > 4 {
		return fmt.Sprintf("%s … %s (%d)", names[0], names[len(names)-1], len(names))
	}
	return strings.Join(names, " ")
}

func (p *program) fleetRemove(ctx context.Context, c *cli.Context) error {
	words, err := arguments(c, 1, -1, "ROBOT or HOST:PORT")
	if err != nil {
		return err
	}
	var gone []fleet.Server
	err = p.withFleet(ctx, c, false, func(b *fleet.Bucket) error {
		if gone == nil { // else some may be gone by a try before
			board, err := b.Read(ctx)
			if err != nil {
				return err
			}
			if gone, err = namedServers(board.Servers(), words); err != nil {
				return err
			}
		}
		return b.Remove(ctx, gone)
	})
	if err != nil {
		return err
	}
	for _, s := range gone {
		fmt.Fprintln(p.stdout, "removed", s.Address, someNames(s.Robots))
	}
	return nil
}

// namedServers returns the servers that words name, by address or by their one robot.
func namedServers(all []fleet.Server, words []string) (named []fleet.Server, err error) {
	by := map[string]fleet.Server{}
	for _, s := range all {
		by[s.Address] = s
		for _, robot := range s.Robots {
			by[robot], by[robot+"="+s.Address] = s, s
		}
	}
	for _, word := range words {
		s, known := by[word]
		switch {
		case !known:
			return nil, fmt.Errorf("the pool has no robot or Player server %q; callboard pool list shows its members", word)
		case word != s.Address && len(s.Robots) > 1:
			return nil, fmt.Errorf("%s is one of %d robots of a Player server; expected %s, which removes all of them", word, len(s.Robots), s.Address)
		}
		named = append(named, s)
	}
	return named, nil
}

func (p *program) fleetList(ctx context.Context, c *cli.Context) error {
	if _, err := arguments(c, 0, 0, ""); err != nil {
		return err
	}
	return p.withFleet(ctx, c, false, func(b *fleet.Bucket) error {
		board, err := b.Read(ctx)
		if err != nil {
			return err
		}
		if c.Bool("json") {
			return p.printServers(board.Servers(), true)
		}
		t, robots := table{headings: []string{"PLAYER", "ROBOTS", "WORLD", "BROKER", "STATE"}, spare: []int{2}}, map[string]int{}
		for _, s := range board.Servers() {
			t.add(s.Address, someNames(s.Robots), cmp.Or(s.World, "-"), cmp.Or(s.Broker, "-"), strings.TrimSpace(string(s.State)+" "+s.Error))
			robots[s.Broker] += len(s.Robots)
		}
		t.sort()
		p.printTable(&t)
		var shares []string
		for _, id := range board.Brokers() {
			shares = append(shares, fmt.Sprintf("%s %d", id, robots[id]))
		}
		if shares == nil {
			fmt.Fprintln(p.stderr, "callboard pool: no broker of this pool is running; start one with [pool] in its configuration")
		} else if p.terminal(p.stdout) {
			fmt.Fprintln(p.stdout, "\n"+p.wrapped("robots by broker: "+strings.Join(shares, ", ")))
		}
		return nil
	})
}

func (p *program) fleetWatch(ctx context.Context, c *cli.Context) error {
	if _, err := arguments(c, 0, 0, ""); err != nil {
		return err
	}
	return p.withFleet(ctx, c, false, func(b *fleet.Bucket) error {
		var before []fleet.Server
		for failing := false; ctx.Err() == nil; deadline.Pause(ctx, 250*time.Millisecond) {
			board, err := b.Read(ctx)
			if err != nil && !failing && ctx.Err() == nil {
				fmt.Fprintf(p.stderr, "callboard pool: %v; trying again\n", err)
			}
			if failing = err != nil; failing {
				continue
			}
			now := board.Servers()
			if err := p.printServers(changedServers(before, now), c.Bool("json")); err != nil {
				return err
			}
			before = now
		}
		return nil
	})
}

// changedServers returns the servers that are not as they were before, and those that are gone.
func changedServers(before, now []fleet.Server) (changed []fleet.Server) {
	left := map[string]fleet.Server{}
	for _, s := range before {
		left[s.Address] = s
	}
	for _, s := range now {
		if was := left[s.Address]; was.State != s.State || was.Broker != s.Broker || !slices.Equal(was.Robots, s.Robots) {
			changed = append(changed, s)
		}
		delete(left, s.Address)
	}
	for _, address := range slices.Sorted(maps.Keys(left)) {
		changed = append(changed, fleet.Server{Address: address, Robots: left[address].Robots, State: "removed"})
	}
	return changed
}

// printServers prints a line for each.
func (p *program) printServers(all []fleet.Server, asJSON bool) error {
	for _, s := range all {
		line := fmt.Appendf(nil, "%s %s %s", s.Address, someNames(s.Robots), strings.TrimSpace(string(s.State)+" "+s.Broker+s.Error))
		if asJSON {
			line, _ = json.Marshal(s) // texts
		}
		if err := writeLine(p.stdout, line); err != nil {
			return err
		}
	}
	return nil
}
