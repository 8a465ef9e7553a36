package clientcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/commands/readingtext"
	"callboard/subscribe/protocol"

	"github.com/urfave/cli/v2"
)

// confirmTime is how long publish waits for a reading's reply by default.
const confirmTime = time.Minute

// Publish returns the publish command.
func Publish(env *cmdutil.Env) cmdutil.Command {
	timeout, index := cmdutil.Seconds(), cmdutil.Index()
	return cmdutil.Command{
		Name: "publish", Summary: "publish readings without a Player server", Args: "ROBOT [FIELD=VALUE…]",
		About: `Publishes one reading and waits for the broker to confirm it. A value is a
number, true, false, a JSON list or a string. Conditions read the field heat
as custom.heat.

Without fields, reads one JSON object per line from standard input: either the
fields, or {"robot", "interface", "index", "time", "world", "reading"}, which
overrides ROBOT and the flags. Bad lines are reported and skipped, and the exit
status is then 1.`,
		Examples: []string{
			"callboard publish oven heat=41 door=open",
			"callboard publish cart --interface position x=1 y=2",
			"callboard publish oven < readings.jsonl",
		},
		Flags: slices.Concat(cmdclient.Flags(), []cli.Flag{
			&cli.StringFlag{Name: "interface", Value: "custom", Usage: "`NAME` of the interface: custom, laser, sonar, position or power"},
			&cli.GenericFlag{Name: "index", Value: index, Usage: "device index `N` (default 0)"},
			&cli.StringFlag{Name: "world", Usage: "`NAME` of the world that a new robot joins (default the only world)"},
			&cli.StringFlag{Name: "time", Usage: "reading time in `SECONDS` (default the robot's time, else the broker's clock)"},
			&cli.GenericFlag{Name: "timeout", Value: timeout, Usage: "maximum `TIME` to wait for each confirmation; 0 waits forever (default 1m)"},
			&cli.BoolFlag{Name: "json", Usage: "print the counts of published and rejected readings as JSON"},
		}, cmdutil.LogFlags("warn")),
		Run: func(ctx context.Context, c *cli.Context) error {
			args, config, err := cmdclient.Attaching(env, c, 1, -1, "ROBOT")
			if err != nil {
				return err
			}
			reading, err := readingOf(c, args, index.Value)
			if err != nil {
				return cmdutil.Usagef("%v", err)
			}
			config.Handle = func(callboard.Event) {}
			client, err := cmdclient.Dial(ctx, config)
			if err != nil {
				return err
			}
			defer client.Close()
			to := &publisher{env: env, client: client, timeout: timeout.Or(confirmTime)}
			if len(args) > 1 {
				err = to.one(ctx, reading)
			} else {
				err = to.lines(ctx, reading)
			}
			switch {
			case c.Bool("json"):
				fmt.Fprintf(env.Stdout, `{"published":%d,"rejected":%d}`+"\n", to.published.Load(), to.rejected.Load())
			case len(args) == 1:
				fmt.Fprintln(env.Stdout, to.counts())
			case err == nil:
				fmt.Fprintln(env.Stdout, "ok")
			}
			return err
		},
	}
}

// readingOf returns the reading that the command line describes.
func readingOf(c *cli.Context, args []string, index *int) (callboard.Reading, error) {
	r := callboard.Reading{Robot: args[0], Interface: c.String("interface"), World: c.String("world")}
	if strings.Contains(r.Robot, "=") {
		return r, fmt.Errorf("ROBOT missing before %q", r.Robot)
	}
	if index != nil {
		r.Index = *index
	}
	if c.IsSet("time") {
		at, err := strconv.ParseFloat(c.String("time"), 64)
		if err != nil {
			return r, fmt.Errorf("--time %q: expected a number of seconds", c.String("time"))
		}
		r.Time = &at
	}
	envelope := protocol.Publish{Robot: r.Robot, Interface: r.Interface, Index: r.Index, World: r.World, Time: r.Time, Reading: []byte("{}")}
	if invalid := envelope.Validate(); invalid != nil {
		return r, fmt.Errorf("%s: %s", invalid.Field, invalid.Message)
	}
	return readingtext.Arguments(args[1:], r)
}

