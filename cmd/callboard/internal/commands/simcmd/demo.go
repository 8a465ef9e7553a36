package simcmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdports"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/demo"
	"callboard/cmd/callboard/internal/scenarios/bundled"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/cmd/callboard/internal/scenarios/worldmap"
	"callboard/internal/tempdir"
	"callboard/sim"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"
	"callboard/worlds"

	"github.com/urfave/cli/v2"
	"golang.org/x/sync/errgroup"
)

const (
	// roamBrokers is how many brokers programs roam among unless told otherwise.
	roamBrokers = 6
	maxBrokers  = demo.MaxBrokers

	// Defaults of the other modes.
	segmentBrokers = 4
	adhocRobots    = 10
	adhocRange     = 8.0 // m
	killEach       = 10 * time.Second
)

// Demo returns the demo command.
func Demo(env *cmdutil.Env, clipViewer func(fs.FS, *slog.Logger) bridge.ClipViewer) cmdutil.Command {
	robots, brokers, every := cmdutil.Count(), cmdutil.Count(), cmdutil.Seconds()
	return cmdutil.Command{
		Name: "demo", Summary: "run simulated robots, a broker and the web UI in one process", Args: "[WORLD]",
		About: `Simulates robots in a bundled world, serves them over the Player protocol on
loopback, and connects a broker to them. Prints the address of the web UI and a
watch command to try in another terminal. If a port is in use, the demo picks a
free one. All data is temporary.

WORLD, or --world, is a world file or the name of a bundled world: cave, office,
patrol, swarm or warehouse. The warehouse has 100 robots, zones and example
conditions. In the office, each robot has a planner that drives to a goal.

With --instances, the demo runs several copies of the world, each with its own seed.
The names of their robots and worlds start with i1-, i2- and so on. It cannot be
combined with --roam or --adhoc.

With --controller, the robots do not wander. COMMAND starts once they are up, with
CALLBOARD_URL in its environment, and may be an event loop or use steps(). The demo
shows its output, and continues after it exits. If it failed, the demo's exit status
is 1. It cannot be combined with --brokers, --roam, --segment, --adhoc or --standby.

With --brokers, several linked brokers share the robots. With --roam, each broker
also covers part of the floor. A client steers each robot from its sensor readings
and hands over to the next broker when the robot enters that broker's coverage.
The demo reports hand-over times and counts delivered, lost and duplicated
notifications. It exits with status 1 if any were lost or duplicated.

With --segment (Linux only), all brokers share one network segment, the loopback,
and a client at each broker subscribes to all scans. Each scan is sent once, by
multicast. The web UI and callboard status show which links use multicast.

With --adhoc, each robot carries a broker and a client that subscribes to all other
robots. Brokers discover each other with beacons. Beacon loss grows with distance
up to --range, and with --sight walls block beacons. Links form and break as the
robots move. Notifications for another network partition are queued until the
partitions reconnect. The web UI shows these queues.

With --standby, an active broker, a standby and a witness run as three processes.
The demo kills the active side at the interval set by --every, and the standby takes
over. It prints each failover time and the number of lost and duplicated readings,
and exits with status 1 if there were any.`,
		Examples: []string{
			"callboard demo",
			"callboard demo --robots 20 --listen 127.0.0.1:0",
			"callboard demo --world warehouse",
			"callboard demo office",
			"callboard demo --instances 4",
			"callboard demo cave --controller 'python3 avoid.py' --config rules.toml",
			"callboard demo --brokers 6 --roam",
			"callboard demo --segment",
			"callboard demo --adhoc --robots 12 --range 5",
			"callboard demo --standby",
		},
		Flags: slices.Concat([]cli.Flag{
			cmdconfig.ConfigFlag(),
			&cli.StringFlag{Name: "listen", Usage: "`HOST:PORT` for clients and the web UI; additional brokers use the next ports (default " + cmdconfig.DefaultListen + ")"},
			cmdports.PlayerPortFlag(" (default 6665, or free ones if it is in use)"),
			&cli.GenericFlag{Name: "robots", Value: robots, Usage: "use a bundled world with `N` robots"},
			&cli.StringFlag{Name: "world", Usage: "world or .cfg `FILE`, or bundled world, to simulate in real time, ignoring its speed and time limit"},
			&cli.GenericFlag{Name: "instances", Value: cmdutil.Count(), Usage: "run `N` copies of the world"},
			&cli.StringFlag{Name: "controller", Usage: "shell `COMMAND` that drives the robots in place of wandering"},
			&cli.GenericFlag{Name: "brokers", Value: brokers, Usage: "run `N` linked brokers (default 1, with --roam 6, with --segment 4)"},
			&cli.StringFlag{Name: "registry", Usage: "registry `MODE`: one (at one broker, the default) or every (at every broker)"},
			&cli.BoolFlag{Name: "roam", Usage: "hand clients over between brokers as their robots move"},
			&cli.BoolFlag{Name: "segment", Usage: "use multicast for readings that several brokers need"},
			&cli.BoolFlag{Name: "adhoc", Usage: "run a broker on each robot, with discovery by beacons"},
			&cli.Float64Flag{Name: "range", Usage: "range of beacons and links, in `METRES`", Value: adhocRange},
			&cli.BoolFlag{Name: "sight", Usage: "require line of sight for beacons and links"},
			&cli.BoolFlag{Name: "standby", Usage: "run an active/standby pair and repeatedly kill the active side"},
			&cli.GenericFlag{Name: "every", Value: every, Usage: "`TIME` between kills with --standby (default 10 s)"},
		}, cmdutil.LogFlags("warn")),
		Run: func(ctx context.Context, c *cli.Context) error {
			args, err := cmdutil.Arguments(c, 0, 1, "")
			if err == nil && len(args) == 1 {
				if c.IsSet("world") {
					return cmdutil.Usagef("WORLD and --world cannot be combined")
				}
				err = c.Set("world", args[0])
			}
			if err != nil {
				return err
			}
			d := demoRun{env: env, clipViewer: clipViewer, c: c, brokers: brokers.Value, robots: robots.Value, roam: c.Bool("roam"), segment: c.Bool("segment"), adhoc: c.Bool("adhoc"), registry: c.String("registry"), standby: c.Bool("standby"), every: every.Value}
			if err := d.check(); err != nil {
				return err
			}
			return d.run(ctx)
		},
	}
}

