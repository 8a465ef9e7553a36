package statuscmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"callboard/bridge/node"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/phrase"
	"callboard/internal/safetext"
	"callboard/internal/sorting"

	"github.com/urfave/cli/v2"
)

// Top returns the top command.
func Top(env *cmdutil.Env) cmdutil.Command {
	period, most := cmdutil.Seconds(), cmdutil.Count()
	return cmdutil.Command{
		Name: "top", Summary: "show live rates, subscriptions and client lag",
		About: `Shows the activity of a broker and all brokers reachable from it, every second:
readings and matches per robot (busiest first), notifications and lag per client, and
subscriptions. Clients whose tests were skipped because matching fell behind come first.
On a terminal, the display refreshes in place until q or Ctrl-C.
Otherwise it prints one line per item, or with --json one object per update.`,
		Examples: []string{
			"callboard top",
			"callboard top --broker ws://b1:8800/ws --interval 5",
			"callboard top --count 2 --json",
		},
		Flags: slices.Concat(cmdclient.Flags(), []cli.Flag{
			&cli.GenericFlag{Name: "interval", Value: period, Usage: "`TIME` between updates (default 1s)"},
			&cli.GenericFlag{Name: "count", Value: most, Usage: "exit after `N` updates"},
			&cli.BoolFlag{Name: "json", Usage: "print one JSON object per line: robots, clients, subscriptions"},
		}, cmdutil.LogFlags("error")),
		Run: func(ctx context.Context, c *cli.Context) error {
			_, config, err := cmdclient.Attaching(env, c, 0, 0, "")
			if err != nil {
				return err
			}
			client, err := dialToAsk(ctx, config)
			if err != nil {
				return err
			}
			defer client.Close()
			var before *counts
			return watchBroker(ctx, env, client, period.Or(refreshPeriod), most.Value, c.Bool("json"), func(env *cmdutil.Env, l lists, now time.Time) error {
				n, err := l.decode()
				if err != nil {
					return err
				}
				after := countsOf(n, now)
				after.robotsAt = l.askedAt
				load := after.since(before)
				before = after
				if c.Bool("json") {
					return printObject(env.Stdout, load)
				}
				printLoad(env, load, n, now)
				return nil
			})
		},
	}
}

// counts is what has been counted up to a time.
type counts struct {
	at       time.Time
	robotsAt time.Time // of the request, because a congested link delays the answer
	network  network
	readings map[string]uint64 // by robot
	matched  map[string]uint64
	clients  map[clientName]*clientTotals
}

func countsOf(n network, now time.Time) *counts {
	c := &counts{at: now, robotsAt: now, network: n, readings: map[string]uint64{}, matched: map[string]uint64{}, clients: clientsOf(n.brokers, n.subscriptions)}
	for _, r := range n.robots {
		if !r.Refused { // another one of the name is in force
			c.readings[r.Robot.Robot], c.matched[r.Robot.Robot] = r.Readings, r.Matched
		}
	}
	return c
}

// load is what happens at present. Rates are a second; nil where nothing was known
// before.
type load struct {
	Robots        []robotLoad        `json:"robots"`
	Clients       []clientLoad       `json:"clients"`
	Subscriptions []subscriptionLoad `json:"subscriptions"`
	Skipped       []skippedLoad      `json:"skipped,omitempty"`
}

// skippedLoad is a client whose tests a broker has skipped because matching fell behind.
type skippedLoad struct {
	node.SkippedClient
	Broker string `json:"broker"` // that has skipped them
}

type robotLoad struct {
	Robot    string   `json:"robot"`
	Broker   string   `json:"broker"`
	State    string   `json:"state"`
	Readings *float64 `json:"readings"`
	Matched  *float64 `json:"matched"`
	Lost     uint64   `json:"lost"` // since the broker began
}

type clientLoad struct {
	Client        string   `json:"client"`
	Broker        string   `json:"broker"`
	State         string   `json:"state"`
	Notifications *float64 `json:"notifications"`
	Behind        uint64   `json:"behind"` // notifications that it has not acknowledged
	Lag           *float64 `json:"lag"`    // s that what it is behind takes to come, at this rate; null: none comes
	Subscriptions int      `json:"subscriptions"`
}

