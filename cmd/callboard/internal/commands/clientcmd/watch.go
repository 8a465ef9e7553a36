package clientcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/beacon"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/commands/sessionfile"
	"callboard/internal/safetext"
	"callboard/subscribe/protocol"

	"github.com/urfave/cli/v2"

	"callboard/internal/concurrent"
)

// Watch returns the watch command.
func Watch(env *cmdutil.Env) cmdutil.Command {
	minInterval, hold, timeout, most := cmdutil.Seconds(), cmdutil.Seconds(), cmdutil.Seconds(), cmdutil.Count()
	return cmdutil.Command{
		Name: "watch", Summary: "subscribe to a condition and print its notifications", Args: "CONDITION",
		About: `Prints a line for each reading that matches the condition: the robot, the device,
the time in seconds, and the main values or those chosen with --select. Other events,
such as a new trial, a disconnected robot, lost notifications or a robot for which the
condition is blind (it lacks an input), are reported on stderr. Robots that disconnect or
connect together share one line. The first count of robots may omit those of other
brokers and those that are away; watch then reports the total a second later.

If the connection fails, watch resumes at another broker (from --broker or learned
from the network) or waits, without missing or duplicating notifications. It also
waits for a broker that has not started yet. Without --broker, it tries the default
address, then brokers that announce themselves on loopback or --beacon-interface.

With --resume, watch keeps its session in a file. Stop it, and start it with the same
condition at any broker of the network: it continues with nothing lost or repeated.
After kill -9 it may repeat notifications, but loses none. Brokers keep a session
within limits.inbox, and watch reports any loss beyond that.

If stdout is a pipe on Linux, watch --resume waits until each line is read. A line
that is unread when watch stops is printed again next time, with a warning. On other
systems and on sockets, a line counts as read once it is written.

With --csv, watch prints a header and then a row for each notification, with the columns
of query --csv. Without --select, these are the latest values of each interface in the
condition. Each watch prints the header and numbers its rows from 1, also with --resume.

With --exec, watch runs a shell command for each notification instead of printing it,
one at a time and in order. The command gets the notification as JSON on stdin and
the robot's name in CALLBOARD_ROBOT. A failed command is reported, and watch continues
but later exits with status 1. After --resume, an interrupted command runs again.

Run callboard help conditions for the condition language.`,
		Examples: []string{
			"callboard watch 'laser.min < 0.35' --trigger rising",
			"callboard watch 'position.speed > 0.2 && sonar.min < 0.5' --robot 'r*' --trigger rising",
			"callboard watch 'laser.min < 0.35' --select nearest=laser.min --select 'deg(10) > laser.bearing' --count 3",
			"callboard watch true --json | head -1",
			"callboard watch 'position.speed > 0' --select position.x --select position.y --csv --count 3 > path.csv",
			`callboard watch position.stall --trigger rising --exec 'echo "$CALLBOARD_ROBOT stalled"'`,
			"callboard watch 'laser.min < 0.35' --broker ws://b1:8800/ws --broker ws://b2:8800/ws",
			"callboard watch 'laser.min < 0.35' --resume near.session --count 3",
		},
		Flags: slices.Concat(cmdclient.Flags(), cmdclient.BeaconFlags(), []cli.Flag{
			&cli.StringFlag{Name: "client", Usage: "client `ID` (default a random one)"},
			&cli.StringFlag{Name: "resume", Usage: "keep the session in `FILE`, and continue it if the file exists"},
		}, cmdclient.OptionFlags(minInterval, hold), []cli.Flag{
			&cli.StringFlag{Name: "keep", Usage: "queueing `MODE` while this client is slow or disconnected: all, or latest (per robot and device) (default all)"},
			&cli.BoolFlag{Name: "json", Usage: "print the notify objects of the protocol"},
			&cli.BoolFlag{Name: "csv", Usage: "print CSV with a header row"},
			cmdclient.WideFlag(),
			&cli.StringFlag{Name: "exec", Usage: "run the shell `COMMAND` for each notification"},
			&cli.GenericFlag{Name: "count", Value: most, Usage: "exit after `N` notifications"},
			&cli.GenericFlag{Name: "timeout", Value: timeout, Usage: "exit after `TIME`, with status 1 if --count was not reached or no broker answered"},
		}, cmdutil.LogFlags("error")),
		Run: func(ctx context.Context, c *cli.Context) error {
			args, config, err := cmdclient.Attaching(env, c, 1, 1, "CONDITION")
			if err != nil {
				return err
			}
			s, err := cmdclient.Subscription(c, args[0], minInterval.Value, hold.Value)
			if err != nil {
				return err
			}
			config.Client = c.String("client")
			where, err := cmdclient.Hearing(c, config.Logger)
			if err != nil {
				return err
			}
			w := &watcher{
				where: where, given: len(cmdutil.TextsOf(c, "broker")) > 0 || env.Getenv(cmdclient.BrokerVariable) != "",
				env: env, subscription: s, config: config, most: most.Value,
				out: cmdclient.NewNotificationPrinter(env, c.Bool("json")),
			}
			if timeout.Given {
				w.timeout = timeout.Value
			}
			if err := cmdclient.CheckWide(c); err != nil {
				return err
			}
			if c.Bool("csv") {
				if w.table, err = newWatchTable(env, c, &w.subscription); err != nil {
					return err
				}
			}
			if c.IsSet("exec") {
				if w.exec = (&execution{line: c.String("exec")}); strings.TrimSpace(w.exec.line) == "" {
					return cmdutil.Usagef("--exec is empty, expected a shell command")
				}
			}
			if c.IsSet("resume") {
				if err := w.openSession(c.String("resume")); err != nil {
					return err
				}
				defer w.session.Close()
			}
			return errors.Join(w.run(ctx), w.exec.err(), w.table.end())
		},
	}
}