// demoRun is a run of the command.
type demoRun struct {
	env      *cmdutil.Env
	c        *cli.Context
	brokers  int
	robots   int // 0: as the world has
	roam     bool
	segment  bool
	adhoc    bool
	standby  bool
	every    time.Duration                 // of standby: the active side is killed; 0: the default
	registry string                        // the mode; "": the default
	bundle   worlds.Bundle                 // zero unless --world names a bundled world
	planners map[string][]simdriver.Device // of the bundled world, by robot
	logger   *slog.Logger

	clipViewer func(fs.FS, *slog.Logger) bridge.ClipViewer
}

// check completes what the flags say, and refuses what contradicts itself.
func (d *demoRun) check() (err error) {
	if d.logger, err = d.env.Logger(d.c); err != nil {
		return err
	}
	if err := d.checkController(); err != nil {
		return err
	}
	if err := d.checkInstances(); err != nil {
		return err
	}
	if d.segment {
		if err := d.checkSegment(); err != nil {
			return err
		}
	}
	if d.adhoc || d.c.IsSet("range") || d.c.IsSet("sight") {
		if err := d.checkAdhoc(); err != nil {
			return err
		}
	}
	if err := d.checkStandby(); err != nil {
		return err
	}
	if d.brokers == 0 {
		d.brokers = 1
		if d.roam {
			d.brokers = roamBrokers
		}
	}
	switch {
	case d.c.String("world") != "" && d.robots > 0:
		return cmdutil.Usagef("--world and --robots cannot be combined")
	case d.brokers > maxBrokers:
		return cmdutil.Usagef("--brokers %d: the demo runs %d at most", d.brokers, maxBrokers)
	case d.registry != "" && d.registry != config.RegistryOne && d.registry != config.RegistryEvery:
		return cmdutil.Usagef("--registry %s: expected %s or %s", d.registry, config.RegistryOne, config.RegistryEvery)
	case d.registry != "" && d.brokers < 2:
		return cmdutil.Usagef("--registry requires --brokers 2 or more")
	case d.roam && d.brokers < 2:
		return cmdutil.Usagef("--roam requires --brokers 2 or more")
	case d.roam && d.robots > worlds.MaxPatrols():
		return cmdutil.Usagef("--robots %d: --roam supports at most %d robots", d.robots, worlds.MaxPatrols())
	}
	return nil
}

func (d *demoRun) run(ctx context.Context) error {
	file, patrols, err := d.world()
	if err != nil {
		return err
	}
	data, removeData, err := tempdir.Make("", "demo")
	if err != nil {
		return err
	}
	defer removeData()
	if d.adhoc {
		if d.brokers = carriers(file); d.brokers > maxBrokers {
			return cmdutil.Usagef("%s has %d robots; with --adhoc each carries a broker, and the demo runs %d at most", file.File, d.brokers, maxBrokers)
		}
	}
	if d.planners, err = bundled.Planners(d.bundle, file); err != nil {
		return err
	}
	s, err := d.simulate(file, !patrols && d.controller() == "")
	if err != nil {
		return err
	}
	if d.standby {
		return d.runStandby(ctx, s, data)
	}
	n, err := d.cluster(s, data, patrols)
	if err != nil {
		return errors.Join(err, s.ports.Close())
	}
	d.announce(n, s)
	group, running := errgroup.WithContext(ctx)
	// The simulator outlasts the brokers, which stop their robots when they end.
	simulating, stopSimulator := context.WithCancel(context.WithoutCancel(running))
	group.Go(func() error { return s.run(simulating) })
	group.Go(func() error {
		defer stopSimulator()
		return n.Run(running)
	})
	if d.roam {
		showCounts(running, d.env, n)
	}
	controllerErr := d.runController(running, n)
	err = errors.Join(group.Wait(), controllerErr)
	if d.roam {
		return errors.Join(err, summary(d.env, n))
	}
	return err
}

