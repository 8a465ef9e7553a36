//go:build !quick

package natscmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/extensions/nats/natsconn"
	"callboard/bridge/extensions/nats/pool"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/deadline"
	"callboard/internal/sorting"

	"github.com/urfave/cli/v2"
)

// Pool returns the pool command.
func Pool(env *cmdutil.Env) cmdutil.Command {
	asJSON := func() []cli.Flag {
		return []cli.Flag{&cli.BoolFlag{Name: "json", Usage: "print one JSON object per Player server"}}
	}
	all := []cmdutil.Command{{
		Name: "add", Summary: "add Player servers to the pool", Args: "[NAME=]HOST:PORT…", Run: env.Action(fleetAdd),
		About: `Adds Player servers to the pool, creating the pool if necessary. NAME is the robot
name. An existing entry for the server is replaced. Every broker of the pool
must be able to reach the address. The [robot.NAME] tables of --config are stored
with the robots; a broker's own tables take precedence.`,
		Examples: []string{
			"callboard pool add r0=lab:6665 r1=lab:6666 --name lab",
			"callboard worlds export cave && callboard pool add --player-cfg cave.cfg --host lab --config callboard.toml",
		},
		Flags: []cli.Flag{
			cmdutil.Repeated("player", "a Player server, `[NAME=]HOST:PORT`, as for serve (repeatable)"),
			cmdconfig.PlayerCfgFlag("add"),
			&cli.StringFlag{Name: "host", Usage: "`HOST` on which the Player configurations run (default localhost)"},
			&cli.StringFlag{Name: "world", Usage: "`NAME` of the world that the robots are in"},
			cmdutil.Repeated("device", "`PATTERN` of the devices to open, such as laser or ranger:0 (repeatable; default all)"),
			&cli.GenericFlag{Name: "open-timeout", Value: cmdutil.Seconds(), Usage: "maximum `TIME` to wait for a device to open (default 60)"},
			&cli.IntFlag{Name: "replicas", Usage: "create a new pool with `N` NATS replicas, 1 to 5", Value: 1},
			&cli.StringFlag{Name: "max-bytes", Usage: "limit the bucket of a new pool to `SIZE`, such as 10MB"},
		},
	}, {
		Name: "remove", Summary: "remove Player servers from the pool", Args: "ROBOT|HOST:PORT…", Run: env.Action(fleetRemove),
		About: `Removes Player servers from the pool. Specify each by its address, or by robot name
if it has only one robot. Clients are notified that the robots are away.`,
		Examples: []string{"callboard pool remove r0 lab:6666 --name lab"},
	}, {
		Name: "list", Summary: "list Player servers and the brokers that read them", Run: env.Action(fleetList), Flags: asJSON(),
		About: `Lists the pool's Player servers. Each is claimed by a broker, waiting for a broker,
or configured (listed in a broker's own configuration, so it never moves).`,
		Examples: []string{"callboard pool list --name lab", "callboard pool list --config callboard.toml --json"},
	}, {
		Name: "watch", Summary: "list Player servers, then print each change", Run: env.Action(fleetWatch), Flags: asJSON(),
		About: `Prints a line for each Player server, then another whenever one is added, removed,
or moved to another broker.`,
		Examples: []string{"callboard pool watch --name lab"},
	}}
	for i := range all {
		all[i].Parent = "pool"
		all[i].Flags = slices.Concat([]cli.Flag{
			&cli.StringFlag{Name: "name", Usage: "`NAME` of the pool"},
			cmdutil.Repeated("config", "broker configuration `FILE` with the pool name and NATS address in [pool] (repeatable)"),
		}, all[i].Flags, natsFlags(), cmdutil.LogFlags("error"))
	}
	return cmdutil.Command{
		Name: "pool", Summary: "manage Player servers shared among brokers", Args: "add|remove|list|watch",
		About: `Brokers with the same [pool] configuration share the Player servers listed in a NATS
bucket. One broker reads each server. When a broker fails or joins, as few servers
as possible are reassigned.`,
		Examples: []string{"callboard pool add r0=lab:6665 --name lab", "callboard pool list --name lab"},
		Run: func(_ context.Context, c *cli.Context) error {
			if c.NArg() == 0 {
				return cmdutil.Usagef("missing subcommand; expected add, remove, list or watch")
			}
			return cmdutil.Usagef("%q is unknown; expected add, remove, list or watch", c.Args().First())
		},
		Subcommands: all,
	}
}

