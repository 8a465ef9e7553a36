package statuscmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"callboard/bridge/node"
	"callboard/bridge/overlay/api"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/phrase"
	"callboard/internal/safetext"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"

	"github.com/urfave/cli/v2"
)

// Status returns the status command.
func Status(env *cmdutil.Env) cmdutil.Command {
	period := cmdutil.Seconds()
	return cmdutil.Command{
		Name: "status", Summary: "show brokers, links, robots, queues, clients and subscriptions", Args: "[ROBOT]",
		About: `Shows the state of a running broker and all brokers reachable from it: links, robots,
task queues, clients, pending notifications and subscriptions. Each robot and client
is listed with the broker that it is connected to. Robots on which a rule has the
same state share a row under Rules; select one with ROBOT or --robot.

On a terminal, it shows the problems first, and the first rows of each table.`,
		Examples: []string{
			"callboard status",
			"callboard status r0",
			"callboard status --robot 'r1*'",
			"callboard status --watch",
			"callboard status --broker ws://127.0.0.1:8800/ws --json",
		},
		Flags: slices.Concat(cmdclient.Flags(), []cli.Flag{
			&cli.StringFlag{Name: "robot", Usage: "show only robots that match `PATTERN`, and their subscriptions"},
			&cli.BoolFlag{Name: "all", Usage: "on a terminal, show every row instead of a summary"},
			&cli.BoolFlag{Name: "routes", Usage: "also show notification routes between brokers"},
			&cli.BoolFlag{Name: "watch", Usage: "refresh continuously until q or Ctrl-C"},
			&cli.GenericFlag{Name: "interval", Value: period, Usage: "`TIME` between updates (default 1s)"},
			&cli.BoolFlag{Name: "json", Usage: "print one object: brokers, robots, subscriptions"},
		}, cmdutil.LogFlags("error")),
		Run: func(ctx context.Context, c *cli.Context) error {
			args, config, err := cmdclient.Attaching(env, c, 0, 1, "")
			if err != nil {
				return err
			}
			pattern := c.String("robot")
			if len(args) > 0 && c.IsSet("robot") {
				return cmdutil.Usagef("ROBOT and --robot cannot be combined")
			}
			if len(args) > 0 {
				pattern = args[0]
			}
			if _, err := path.Match(pattern, ""); err != nil {
				return cmdutil.Usagef("--robot: %q is not a valid pattern; expected a name, with * for any characters and ? for one", pattern)
			}
			print := func(env *cmdutil.Env, l lists, _ time.Time) error {
				if err := l.keep(pattern); err != nil {
					return err
				}
				if c.Bool("json") {
					return printObject(env.Stdout, l)
				}
				return printStatus(env, l, shown{robots: pattern != "", routes: c.Bool("routes"), all: c.Bool("all")})
			}
			stopExplaining := explainDelay(ctx, env.Stderr, config)
			defer stopExplaining()
			client, err := dialToAsk(ctx, config)
			if err != nil {
				return err
			}
			defer client.Close()
			if c.Bool("watch") {
				stopExplaining()
				return watchBroker(ctx, env, client, period.Or(refreshPeriod), 0, c.Bool("json"), print)
			}
			l, err := ask(ctx, client)
			stopExplaining()
			if err != nil {
				return err
			}
			if n, err := l.decode(); err == nil && pattern != "" && len(n.robots) > 0 { // print reports an error
				if hint := cmdclient.PatternHint(n.robots, []string{pattern}); hint != "" {
					if lacksRobots(n.brokers) {
						hint += "; however, a broker did not list its robots in time"
					}
					fmt.Fprintln(env.Stderr, "callboard status:", safetext.Line(strings.TrimPrefix(hint, "--robot ")))
				}
			}
			return print(env, l, time.Now())
		},
	}
}

// printObject prints an object as a line.
func printObject(w io.Writer, object any) error {
	text, err := json.Marshal(object)
	if err != nil {
		return err
	}
	return cmdutil.WriteLine(w, text)
}

