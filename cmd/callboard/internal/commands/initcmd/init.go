package initcmd

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdports"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/scaffold/netplan"
	"callboard/cmd/callboard/internal/scenarios/scenario"

	"github.com/urfave/cli/v2"
)

// Init returns the init command.
func Init(env *cmdutil.Env) cmdutil.Command {
	return cmdutil.Command{
		Name: "init", Summary: "create a broker or Player configuration, or a world from a floor plan", Args: "[FILE | DIR]",
		About: `Writes a commented configuration for callboard serve --config to FILE (default
callboard.toml). With --player, it queries a running Player server, names its robots,
and lists the name to use for each device in conditions. With --ros, it does the same
for a foxglove_bridge. Without --player, --player-cfg or --ros, it prompts for the
settings.

With --brokers, it writes b1.toml, b2.toml and so on to DIR, for a network in which all
brokers are linked. The ports for clients count up from that of --listen, and those for
links follow. The servers of --player, --player-cfg and --ros go to the brokers in turn.
Given host names, it also writes certificates and a token, and uses only the port of --listen.

With --instances, it writes N copies of --player-cfg to DIR, on ports from --player-port
upward, with the files of one broker or of --brokers. The script DIR/start runs them all
until Ctrl-C, with player if that is installed, or else with callboard sim. The names
of robots and worlds start with i1-, i2- and so on. With several --player-cfg or with
--vary, it writes N copies of each combination. Their recordings keep the values.

With --world, it writes a Player configuration instead (default WORLD.cfg), which serves
all robots of a Stage world, from --player-port upward. It leaves out the sensors that
a ctrl plug-in may claim, and names them.

With --plan, it turns a floor plan into a world with robots, rules and a controller, in
the folder DIR (default: the plan's name). The plan is a PNG, JPEG or PGM picture, which
needs --scale, or the YAML file of a ROS map. No file is overwritten.`,
		Examples: []string{
			"callboard init",
			"callboard init --player localhost:6665",
			"callboard init --ros ws://robot:8765",
			"callboard init lab.toml --player r0=lab:6665 --player r1=lab:6666",
			"callboard init net --brokers 3",
			"callboard init site --brokers lab1,lab2,lab3",
			"callboard worlds export cave && callboard init --player-cfg cave.cfg",
			"callboard worlds export cave && callboard init caves --player-cfg cave.cfg --instances 50 --brokers 3",
			"callboard worlds export patrol && callboard init lab.cfg --world patrol.world",
			"callboard worlds export office && callboard init lab --plan office.png --scale 0.05 --robots 4",
		},
		Flags: append([]cli.Flag{
			cmdutil.Repeated("player", "a running Player server to query, `[NAME=]HOST:PORT` (repeatable)"),
			cmdconfig.PlayerCfgFlag("read"),
			cmdconfig.ROSFlag("query"),
			&cli.StringFlag{Name: "listen", Value: cmdconfig.DefaultListen, Usage: "`HOST:PORT` for clients and the web UI; a non-loopback address also gets an access token"},
			&cli.StringFlag{Name: "gateway", Usage: "`HOST:PORT` of the gateway for Player programs (default none)"},
			&cli.StringFlag{Name: "world", Usage: "write a Player configuration for the Stage world `FILE.world`, or for that of a .cfg"},
			cmdports.PlayerPortFlag(" (with --world, --plan or --instances; default 6665)"),
			&cli.GenericFlag{Name: "instances", Value: cmdutil.Count(), Usage: "write `N` copies of --player-cfg, and a script that runs them"},
			cmdutil.Repeated("vary", "with --instances, replace ${NAME} in the .cfg, world and included files\nby each value of `NAME=LIST` (repeatable)"),
			&cli.StringFlag{Name: "brokers", Usage: "write a network of brokers: `N|HOST,...` is their number on this machine, or their hosts"},
			&cli.BoolFlag{Name: "force", Usage: "overwrite an existing file"},
		}, floorPlanFlags()...),
		Run: func(ctx context.Context, c *cli.Context) error {
			args, err := cmdutil.Arguments(c, 0, 1, "")
			if err != nil {
				return err
			}
			if c.IsSet("instances") {
				return initInstances(env, c, args)
			}
			if c.IsSet("vary") {
				return cmdutil.Usagef("--vary needs --instances N, the number of copies of each combination")
			}
			if c.IsSet("plan") {
				return initFromFloorPlan(env, c, args)
			}
			if err := refuseFloorPlanFlags(c); err != nil {
				return err
			}
			if c.IsSet("world") {
				return initFromWorld(env, c, args)
			}
			if _, given := cmdports.PlayerPort(c); given {
				return cmdutil.Usagef("--player-port needs --world, --plan or --instances; to read a configuration on other ports, use --player-cfg FILE.cfg@HOST:PORT")
			}
			if c.IsSet("brokers") {
				return initNetwork(ctx, env, c, args)
			}
			file := "callboard.toml"
			if len(args) > 0 {
				file = args[0]
			}
			if strings.EqualFold(filepath.Ext(file), ".world") {
				return cmdutil.Usagef("%s would be the output; to generate a Player configuration from it, use --world %s", file, cmdutil.ShellPath(file))
			}
			if err := checkOverwrite(c, file); err != nil {
				return err
			}
			plan := &plan{file: file, listen: c.String("listen"), gateway: c.String("gateway")}
			if err := addFlaggedSources(ctx, env, c, plan); err != nil {
				return err
			}
			if len(plan.servers)+len(plan.bridges) == 0 {
				if err := interview(ctx, env, plan); err != nil {
					return err
				}
			}
			return writePlan(env, plan)
		},
	}
}