// cluster creates the brokers that the flags ask for.
func (d *demoRun) cluster(s *demoFloors, data string, patrols bool) (*demo.Cluster, error) {
	plans := worldmap.Plans{}
	for _, world := range s.worlds {
		plan, err := worldmap.Draw(world.Name, world.Model)
		if err != nil {
			return nil, fmt.Errorf("drawing the floor plan: %w", err)
		}
		plans[world.Name] = plan
	}
	floor := scenario.Floor(s.file)
	c := demo.Config{
		Worlds: s.worlds, FloorPlan: plans.Of, Brokers: d.brokers, Registry: d.registry, Dir: data, Logger: d.logger, Page: d.env.Page, ViewClip: d.clipViewer(d.env.Page, d.logger),
		Settings: func(change func(*config.Config)) (*config.Config, error) {
			return d.settings(change, s.robots(), floor)
		},
	}
	switch {
	case d.roam:
		c.Mode, c.Patrol = demo.Roam, patrols
	case d.segment:
		c.Mode = demo.Segment
	case d.adhoc:
		c.Mode, c.Range, c.Sight = demo.Adhoc, d.c.Float64("range"), d.c.Bool("sight")
	}
	return demo.NewCluster(c)
}

// world is the world that the flags ask for; patrols reports whether its robots
// are on rounds that their programs know.
func (d *demoRun) world() (file *worldfile.World, patrols bool, err error) {
	if name := d.c.String("world"); name != "" {
		s, err := cmdconfig.Resolve(d.env, scenario.Inputs{World: name})
		if err != nil {
			return nil, false, err
		}
		d.bundle, _ = bundled.Find(name)
		return s.World, false, nil
	}
	if !d.roam {
		file, err = cmdconfig.BundledWorld(d.env, d.robots)
		return file, false, err
	}
	robots := d.robots
	if robots == 0 {
		robots = min(d.brokers, worlds.MaxPatrols())
	}
	open, name := worlds.Patrol(robots)
	file, err = cmdconfig.LoadWorld(d.env, open, name)
	return file, true, err
}

// checkSegment completes what the flags say of brokers on one segment.
func (d *demoRun) checkSegment() error {
	if d.brokers == 0 {
		d.brokers = segmentBrokers
	}
	switch {
	case d.roam || d.adhoc || d.standby:
		return cmdutil.Usagef("--segment cannot be combined with --roam, --adhoc or --standby")
	case d.brokers < 3:
		return cmdutil.Usagef("--brokers %d: expected 3 or more with --segment, because multicast needs several receivers", d.brokers)
	}
	return nil
}

// checkAdhoc completes what the flags say of robots that carry brokers.
func (d *demoRun) checkAdhoc() error {
	switch {
	case !d.adhoc:
		return cmdutil.Usagef("--range and --sight require --adhoc")
	case d.roam || d.brokers > 0 || d.registry != "":
		return cmdutil.Usagef("--adhoc cannot be combined with --roam, --brokers or --registry: each robot carries a broker, and each broker has the registry")
	case !(d.c.Float64("range") > 0):
		return cmdutil.Usagef("--range %g: expected more than 0 m", d.c.Float64("range"))
	case d.robots == 1 || d.robots > maxBrokers:
		return cmdutil.Usagef("--robots %d: with --adhoc each carries a broker, and the demo runs 2 to %d", d.robots, maxBrokers)
	}
	if d.robots == 0 && d.c.String("world") == "" {
		d.robots = adhocRobots
	}
	return nil
}

// carriers counts the robots of a world, which carry brokers.
func carriers(file *worldfile.World) (n int) {
	w, err := sim.New(sim.Config{World: file})
	if err != nil {
		return 0
	}
	return len(w.Robots())
}

// checkStandby refuses what contradicts a pair.
func (d *demoRun) checkStandby() error {
	switch {
	case !d.standby && d.c.IsSet("every"):
		return cmdutil.Usagef("--every requires --standby")
	case d.standby && (d.roam || d.adhoc || d.brokers > 0 || d.registry != "" || d.c.IsSet("listen") || d.c.IsSet("config")):
		return cmdutil.Usagef("--standby cannot be combined with --listen, --config, --brokers, --roam or --adhoc: it configures its own pair of brokers")
	case d.standby && d.killEach() < 5*time.Second:
		return cmdutil.Usagef("--every %v: expected 5 s or more, so that the killed side has time to restart", d.killEach())
	}
	return nil
}

func (d *demoRun) killEach() time.Duration {
	if d.every == 0 {
		return killEach
	}
	return d.every
}