// lists are a broker's answers to list.
type lists struct {
	Brokers       json.RawMessage `json:"brokers"`
	Robots        json.RawMessage `json:"robots"`
	Subscriptions json.RawMessage `json:"subscriptions"`

	unfiltered json.RawMessage // Robots before keep; nil without a pattern
	askedAt    time.Time       // for Robots
}

// dialToAsk attaches to a broker, of which it only asks for lists.
func dialToAsk(ctx context.Context, config callboard.Config) (*callboard.Client, error) {
	config.Anonymous, config.Handle = true, func(callboard.Event) {}
	return cmdclient.Dial(ctx, config)
}

// ask asks a broker for all lists.
func ask(ctx context.Context, client *callboard.Client) (l lists, err error) {
	ctx, cancel := context.WithTimeout(ctx, cmdclient.AnswerTime)
	defer cancel()
	l.askedAt = time.Now()
	into := map[string]*json.RawMessage{"brokers": &l.Brokers, "robots": &l.Robots, "subscriptions": &l.Subscriptions}
	for _, what := range []string{"robots", "subscriptions", "brokers"} { // the last says what the others lack
		if *into[what], err = client.List(ctx, what); err != nil {
			return l, fmt.Errorf("asking for the list of %s: %w", what, err)
		}
	}
	return l, nil
}

// keep leaves the robots whose names match a pattern and the subscriptions that
// ask for one of them, as the broker wrote them; all if the pattern is "".
func (l *lists) keep(pattern string) error {
	if pattern == "" {
		return nil
	}
	l.unfiltered = l.Robots
	var names []string
	wrong := errors.Join(
		filter(&l.Robots, func(r node.Robot) bool {
			match, _ := path.Match(pattern, r.Robot.Robot) // the pattern was tried
			if match {
				names = append(names, r.Robot.Robot)
			}
			return match
		}),
		filter(&l.Subscriptions, func(s node.Subscription) bool {
			return slices.ContainsFunc(names, func(name string) bool {
				return len(s.Robots) == 0 || slices.ContainsFunc(s.Robots, func(wanted string) bool {
					match, _ := path.Match(wanted, name)
					return match
				})
			})
		}))
	if wrong != nil {
		return fmt.Errorf("the broker's list: %w", wrong)
	}
	return nil
}

// filter leaves the items of a list for which keep reports true.
func filter[T any](list *json.RawMessage, keep func(T) bool) error {
	var all []json.RawMessage
	if err := json.Unmarshal(*list, &all); err != nil {
		return err
	}
	kept := []json.RawMessage{}
	for _, text := range all {
		var item T
		if err := json.Unmarshal(text, &item); err != nil {
			return err
		}
		if keep(item) {
			kept = append(kept, text)
		}
	}
	var err error
	*list, err = json.Marshal(kept)
	return err
}

// network is what lists say.
type network struct {
	brokers       []node.Broker
	robots        []node.Robot
	subscriptions []node.Subscription
	robotNames    []string // also of the robots that --robot hides
}

// covers returns the number of robots that a subscription covers now. Its field Matching is from
// the time of its installation, and 0 once its client has moved.
func (n network) covers(s node.Subscription) int {
	return len(cmdclient.Covered(n.robotNames, s.Robots, s.Allowed))
}

func (l lists) decode() (n network, err error) {
	for _, list := range []struct {
		text json.RawMessage
		into any
	}{{l.Brokers, &n.brokers}, {l.Robots, &n.robots}, {l.Subscriptions, &n.subscriptions}} {
		if err := json.Unmarshal(list.text, list.into); err != nil {
			return n, fmt.Errorf("the broker's list: %w", err)
		}
	}
	all := n.robots
	if l.unfiltered != nil {
		all = nil
		if err := json.Unmarshal(l.unfiltered, &all); err != nil {
			return n, fmt.Errorf("the broker's list: %w", err)
		}
	}
	n.robotNames = cmdclient.RobotNames(all)
	return n, nil
}

