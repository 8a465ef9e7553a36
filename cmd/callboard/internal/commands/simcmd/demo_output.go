package simcmd

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdports"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/demo"
	"callboard/internal/phrase"
	"callboard/internal/problem"
	"callboard/internal/safetext"
	"callboard/internal/sorting"
)

// firstWatch is the command to try first. In most worlds, robots seldom come much nearer to an obstacle.
const firstWatch = "watch 'laser.min < 1' --trigger rising --select laser.min"

// announce prints where everything is, and what to do next.
func (d *demoRun) announce(n *demo.Cluster, s *demoFloors) {
	env := d.env
	for _, b := range n.Brokers() {
		fmt.Fprintln(env.Stdout, b.URL())
	}
	s.ports.Print(env)
	for _, b := range n.Brokers() {
		cmdports.PrintGateway(env, b.GatewayPorts())
	}
	broker := ""
	if url := n.Brokers()[0].WebSocketURL(); url != cmdclient.ImpliedBroker(env) {
		broker = " --broker " + problem.ShellWord(url)
	}
	robots := len(s.robots())
	switch {
	case d.controller() != "":
		env.Say(env.Stderr, "The controller starts when the broker has connected to %s in %s. Open the address above in a browser, or watch from another terminal:",
			phrase.Plural(robots, "robot"), s.title())
	case d.roam:
		env.Say(env.Stderr, "%s drive through the coverage of %s in %s; their programs hand over. Open an address above in a browser, or watch them from another terminal:",
			phrase.Plural(robots, "robot"), phrase.Plural(len(n.Brokers()), "broker"), s.title())
	case d.adhoc:
		env.Say(env.Stderr, "%s wander around in %s, each with a broker. Links reach %g m. Open an address above in a browser, or watch them from another terminal:",
			phrase.Plural(robots, "robot"), s.title(), d.c.Float64("range"))
	case len(n.Brokers()) > 1:
		env.Say(env.Stderr, "%s drive around in %s, read by %s. Open an address above in a browser, or watch them from another terminal:",
			phrase.Plural(robots, "robot"), s.title(), phrase.Plural(len(n.Brokers()), "broker"))
	default:
		env.Say(env.Stderr, "%s drive around in %s. Open the address above in a browser, or watch them from another terminal:", phrase.Plural(robots, "robot"), s.title())
	}
	env.Say(env.Stdout, "%s %s%s", problem.ShellWord(env.CommandName()), firstWatch, broker)
	if len(s.worlds) > 1 {
		env.Say(env.Stderr, "The web UI shows the instances side by side. To watch only the second:")
		env.Say(env.Stdout, "%s %s --robot '%s*'%s", problem.ShellWord(env.CommandName()), firstWatch, s.worlds[1].Prefix, broker)
	}
	d.suggest(broker)
	if len(d.planners) > 0 {
		env.Say(env.Stderr, "The robots have planners, which are the simulator's stand-ins for Player's wavefront and vfh. Send one to a goal:")
		env.Say(env.Stdout, "%s send %sr0 goal 3 3 0%s", problem.ShellWord(env.CommandName()), s.worlds[0].Prefix, broker)
	}
}

// suggest prints the bundled world's examples as watch commands that end in flags.
func (d *demoRun) suggest(flags string) {
	if len(d.bundle.Examples) == 0 {
		return
	}
	env := d.env
	env.Say(env.Stderr, "This world has the zones %s. More conditions to try:", strings.Join(sorting.Keys(d.bundle.Zones), ", "))
	for _, e := range d.bundle.Examples {
		env.Say(env.Stderr, "# %s", e.Title)
		env.Say(env.Stdout, "%s watch %s --trigger rising%s", problem.ShellWord(env.CommandName()), problem.ShellWord(e.Condition), flags)
	}
}

// styledCounts formats the counts for a terminal.
func styledCounts(c demo.Stats, s cmdutil.Style) string {
	number := func(n uint64, bad bool) string {
		text := grouped(n)
		if bad && n > 0 {
			return s.Yellow(text)
		}
		return s.Bold(text)
	}
	parts := []string{
		number(c.Delivered, false) + " delivered",
		number(c.Lost, true) + " lost",
		number(c.Doubled, true) + " doubled",
		number(c.Roams, false) + " hand-overs",
	}
	if c.Roams > 0 {
		parts[3] += ", p50 " + milliseconds(c.P50) + ", p99 " + milliseconds(c.P99)
	}
	return strings.Join(parts, s.Dim(" · "))
}

// plainCounts formats the counts for a pipe.
func plainCounts(c demo.Stats, kind string) string {
	return fmt.Sprintf("%s seconds=%.0f delivered=%d lost=%d doubled=%d handovers=%d p50=%.4f p99=%.4f", kind, c.Seconds, c.Delivered, c.Lost, c.Doubled, c.Roams, c.P50, c.P99)
}

// grouped writes a number with commas.
func grouped(n uint64) string {
	text := strconv.FormatUint(n, 10)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

func milliseconds(seconds float64) string {
	if seconds < 0.01 {
		return strconv.FormatFloat(seconds*1000, 'f', 1, 64) + " ms"
	}
	return strconv.FormatFloat(seconds*1000, 'f', 0, 64) + " ms"
}

// showCounts prints the running counts until ctx ends. On a terminal it updates one line.
func showCounts(ctx context.Context, env *cmdutil.Env, n *demo.Cluster) {
	live, every := env.Terminal(env.Stdout), 5*time.Second
	if live {
		every = 500 * time.Millisecond
		defer fmt.Fprint(safetext.Raw(env.Stdout), "\r\x1b[K")
	}
	ticker := time.NewTicker(every)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		if t := n.Stats(); live {
			fmt.Fprintf(safetext.Raw(env.Stdout), "\r\x1b[K%s  %s", time.Duration(t.Seconds)*time.Second, styledCounts(t, cmdutil.Style{On: env.Colours(env.Stdout)}))
		} else {
			fmt.Fprintln(env.Stdout, plainCounts(t, "roam"))
		}
	}
}

// summary prints the final counts. A lost or duplicated notification is an error.
func summary(env *cmdutil.Env, n *demo.Cluster) error {
	t := n.Stats()
	if env.Terminal(env.Stdout) {
		fmt.Fprintf(safetext.Raw(env.Stdout), "%s, %s on %s in %s\n", styledCounts(t, cmdutil.Style{On: env.Colours(env.Stdout)}), phrase.Plural(t.Programs, "program"), phrase.Plural(len(n.Brokers()), "broker"), time.Duration(t.Seconds)*time.Second)
	} else {
		fmt.Fprintln(env.Stdout, plainCounts(t, "total"))
	}
	if t.Lost > 0 || t.Doubled > 0 {
		return fmt.Errorf("%d notifications were lost and %d were duplicated; expected none", t.Lost, t.Doubled)
	}
	return nil
}