// watcher subscribes and prints until it is to end.
type watcher struct {
	env          *cmdutil.Env
	subscription callboard.Subscription
	config       callboard.Config
	where        beacon.ListenConfig // where brokers are heard
	given        bool                // the broker was named
	out          *cmdclient.NotificationPrinter
	table        *watchTable   // nil without --csv
	exec         *execution    // nil without --exec
	most         int           // notifications; 0: no end
	timeout      time.Duration // 0: none
	printed      int
	trials       map[string]uint32 // by robot, of its last notification
	blind        []callboard.BlindCause
	failure      error // why printing ended
	hasMatched   atomic.Bool
	states       *stateBatch
	total        *robotTotal
	reporters    sync.WaitGroup // of states and total

	session *sessionfile.File // nil without --resume
	resumed bool              // the file had a subscription
	expired bool              // no broker had that subscription any more
	saved   chan struct{}     // closed once the file has the subscription
	pipe    pipeReader        // of stdout

	broker  string // that it hangs on, or did last
	reached bool   // a broker took it
}

// errEnough ends a watch whose count is reached, errTimeout one whose time is
// over.
var (
	errEnough  = errors.New("enough")
	errTimeout = errors.New("timeout")
)

func (w *watcher) run(ctx context.Context) error {
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	if w.timeout > 0 {
		timer := time.AfterFunc(w.timeout, func() { end(errTimeout) })
		defer timer.Stop()
	}
	if w.session != nil {
		w.config.BatchCount = 1
		w.config.HandleMany = func(events []callboard.Event) bool { return w.handleOrLeave(ctx, events[0], end) }
	} else if w.exec != nil {
		w.config.HandleMany = func(events []callboard.Event) bool { return w.execute(ctx, events, end) }
	} else {
		w.config.Handle = func(e callboard.Event) { w.handle(e, end) }
	}
	w.states = newStateBatch()
	w.total = newRobotTotal(w.subscription.Robots)
	client, err := w.dial(ctx)
	if err == nil {
		err = w.attached(ctx, client)
		client.Close() // from here on, nothing else touches w
	}
	w.printStates()
	if w.session != nil && w.session.Err() != nil {
		return w.session.Err()
	}
	if w.failure != nil {
		return w.failure
	}
	switch cause := context.Cause(ctx); {
	case errors.Is(cause, errEnough):
		return nil
	case errors.Is(cause, errTimeout):
		if !w.reached {
			return fmt.Errorf("no broker answered at %s within %s", strings.Join(w.config.Brokers, ", "), w.timeout)
		}
		if w.most == 0 {
			return nil
		}
		if w.exec != nil {
			return fmt.Errorf("the command ran for %d of %d notifications within %s", w.printed, w.most, w.timeout)
		}
		if w.session != nil { // a line counts once the reader of a pipe has taken it
			return fmt.Errorf("%d of %d notifications were read within %s", w.printed, w.most, w.timeout)
		}
		return fmt.Errorf("%d of %d notifications arrived within %s", w.printed, w.most, w.timeout)
	case errors.Is(cause, context.Canceled) && ctx.Err() != nil:
		return nil // asked to stop
	}
	return err
}