// fleetOf returns the fleet that the flags name. They go before what a file says.
func fleetOf(env *cmdutil.Env, c *cli.Context) (config.Fleet, error) {
	f := config.Fleet{Replicas: 1}
	if files := cmdconfig.ConfigFiles(c); len(files) > 0 {
		settings, err := cmdconfig.LoadConfig(env, files, nil)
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
		return f, cmdutil.Usagef("missing pool name; expected --name NAME or --config FILE")
	case config.FleetNameProblem(f.Name) != "":
		return f, cmdutil.Usagef("--name %s", config.FleetNameProblem(f.Name))
	case f.Replicas < 1 || f.Replicas > 5:
		return f, cmdutil.Usagef("--replicas %d, expected 1 to 5", f.Replicas)
	}
	err := natsOf(c, &f.NATS)
	return f, err
}

// natsWait is how long a command waits for NATS: longer than servers take to elect a leader.
const natsWait = 20 * time.Second

// withFleet does something with the fleet's bucket, again while NATS cannot answer.
// create has the bucket made if it is missing.
func withFleet(ctx context.Context, env *cmdutil.Env, c *cli.Context, create bool, do func(*pool.Bucket) error) error {
	logger, err := env.Logger(c)
	if err != nil {
		return err
	}
	f, err := fleetOf(env, c)
	if err != nil {
		return err
	}
	waiting, cancel := context.WithTimeout(ctx, natsWait)
	defer cancel()
	conn, err := natsconn.Connect(waiting, f.NATS, natsconn.Options{
		Name: "callboard pool", Logger: logger,
		Waits: func() {
			fmt.Fprintf(env.Stderr, "callboard pool: no NATS server answers at %s; waiting for it\n", f.NATS)
		},
	})
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("no NATS server answers at %s; start one (nats-server --jetstream), or set its address with --nats", f.NATS)
	} else if err != nil {
		return err
	}
	defer conn.Close()
	for {
		bucket, err := pool.OpenConfigured(ctx, conn, f)
		if errors.Is(err, pool.ErrNoFleet) {
			if !create {
				return fmt.Errorf("there is no pool %s at %s; callboard pool add creates it", f.Name, f.NATS)
			}
			bucket, err = pool.Create(ctx, conn, f)
		}
		if err == nil {
			err = do(bucket)
		}
		if !natsconn.Passes(err) || !deadline.Pause(waiting, natsconn.AskWait) {
			return err
		}
	}
}

func fleetAdd(ctx context.Context, env *cmdutil.Env, c *cli.Context) error {
	players, err := fleetPlayers(env, c)
	if err != nil {
		return err
	}
	if err := withFleet(ctx, env, c, true, func(b *pool.Bucket) error { return b.Add(ctx, players) }); err != nil {
		return err
	}
	for _, one := range players {
		fmt.Fprintln(env.Stdout, "added", one.Address, someNames(one.Names()))
	}
	return nil
}