type subscriptionLoad struct {
	Client    string `json:"client"`
	ID        string `json:"id"`
	Condition string `json:"condition"`
	Matching  int    `json:"matching"`
	Covers    int    `json:"covers"`
}

// rate is how many came a second, nil if what was before is not known, or begins anew.
func rate(after, before uint64, known bool, seconds float64) *float64 {
	if !known || after < before || seconds <= 0 {
		return nil
	}
	r := float64(after-before) / seconds
	return &r
}

// since returns what has happened since other counts; nil: there are none.
func (c *counts) since(before *counts) load {
	if before == nil {
		before = &counts{at: c.at}
	}
	l := load{Robots: []robotLoad{}, Clients: []clientLoad{}, Subscriptions: []subscriptionLoad{}}
	seconds := c.at.Sub(before.at).Seconds()
	robotSeconds := c.robotsAt.Sub(before.robotsAt).Seconds()
	for _, r := range c.network.robots {
		name, state := r.Robot.Robot, r.State
		if r.Refused {
			state = "refused"
		}
		readings, known := before.readings[name]
		l.Robots = append(l.Robots, robotLoad{name, r.Broker, state,
			rate(r.Readings, readings, known && !r.Refused, robotSeconds), rate(r.Matched, before.matched[name], known && !r.Refused, robotSeconds), r.Lost})
	}
	sorting.SortFunc(l.Robots, func(a, b robotLoad) int {
		return cmp.Or(cmp.Compare(number(b.Readings), number(a.Readings)), phrase.Compare(a.Robot, b.Robot), phrase.Compare(a.Broker, b.Broker))
	})
	for k, now := range c.clients {
		was, known := before.clients[k]
		if !known {
			was = &clientTotals{}
		}
		one := clientLoad{Client: k.name, Broker: k.broker, State: now.state(), Behind: now.behind(), Subscriptions: now.subscriptions,
			Notifications: rate(now.last, was.last, known, seconds)}
		switch r := number(one.Notifications); {
		case one.Behind == 0:
			one.Lag = new(float64)
		case r > 0:
			lag := float64(one.Behind) / r
			one.Lag = &lag
		}
		l.Clients = append(l.Clients, one)
	}
	sorting.SortFunc(l.Clients, func(a, b clientLoad) int {
		return cmp.Or(cmp.Compare(b.Behind, a.Behind), cmp.Compare(number(b.Notifications), number(a.Notifications)), phrase.Compare(a.Client, b.Client), phrase.Compare(a.Broker, b.Broker))
	})
	for _, s := range c.network.subscriptions {
		l.Subscriptions = append(l.Subscriptions, subscriptionLoad{s.Client, s.ID, s.Condition, s.Matching, c.network.covers(s)})
	}
	sorting.SortFunc(l.Subscriptions, func(a, b subscriptionLoad) int {
		return cmp.Or(phrase.Compare(a.Client, b.Client), phrase.Compare(a.ID, b.ID))
	})
	for _, b := range c.network.brokers {
		for _, client := range b.Skipped {
			l.Skipped = append(l.Skipped, skippedLoad{client, b.ID})
		}
	}
	return l
}

// number is a rate as far as it is known.
func number(rate *float64) float64 {
	if rate == nil {
		return 0
	}
	return *rate
}

// perSecond words a rate.
func perSecond(rate *float64) string {
	if rate == nil {
		return "-"
	}
	return strconv.FormatFloat(*rate, 'f', 1, 64)
}