// shown is what of a status is printed.
type shown struct {
	robots bool // only robots and what asks for them
	routes bool // the ways that notifications take, too
	all    bool // no summary, even on a terminal
}

// printStatus prints the lists for people.
func printStatus(env *cmdutil.Env, l lists, show shown) error {
	n, err := l.decode()
	if err != nil {
		return err
	}
	now := time.Now()
	clients := clientsOf(n.brokers, n.subscriptions)
	sums := sumUp(n, clients)
	if env.Terminal(env.Stdout) {
		n.brokers = withListedClients(n.brokers, clients)
	}
	parts := []part{{kind: "robot", title: "Robots", table: robotTable(n.robots, now)}, {kind: "subscription", title: "Subscriptions", table: subscriptionTable(n)}}
	if !show.robots {
		parts = []part{{kind: "broker", title: "Brokers", table: brokerTable(n.brokers)}, {kind: "link", title: "Links", table: linkTable(n.brokers, now)},
			parts[0], {kind: "queue", title: "Queues", table: queueTable(n.brokers)}, {kind: "client", title: "Clients", table: clientTable(clients)}, parts[1]}
	}
	named := 0 // a program that reads the lines gets every name
	if env.Terminal(env.Stdout) {
		named = summaryNames
	}
	if rules := ruleTable(n.robots, named); len(rules.Rows) > 0 {
		parts = append(parts, part{kind: "rule", title: "Rules", table: rules})
	}
	if blind := blindTable(n.subscriptions); len(blind.Rows) > 0 {
		parts = append(parts, part{kind: "blind", title: "Blind", table: blind})
	}
	if poses := poseTable(n.robots); len(poses.Rows) > 0 {
		parts = append(parts, part{kind: "pose", title: "Poses", table: poses})
	}
	if topics := topicTable(n.robots); len(topics.Rows) > 0 {
		parts = append(parts, part{kind: "topic", title: "ROS topics", table: topics})
	}
	if holds := holdTable(n.robots); len(holds.Rows) > 0 {
		parts = append(parts, part{kind: "hold", title: "Holds", table: holds})
	}
	if standing := standingTable(n.brokers); len(standing.Rows) > 0 {
		parts = append(parts, part{kind: "standing", title: "Standing holds", table: standing})
	}
	if paused := pauseTable(n.robots); len(paused.Rows) > 0 {
		parts = append(parts, part{kind: "paused", title: "Paused goals", table: paused})
	}
	if drivers := driverTable(n.robots); len(drivers.Rows) > 0 {
		parts = append(parts, part{kind: "driver", title: "Drivers", table: drivers})
	}
	if warnings := warningTable(n.brokers, n.robots); len(warnings.Rows) > 0 {
		parts = append(parts, part{kind: "warning", title: "Warnings", table: warnings})
	}
	if show.routes {
		parts = append(parts, part{kind: "route", title: "Routes", table: routeTable(n.brokers)})
		if unlisted := unlistedRouteTable(n.brokers); len(unlisted.Rows) > 0 {
			parts[len(parts)-1].title = "First routes"
			parts = append(parts, part{kind: "more_routes", title: "Brokers with more routes", table: unlisted})
		}
	}
	if !env.Terminal(env.Stdout) {
		if !show.robots {
			fmt.Fprintln(env.Stdout, sums.fields())
		}
		for _, part := range parts {
			part.table.Lines(env.Stdout, part.kind)
		}
		return nil
	}
	if !show.robots && !show.all {
		parts = summarize(n, parts)
	}
	printParts(env, parts, sums, show)
	return nil
}

// part is one of the tables of a status.
type part struct {
	kind, title string
	table       cmdutil.Table
	most        int // rows that a terminal shows; 0: all
}