// fleetPlayers returns the Player servers that arguments and flags name.
func fleetPlayers(env *cmdutil.Env, c *cli.Context) ([]config.Player, error) {
	players, err := cmdconfig.PlayerFlags(c)
	if err != nil {
		return nil, err
	}
	for _, text := range c.Args().Slice() {
		one, err := config.ParsePlayer(text)
		if err != nil {
			return nil, cmdutil.Usagef("%v", err)
		}
		players = append(players, one)
	}
	if len(players) == 0 {
		return nil, cmdutil.Usagef("[NAME=]HOST:PORT missing; expected Player servers, or --player-cfg")
	}
	for i := range players {
		if players[i].CFG != "" && c.IsSet("host") {
			if players[i].Address != "" {
				return nil, cmdutil.Usagef("--host and FILE.cfg@HOST:PORT cannot be combined")
			}
			players[i].Address = c.String("host")
		}
		players[i].OpenTimeout = c.Generic("open-timeout").(*cmdutil.FlagValue[time.Duration]).Value.Seconds()
		if players[i].World = c.String("world"); len(cmdutil.TextsOf(c, "device")) > 0 {
			players[i].Devices = cmdutil.TextsOf(c, "device")
		}
	}
	settings, err := cmdconfig.LoadConfig(env, nil, func(s *config.Config) { s.Players = players })
	if err != nil {
		return nil, err
	}
	file, _ := config.LoadFiles(cmdconfig.ConfigFiles(c), nil) // fleetOf reports its problems
	settings.Robots = file.Robots
	if err := env.Problems(scenario.AddStartPoses(settings)); err != nil {
		return nil, err
	}
	for i := range settings.Players {
		if err := settings.Players[i].Check(); err != nil {
			return nil, cmdutil.Usagef("%v", err)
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

func fleetRemove(ctx context.Context, env *cmdutil.Env, c *cli.Context) error {
	words, err := cmdutil.Arguments(c, 1, -1, "ROBOT or HOST:PORT")
	if err != nil {
		return err
	}
	var gone []pool.Server
	err = withFleet(ctx, env, c, false, func(b *pool.Bucket) error {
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
		fmt.Fprintln(env.Stdout, "removed", s.Address, someNames(s.Robots))
	}
	return nil
}

// namedServers returns the servers that words name, by address or by their one robot.
func namedServers(all []pool.Server, words []string) (named []pool.Server, err error) {
	by := map[string]pool.Server{}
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

func fleetList(ctx context.Context, env *cmdutil.Env, c *cli.Context) error {
	if _, err := cmdutil.Arguments(c, 0, 0, ""); err != nil {
		return err
	}
	return withFleet(ctx, env, c, false, func(b *pool.Bucket) error {
		board, err := b.Read(ctx)
		if err != nil {
			return err
		}
		if c.Bool("json") {
			return printServers(env, board.Servers(), true)
		}
		t, robots := cmdutil.Table{Headings: []string{"PLAYER", "ROBOTS", "WORLD", "BROKER", "STATE"}, Spare: []int{2}}, map[string]int{}
		for _, s := range board.Servers() {
			t.Add(s.Address, someNames(s.Robots), cmp.Or(s.World, "-"), cmp.Or(s.Broker, "-"), strings.TrimSpace(string(s.State)+" "+s.Error))
			robots[s.Broker] += len(s.Robots)
		}
		t.Sort()
		env.PrintTable(&t)
		var shares []string
		for _, id := range board.Brokers() {
			shares = append(shares, fmt.Sprintf("%s %d", id, robots[id]))
		}
		if shares == nil {
			fmt.Fprintln(env.Stderr, "callboard pool: no broker of this pool is running; start one with [pool] in its configuration")
		} else if env.Terminal(env.Stdout) {
			fmt.Fprintln(env.Stdout, "\n"+env.Wrapped("robots by broker: "+strings.Join(shares, ", ")))
		}
		return nil
	})
}

func fleetWatch(ctx context.Context, env *cmdutil.Env, c *cli.Context) error {
	if _, err := cmdutil.Arguments(c, 0, 0, ""); err != nil {
		return err
	}
	return withFleet(ctx, env, c, false, func(b *pool.Bucket) error {
		var before []pool.Server
		for failing := false; ctx.Err() == nil; deadline.Pause(ctx, 250*time.Millisecond) {
			board, err := b.Read(ctx)
			if err != nil && !failing && ctx.Err() == nil {
				fmt.Fprintf(env.Stderr, "callboard pool: %v; trying again\n", err)
			}
			if failing = err != nil; failing {
				continue
			}
			now := board.Servers()
			if err := printServers(env, changedServers(before, now), c.Bool("json")); err != nil {
				return err
			}
			before = now
		}
		return nil
	})
}

// changedServers returns the servers that are not as they were before, and those that are gone.
func changedServers(before, now []pool.Server) (changed []pool.Server) {
	left := map[string]pool.Server{}
	for _, s := range before {
		left[s.Address] = s
	}
	for _, s := range now {
		if was := left[s.Address]; was.State != s.State || was.Broker != s.Broker || !slices.Equal(was.Robots, s.Robots) {
			changed = append(changed, s)
		}
		delete(left, s.Address)
	}
	for _, address := range sorting.Keys(left) {
		changed = append(changed, pool.Server{Address: address, Robots: left[address].Robots, State: "removed"})
	}
	return changed
}

// printServers prints a line for each.
func printServers(env *cmdutil.Env, all []pool.Server, asJSON bool) error {
	for _, s := range all {
		line := fmt.Appendf(nil, "%s %s %s", s.Address, someNames(s.Robots), strings.TrimSpace(string(s.State)+" "+s.Broker+s.Error))
		if asJSON {
			line, _ = json.Marshal(s) // texts
		}
		if err := cmdutil.WriteLine(env.Stdout, line); err != nil {
			return err
		}
	}
	return nil
}