// tables lists a load for people.
func (l load) tables() []part {
	robots := cmdutil.Table{Headings: []string{"ROBOT", "STATE", "READINGS/S", "MATCHED/S", "LOST", "BROKER"}, Right: cmdutil.Numbers(2, 3, 4), Spare: []int{5, 4, 1}}
	for _, r := range l.Robots {
		robots.Add(r.Robot, r.State, perSecond(r.Readings), perSecond(r.Matched), strconv.FormatUint(r.Lost, 10), r.Broker)
	}
	clients := cmdutil.Table{Headings: []string{"CLIENT", "STATE", "GETS/S", "BEHIND", "LAG", "SUBSCRIPTIONS", "BROKER"}, Right: cmdutil.Numbers(2, 3, 4, 5), Spare: []int{6, 5, 1}}
	for _, c := range l.Clients {
		lag := "-"
		if c.Lag != nil {
			lag = strconv.FormatFloat(*c.Lag, 'f', 2, 64) + "s"
		}
		clients.Add(cmdutil.Dash(c.Client), c.State, perSecond(c.Notifications), strconv.FormatUint(c.Behind, 10), lag, strconv.Itoa(c.Subscriptions), cmdutil.Dash(c.Broker))
	}
	subscriptions := cmdutil.Table{Headings: []string{"CLIENT", "ID", "COVERS", "CONDITION"}, Right: cmdutil.Numbers(2), Spare: []int{0}}
	for _, s := range l.Subscriptions {
		subscriptions.Add(cmdutil.Dash(s.Client), s.ID, strconv.Itoa(s.Covers), s.Condition)
	}
	parts := []part{{kind: "robot", title: "Robots", table: robots}, {kind: "client", title: "Clients", table: clients}, {kind: "subscription", title: "Subscriptions", table: subscriptions}}
	if len(l.Skipped) > 0 {
		parts = slices.Insert(parts, 0, part{kind: "skipped", title: "Clients skipped because matching fell behind", table: l.skippedTable()})
	}
	return parts
}

func (l load) skippedTable() cmdutil.Table {
	t := cmdutil.Table{Headings: []string{"CLIENT", "STATE", "SKIPS", "BROKER"}, Right: cmdutil.Numbers(2)}
	for _, c := range l.Skipped {
		state := "resumed"
		if c.Ongoing {
			state = "skipped"
		}
		t.Add(c.Client, state, strconv.FormatUint(c.Skips, 10), c.Broker)
	}
	return t
}

// printLoad prints a load: on a terminal as much of each table as there is room for.
func printLoad(env *cmdutil.Env, l load, n network, now time.Time) {
	s := sumUp(n, clientsOf(n.brokers, n.subscriptions))
	var readings, given float64
	for _, r := range l.Robots {
		readings += number(r.Readings)
	}
	for _, c := range l.Clients {
		given += number(c.Notifications)
	}
	parts := l.tables()
	if !env.Terminal(env.Stdout) {
		fmt.Fprintf(env.Stdout, "%s readings=%.1f notifications=%.1f\n", s.fields(), readings, given)
		for _, part := range parts {
			part.table.Lines(env.Stdout, part.kind)
		}
		return
	}
	style := cmdutil.Style{On: env.Colours(env.Stdout)}
	heading := env.Wrapped(fmt.Sprintf("%s  %s; %.0f readings/s, %.0f notifications/s", now.Format(time.TimeOnly), s.words(), readings, given))
	fmt.Fprintln(env.Stdout, heading)
	room := shareOut(terminalRows(env.Stdout)-strings.Count(heading, "\n")-1-3*len(parts), parts)
	for i, part := range parts {
		shown := fmt.Sprintf("%s (%d)", style.Bold(part.title), len(part.table.Rows))
		if room[i] < len(part.table.Rows) {
			shown = fmt.Sprintf("%s (%d of %d)", style.Bold(part.title), room[i], len(part.table.Rows))
			part.table.Rows = part.table.Rows[:room[i]]
		}
		fmt.Fprintf(safetext.Raw(env.Stdout), "\n%s\n", shown)
		if len(part.table.Rows) > 0 {
			env.PrintTable(&part.table)
		}
	}
}

// shareOut returns how many rows of each table there is room for: those that need
// less than their share leave the rest to the others.
func shareOut(rows int, parts []part) []int {
	room := make([]int, len(parts))
	for rows = max(rows, len(parts)); rows > 0; {
		given := false
		for i, part := range parts {
			if rows > 0 && room[i] < len(part.table.Rows) {
				room[i]++
				rows--
				given = true
			}
		}
		if !given {
			break
		}
	}
	return room
}