// addFlaggedSources adds the servers of --player, --player-cfg and --ros to a plan.
func addFlaggedSources(ctx context.Context, env *cmdutil.Env, c *cli.Context, plan *plan) error {
	players, err := cmdconfig.PlayerFlags(c)
	if err != nil {
		return err
	}
	if err := checkPlayerConfigs(env, players...); err != nil {
		return err
	}
	for _, player := range players {
		if err := plan.add(ctx, player); err != nil {
			return err
		}
	}
	bridges, err := cmdconfig.ROSFlags(c)
	if err != nil {
		return err
	}
	for _, table := range bridges {
		if err := plan.addBridge(ctx, table, env.Dialer()); err != nil {
			return err
		}
	}
	return nil
}

// checkOverwrite refuses an existing file, unless --force is set.
func checkOverwrite(c *cli.Context, file string) error {
	if _, err := os.Stat(file); err == nil && !c.Bool("force") {
		return fmt.Errorf("%s: file already exists; choose another name, or use --force to overwrite it", file)
	}
	return nil
}

// pathFromFile returns the path by which a configuration file refers to target.
func pathFromFile(file, target string) (string, error) {
	target, err := filepath.Abs(target)
	if err != nil {
		return "", err
	}
	if folder, err := filepath.Abs(filepath.Dir(file)); err == nil {
		if relative, err := filepath.Rel(folder, target); err == nil {
			return relative, nil
		}
	}
	return target, nil
}

// checkPlayerConfigs reads the Player configurations among players, as serve will.
func checkPlayerConfigs(env *cmdutil.Env, players ...config.Player) error {
	files := slices.DeleteFunc(slices.Clone(players), func(player config.Player) bool { return player.CFG == "" })
	if len(files) == 0 {
		return nil
	}
	_, err := cmdconfig.Resolve(env, scenario.Inputs{Flags: func(c *config.Config) {
		c.Broker.ID = "init" // the host name need not be a valid one
		c.Players = files
	}})
	return err
}

// plan is a configuration that is about to be written.
type plan struct {
	file            string
	listen, gateway string
	servers         []plannedServer
	bridges         []string // the text of each [[ros]]
	robots          int      // that have got a name
}

// plannedServer is a Player server that a plan has, or a Player configuration.
type plannedServer struct {
	player   config.Player
	notes    []string // what its devices are
	givenCFG string   // player.CFG as seen from the working directory
}

// add asks a Player server what it has, and takes it into the plan.
func (l *plan) add(ctx context.Context, player config.Player) error {
	if player.CFG != "" {
		file, err := pathFromFile(l.file, player.CFG)
		if err != nil {
			return err
		}
		server := plannedServer{player: player, givenCFG: player.CFG}
		server.player.CFG = file
		l.servers = append(l.servers, server)
		return nil
	}
	devices, err := AskServer(ctx, player.Address)
	if err != nil {
		return err
	}
	server := plannedServer{player: config.Player{Address: player.Address, Robot: player.Robot}, notes: deviceNotes(devices)}
	if robots := robotsOf(devices); len(robots) > 1 {
		server.player.Robot, server.player.Robots = "", map[string][]string{}
		for _, devices := range robots {
			server.player.Robots[fmt.Sprintf("r%d", l.robots)] = devices
			l.robots++
		}
	}
	l.servers = append(l.servers, server)
	return nil
}

// interview asks whoever sits in front what a plan is to have.
func interview(ctx context.Context, env *cmdutil.Env, l *plan) error {
	in := bufio.NewScanner(env.Stdin)
	ask := func(question, standard string) string {
		shown := ""
		if standard != "" {
			shown = " [" + standard + "]"
		}
		fmt.Fprintf(env.Stderr, "%s%s: ", question, shown)
		if !in.Scan() {
			fmt.Fprintln(env.Stderr)
			return standard
		}
		if answer := strings.TrimSpace(in.Text()); answer != "" {
			return answer
		}
		return standard
	}
	for ctx.Err() == nil {
		answer := ask("A Player server to read, [NAME=]HOST:PORT, or a Player configuration, FILE.cfg (leave empty to finish)", "")
		if answer == "" {
			break
		}
		var player config.Player
		var err error
		if !strings.Contains(strings.ToLower(answer)+"@", ".cfg@") {
			player, err = config.ParsePlayer(answer)
		} else if player, err = cmdconfig.ParsePlayerCfg(answer); err == nil {
			err = checkPlayerConfigs(env, player)
		}
		if err == nil {
			err = l.add(ctx, player)
		}
		if err != nil {
			fmt.Fprintln(env.Stderr, err)
			continue
		}
		for _, note := range l.servers[len(l.servers)-1].notes {
			fmt.Fprintln(env.Stderr, "  "+note)
		}
	}
	l.listen = ask("Listen address for clients and the web UI, HOST:PORT", l.listen)
	l.gateway = ask("Gateway address for Player programs, HOST:PORT (leave empty for none)", l.gateway)
	return errors.Join(ctx.Err(), in.Err())
}