// again is how long a broker that does not run yet is left alone.
const again = 500 * time.Millisecond

// dial attaches; it waits for a broker while none is in reach. If none was named
// and none is at the usual place, one that is heard will do; not with a token,
// which is for nobody unknown. From then on only brokers count that the network
// has named.
func (w *watcher) dial(ctx context.Context) (*callboard.Client, error) {
	var named concurrent.Pointer[callboard.Client]
	listen := w.env.BeaconListener(w.where)
	w.config.Heard = func(ctx context.Context, report func(id, url string)) {
		listen(ctx, func(id, url string) {
			if c := named.Load(); c != nil && slices.ContainsFunc(c.Brokers(), func(b protocol.BrokerURL) bool { return b.ID == id && b.URL == url }) {
				report(id, url)
			}
		})
	}
	for tries := 0; ; tries++ {
		config := w.config
		client, err := w.dialOnce(ctx, config)
		if cmdclient.OutOfReach(err) && !w.given && config.Token == "" && ctx.Err() == nil {
			if url := cmdclient.Hear(ctx, w.where); url != "" {
				config.Brokers = []string{url}
				if client, err = w.dialOnce(ctx, config); err == nil && url != cmdclient.DefaultBroker {
					w.note("no broker at %s; discovered one at %s", cmdclient.DefaultBroker, url)
				}
			}
		}
		switch {
		case err == nil:
			w.reached = true
			named.Store(client)
			return client, nil
		case !cmdclient.OutOfReach(err) || ctx.Err() != nil:
			return nil, cmdclient.ExplainDial(config, err)
		case tries == 0:
			w.note("%v; waiting for it", cmdclient.ExplainDial(config, err))
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(again):
		}
	}
}

// subscribe starts a new session's subscription.
func (w *watcher) subscribe(ctx context.Context, client *callboard.Client) error {
	subscribed, err := client.Subscribe(ctx, w.subscription)
	if err != nil {
		return cmdclient.ExplainCondition(w.subscription, err)
	}
	w.note("watching %s", matchingNow(subscribed))
	if subscribed.Warning != "" {
		w.note("%s", subscribed.Warning)
	}
	if w.session != nil {
		close(w.saved)
	}
	if subscribed.Robots == 0 {
		w.hint(ctx, client)
	}
	w.reporters.Go(func() { w.total.report(ctx, client, subscribed.Robots, w.note) })
	return nil
}

// attached subscribes if necessary, and waits for the end.
func (w *watcher) attached(ctx context.Context, client *callboard.Client) error {
	ctx, stopReporters := context.WithCancel(ctx)
	defer w.reporters.Wait()
	defer stopReporters()
	w.reporters.Go(func() {
		for w.states.await(ctx) {
			w.printStates()
		}
	})
	if !w.resumed {
		if err := w.subscribe(ctx, client); err != nil {
			return err
		}
	}
	if w.table != nil {
		if err := w.table.printHeader(); err != nil {
			return fmt.Errorf("writing to stdout: %w", err)
		}
	}
	var silence <-chan time.Time
	if w.env.Terminal(w.env.Stdout) && w.env.Terminal(w.env.Stderr) && w.exec == nil && !w.resumed {
		silence = time.After(ExplainAfter)
	}
	for {
		select {
		case <-silence:
			w.explainSilence(ctx, client)
		case <-ctx.Done():
			return nil
		case <-client.Done():
			return client.Err()
		}
	}
}

func (w *watcher) printStates() {
	for _, line := range w.states.takeLines() {
		w.note("%s", safetext.Line(line))
	}
}

// matchingNow says how many robots a subscription concerns.
func matchingNow(s callboard.Subscribed) string {
	switch s.Robots {
	case 0:
		return "for robots: none matches so far"
	case 1:
		return "1 robot"
	}
	return fmt.Sprintf("%d robots", s.Robots)
}