// printParts prints the tables on a terminal, a summary before them.
func printParts(env *cmdutil.Env, parts []part, s sums, show shown) {
	style := cmdutil.Style{On: env.Colours(env.Stdout)}
	if !show.robots {
		fmt.Fprintln(env.Stdout, env.Wrapped(s.words()))
	}
	var left []string
	for _, part := range parts {
		if (part.kind == "link" || part.kind == "queue") && len(part.table.Rows) == 0 {
			continue // it has no neighbours; nobody serves anything
		}
		fmt.Fprintf(safetext.Raw(env.Stdout), "\n%s (%d)\n", style.Bold(part.title), len(part.table.Rows))
		omitted := 0
		if part.most > 0 && len(part.table.Rows) > part.most+1 {
			omitted = len(part.table.Rows) - part.most
			part.table.Rows = part.table.Rows[:part.most]
		}
		if len(part.table.Rows) > 0 {
			left = append(left, env.PrintTable(&part.table)...)
		}
		if omitted > 0 {
			fmt.Fprintln(safetext.Raw(env.Stdout), style.Dim(fmt.Sprintf("… and %d more; use --all", omitted)))
		}
	}
	if len(left) > 0 {
		sorting.Sort(left)
		text := "No room for " + strings.ToLower(strings.Join(slices.Compact(left), ", ")) + "; use a wider terminal or --json to see everything."
		fmt.Fprintf(safetext.Raw(env.Stdout), "\n%s\n", style.Dim(env.Wrapped(text)))
	}
}

// sums counts what a network has.
type sums struct {
	brokers, silent int // silent: of which nothing is known
	robots, down    int // down: away or refused
	clients, away   int
	subscriptions   int
	waiting         int
	lost            uint64
	registry        string // the broker that holds the registry, or everyBroker
}

// everyBroker is said where each broker holds the registry.
const everyBroker = string(api.ModeEvery)

func sumUp(n network, clients map[clientName]*clientTotals) sums {
	s := sums{brokers: len(n.brokers), robots: len(n.robots), clients: len(clients), subscriptions: len(n.subscriptions)}
	for _, b := range n.brokers {
		if b.Source == "" {
			s.silent++
		}
		switch {
		case s.registry != "":
		case b.RegistryMode == string(api.ModeEvery):
			s.registry = everyBroker
		default:
			s.registry = b.Registry
		}
		s.waiting += b.Waiting
		s.lost += b.Lost
	}
	for _, r := range n.robots {
		if r.State == protocol.RobotAway || r.Refused {
			s.down++
		}
	}
	for _, c := range clients {
		if !c.attached {
			s.away++
		}
	}
	return s
}

// words returns the sums as a sentence.
func (s sums) words() string {
	some := func(n int, what string) string {
		if n == 0 {
			return ""
		}
		return fmt.Sprintf(" (%d %s)", n, what)
	}
	registry := ""
	switch {
	case s.brokers < 2:
	case s.registry == everyBroker:
		registry = ", the registry at every broker"
	case s.registry != "":
		registry = ", the registry at " + s.registry
	}
	return phrase.Plural(s.brokers, "broker") + some(s.silent, "silent") + ", " +
		phrase.Plural(s.robots, "robot") + some(s.down, "away") + ", " +
		phrase.Plural(s.clients, "client") + some(s.away, "away") + ", " +
		fmt.Sprintf("%s, %d waiting, %d lost", phrase.Plural(s.subscriptions, "subscription"), s.waiting, s.lost) + registry
}

// fields returns the sums as a line for programs.
func (s sums) fields() string {
	return fmt.Sprintf("summary brokers=%d silent=%d robots=%d away=%d clients=%d clients_away=%d subscriptions=%d waiting=%d lost=%d registry=%s",
		s.brokers, s.silent, s.robots, s.down, s.clients, s.away, s.subscriptions, s.waiting, s.lost, cmdutil.Dash(s.registry))
}