const examplePlayerTable = `
# [[player]]                        # a Player server to read; one table per server
# address = "localhost:6665"
# robot = "r0"
`

// sourceTables returns the text of each [[ros]] and [[player]].
func (l *plan) sourceTables() []string {
	tables := slices.Clone(l.bridges)
	for _, server := range l.servers {
		tables = append(tables, server.table())
	}
	return tables
}

func (s plannedServer) table() string {
	var b strings.Builder
	b.WriteString("\n[[player]]\n")
	for _, note := range s.notes {
		b.WriteString("# " + note + "\n")
	}
	switch player := s.player; {
	case player.CFG != "":
		fmt.Fprintf(&b, "cfg = %q\n", filepath.ToSlash(player.CFG))
		if player.Prefix != "" {
			fmt.Fprintf(&b, "prefix = %q\n", player.Prefix)
		}
		if player.Address != "" {
			fmt.Fprintf(&b, "address = %q\n", player.Address)
		}
	case player.Robots == nil:
		fmt.Fprintf(&b, "address = %q\nrobot = %q\n", player.Address, player.Robot)
		b.WriteString("# devices = [\"*\"]                   # devices to open; default: all that conditions support\n")
	default:
		fmt.Fprintf(&b, "address = %q\n\n[player.robots]                     # several robots share this server: check the devices of each\n", player.Address)
		for _, name := range player.Names() {
			fmt.Fprintf(&b, "%s = [\"%s\"]\n", name, strings.Join(player.Robots[name], `", "`))
		}
	}
	return b.String()
}

// text is the configuration; token is the file of the token that it names, "" for
// none.
func (l *plan) text(token string) string {
	const column = 35 // of comments
	var b strings.Builder
	fmt.Fprintf(&b, `# Broker configuration. Run it with: callboard serve --config %[1]s
# Validate it with: callboard check %[1]s

[broker]
# id = "b1"                         # name in a broker network; default: the host name
%-[2]*[3]s # the web UI, and ws://%[4]s/ws for clients
data = "callboard-data"             # durable state; relative to this file
`, cmdutil.ShellPath(filepath.Base(l.file)), column, fmt.Sprintf("listen = %q", l.listen), l.listen)
	b.WriteString(cmp.Or(strings.Join(l.sourceTables(), ""), examplePlayerTable))
	comment := ""
	if l.gateway == "" {
		comment, l.gateway = "# ", "127.0.0.1:7000"
	}
	fmt.Fprintf(&b, "\n%[1]s[gateway]                         # for Player programs: one port per robot, starting at this one\n%[1]slisten = %[2]q\n", comment, l.gateway)
	b.WriteString("\n# [zones]                           # polygons in metres: inside(\"dock\") in conditions\n# dock = [[0, 0], [2, 0], [2, 1], [0, 1]]\n")
	if token != "" {
		fmt.Fprintf(&b, "\n[[token]]                           # the broker accepts remote clients; this token grants full access\nname = \"everyone\"\nsecret_file = %q\n", filepath.Base(token))
	}
	return b.String()
}

// writePlan writes the configuration, and says what to do with it.
func writePlan(env *cmdutil.Env, l *plan) error {
	host, _, err := net.SplitHostPort(l.listen)
	if err != nil {
		return cmdutil.Usagef("--listen %q, expected HOST:PORT", l.listen)
	}
	token := ""
	if !netplan.IsLoopback(host) {
		token = strings.TrimSuffix(l.file, filepath.Ext(l.file)) + ".token"
		if err := recreateFile(token, []byte(rand.Text()+"\n"), 0o600); err != nil {
			return fmt.Errorf("writing the token: %w", err)
		}
	}
	if err := os.WriteFile(l.file, []byte(l.text(token)), 0o644); err != nil {
		return fmt.Errorf("writing the configuration: %w", err)
	}
	for _, written := range []string{l.file, token} {
		if written != "" {
			if _, err := io.WriteString(env.Stdout, written+"\n"); err != nil {
				return err
			}
		}
	}
	fmt.Fprintf(env.Stderr, "next: callboard serve --config %s\n", cmdutil.ShellPath(l.file))
	return nil
}