// print reports whether it has written a notification to stdout.
func (w *watcher) print(n *callboard.Notification, end context.CancelCauseFunc) bool {
	w.noteMatch(n)
	if w.failure != nil || (w.most > 0 && w.printed >= w.most) {
		return false
	}
	w.noteTrial(n)
	write := w.out.Print
	if w.table != nil {
		write = w.table.print
	}
	if err := write(n); err != nil {
		w.failure = fmt.Errorf("writing to stdout: %w", err)
		end(w.failure)
	}
	return w.failure == nil
}

// countPrinted ends the watch once --count is reached.
func (w *watcher) countPrinted(end context.CancelCauseFunc) {
	w.printed++
	if w.printed == w.most {
		end(errEnough)
	}
}

// handle prints one event; it runs in the client's goroutine.
func (w *watcher) handle(event callboard.Event, end context.CancelCauseFunc) {
	switch e := event.(type) {
	case *callboard.Notification:
		if w.print(e, end) {
			w.countPrinted(end)
		}
	case *callboard.Gap:
		if e.Source == callboard.PreviousSession {
			w.note("warning: %s; %s", e.Why, resumeAdvice)
			return
		}
		if e.To == nil {
			w.note("the sequence of source %s ended: %s", e.Source, e.Why)
			if w.resumed && !w.expired {
				w.note(mayHaveExpired)
			}
			return
		}
		w.note("%s", gapText(*e.To-e.From+1, e.Why))
		if w.resumed && e.Why == gapAcknowledged {
			w.note("another watch has received them: %s is an older copy of its session", w.session.Name())
		}
	case *callboard.Robot:
		e.Seen = nil // the library's business
		w.total.noteRobot(e.Robot.Robot)
		if e.State == protocol.RobotUp || e.State == protocol.RobotAway {
			w.states.add(e)
		} else {
			w.note("%s", safetext.Line(robotState(e)))
		}
	case *callboard.Blind:
		for _, line := range blindChanges(w.blind, e.Causes) {
			w.note("%s", safetext.Line(line))
		}
		w.blind = e.Causes
		w.total.noteBlindness(e.Causes)
	case *callboard.Failure:
		w.note("%s", e.Error.Error())
		if e.Ended {
			w.failure = cmdclient.ExplainCondition(w.subscription, &e.Error)
			end(w.failure)
		}
	case *callboard.Resubscribed:
		if e.Warning != "" {
			w.note("%s", e.Warning)
		}
	case *callboard.Fault:
		w.note("the broker violated the protocol: %s", e)
	case *callboard.Detached:
		w.note("connection lost, trying again: %v", e.Err)
	case *callboard.Stayed:
		w.note("%s rejected this client: %v", e.URL, e.Err)
	case *callboard.Attached:
		if w.broker != "" {
			w.note("%s", attachment(e, w.broker))
		} else if w.resumed {
			w.note("watching again at %s, resuming the session in %s", e.Broker, w.session.Name())
		}
		w.broker = e.Broker
	}
}

// attachment words that the program hangs on a broker again; before is the
// broker that it hung on.
func attachment(e *callboard.Attached, before string) string {
	where := "moved from " + before + " to " + e.Broker
	if e.Broker == before {
		where = "attached to " + e.Broker + " again"
	}
	if e.Handover == nil {
		return where + ", as a new session"
	}
	return fmt.Sprintf("%s within %s", where, e.Handover.Took.Round(time.Millisecond))
}

// robotState words a robot's event.
func robotState(e *callboard.Robot) string {
	name := "robot " + e.Robot.Robot
	if e.Device != "" {
		name = "device " + e.Device + " of " + name
	}
	switch e.State {
	case protocol.RobotUp:
		return name + " is up"
	case protocol.RobotAway:
		return name + " is away"
	case protocol.RobotOverflow:
		if e.Lost != nil {
			return fmt.Sprintf("robot %s lost %d readings before they reached the broker", e.Robot.Robot, *e.Lost)
		}
		return "some readings of robot " + e.Robot.Robot + " were lost or skipped, and so not tested"
	}
	return "robot " + e.Robot.Robot + ": " + e.State
}

// note prints what is no result.
func (w *watcher) note(format string, values ...any) {
	fmt.Fprintf(w.env.Stderr, "callboard watch: "+format+"\n", values...)
}