// publisher sends readings and counts their results.
type publisher struct {
	env                 *cmdutil.Env
	client              *callboard.Client
	timeout             time.Duration // 0: none
	published, rejected atomic.Int64
}

// sentReading is a reading in flight, or the reason why it was not sent.
type sentReading struct {
	line   int
	result <-chan error
	err    error
}

var errUnconfirmed = errors.New("unconfirmed readings may or may not have been published")

func (to *publisher) counts() string {
	return fmt.Sprintf("%d published, %d rejected", to.published.Load(), to.rejected.Load())
}

func (to *publisher) one(ctx context.Context, r callboard.Reading) error {
	result, err := to.client.StartPublish(ctx, r)
	return cmdclient.ExplainCommand(to.await(ctx, sentReading{result: result, err: err}))
}

// lines publishes standard input, and reports errors in line order.
func (to *publisher) lines(ctx context.Context, defaults callboard.Reading) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if file, is := to.env.Stdin.(*os.File); is && to.env.Terminal(file) {
		fmt.Fprintln(to.env.Stderr, `Type one JSON object per line, such as {"heat": 41}. Press Ctrl-D to finish.`)
	} else {
		defer to.env.Progress("publishing", true, func(time.Duration) string { return to.counts() })()
	}
	sent := make(chan sentReading, protocol.PublishWindow)
	go to.sendLines(ctx, defaults, sent) // not awaited: a read of standard input cannot be interrupted
	var outcome error
	for {
		select {
		case s, open := <-sent:
			if !open {
				return outcome
			}
			if err := to.await(ctx, s); errors.Is(err, errUnconfirmed) {
				return fmt.Errorf("line %d: %w", s.line, err)
			} else if err != nil {
				to.env.ClearLine()
				fmt.Fprintf(to.env.Stderr, "callboard publish: line %d: %v\n", s.line, err)
				outcome = cmdutil.ErrQuiet
			}
		case <-to.client.Done():
			return to.client.Err()
		case <-ctx.Done():
			if len(sent) > 0 {
				return fmt.Errorf("interrupted; %w", errUnconfirmed)
			}
			return outcome
		}
	}
}

func (to *publisher) sendLines(ctx context.Context, defaults callboard.Reading, sent chan<- sentReading) {
	defer close(sent)
	for line := range readingtext.Lines(to.env.Stdin, defaults) {
		s := sentReading{line: line.Number, err: line.Err}
		if s.err == nil {
			s.result, s.err = to.client.StartPublish(ctx, line.Reading)
		} else {
			// The line may be meant for any device. The rejection of an empty reading ends the events of all.
			_, _ = to.client.StartPublish(ctx, callboard.Reading{})
		}
		select {
		case sent <- s:
		case <-ctx.Done():
			return
		}
	}
}

// await waits for a reading's result, and counts it.
func (to *publisher) await(ctx context.Context, s sentReading) error {
	if s.err == nil {
		var late <-chan time.Time
		if to.timeout > 0 {
			late = time.After(to.timeout)
		}
		select {
		case s.err = <-s.result:
		case <-ctx.Done():
			s.err = ctx.Err()
		case <-late:
			return fmt.Errorf("no confirmation within %s; %w", to.timeout, errUnconfirmed)
		}
	}
	switch {
	case s.err == nil:
		to.published.Add(1)
	case ctx.Err() != nil:
		return fmt.Errorf("interrupted; %w", errUnconfirmed)
	case errors.Is(s.err, callboard.ErrClosed):
		return fmt.Errorf("%w; %w", s.err, errUnconfirmed)
	default:
		to.rejected.Add(1)
	}
	return s.err
}
