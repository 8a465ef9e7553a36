package taskcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"callboard/bridge/extensions/taskbody"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/phrase"
	"callboard/internal/safetext"
	"callboard/subscribe/protocol"

	"github.com/urfave/cli/v2"
)

// clientFlag names the client, for commands about tasks.
func clientFlag() cli.Flag {
	return &cli.StringFlag{Name: "client", Usage: "durable `ID` of this client (default a random one)"}
}

// Request returns the request command.
func Request(env *cmdutil.Env) cmdutil.Command {
	ttl := cmdutil.Seconds()
	return cmdutil.Command{
		Name: "request", Summary: "submit a task to a queue and print the result", Args: "QUEUE [BODY]",
		About: `Submits a task, waits for the result and prints it. BODY is parsed as JSON if possible,
and is otherwise text or binary data; "-" reads it from stdin. A string result is printed
as plain text, binary data unchanged (redirect it to a file), and any other result as
JSON. Ctrl-C cancels the task. Exits with status 1 if the task fails: a worker error,
expired, cancelled, unavailable or overloaded.`,
		Examples: []string{
			`callboard request docks '{"robot": "r2"}' --ttl 5m`,
			"callboard request pictures front --progress > front.png",
			"callboard request paths - --json < goal.json",
			"callboard request docks r2 --client shift-7 --key r2-evening",
		},
		Flags: slices.Concat(cmdclient.Flags(), []cli.Flag{
			&cli.GenericFlag{Name: "ttl", Value: ttl, Usage: "maximum `TIME` for the task, including queueing (default 10s, at most a day) "},
			&cli.StringFlag{Name: "key", Usage: "idempotency key: a task with the same `NAME` and --client is not run twice"},
			clientFlag(),
			&cli.BoolFlag{Name: "binary", Usage: "send BODY as bytes, even if it looks like text or JSON"},
			&cli.BoolFlag{Name: "progress", Usage: "print task progress on stderr"},
			&cli.BoolFlag{Name: "json", Usage: "print the result as JSON, even if it is a string"},
		}, cmdutil.LogFlags("error")),
		Run: func(ctx context.Context, c *cli.Context) error {
			args, config, err := cmdclient.Attaching(env, c, 1, 2, "QUEUE (and optional BODY)")
			if err != nil {
				return err
			}
			r := callboard.Request{Queue: args[0], TTL: ttl.Value, Key: c.String("key")}
			if ttl.Value > protocol.MaxTTL*time.Second {
				return cmdutil.Usagef("--ttl %v, expected a day at most", ttl.Value)
			}
			if r.Key != "" && c.String("client") == "" {
				return cmdutil.Usagef("--key %q requires --client, because keys are scoped to a client", r.Key)
			}
			if len(args) > 1 {
				if r.Body, err = taskBody(env, args[1], c.Bool("binary")); err != nil {
					return err
				}
			}
			if c.Bool("progress") {
				r.Progress = func(progress json.RawMessage) {
					text, _ := taskbody.Decode(progress)
					fmt.Fprintf(env.Stderr, "%s\n", text)
				}
				r.Accepted = func(ahead int) { fmt.Fprintf(env.Stderr, "accepted, %d ahead\n", ahead) }
			}
			config.Client = c.String("client")
			return requestTask(ctx, env, config, r, c.Bool("json"))
		},
	}
}

// taskBody returns the body that the BODY argument stands for.
func taskBody(env *cmdutil.Env, argument string, binary bool) (body any, err error) {
	data := []byte(argument)
	if argument == "-" {
		if data, err = io.ReadAll(io.LimitReader(env.Stdin, protocol.MaxMessage+1)); err != nil {
			return nil, fmt.Errorf("reading the task's body: %w", err)
		}
		if len(data) > protocol.MaxMessage {
			return nil, fmt.Errorf("the task's body exceeds the message limit of %d bytes", protocol.MaxMessage)
		}
	}
	if binary {
		return callboard.Bytes(data), nil
	}
	if argument == "-" {
		data = taskbody.Trim(data)
	}
	return taskbody.Encode(data), nil
}

// printTaskResult prints a result: escaped on a terminal, and unchanged elsewhere.
func printTaskResult(env *cmdutil.Env, result json.RawMessage, asJSON bool) error {
	data, binary := taskbody.Decode(result)
	if asJSON && len(result) > 0 {
		data, binary = result, false
	}
	if !binary {
		data = append(data, '\n')
	}
	out := env.Stdout
	if !env.Terminal(out) {
		out = safetext.Raw(out)
	} else if !taskbody.IsText(data) {
		fmt.Fprintf(env.Stderr, "callboard request: the result is binary (%s); redirect it to a file or use --json\n", phrase.Plural(len(data), "byte"))
		return nil
	}
	_, err := out.Write(data)
	return err
}

func requestTask(ctx context.Context, env *cmdutil.Env, config callboard.Config, r callboard.Request, asJSON bool) error {
	config.Handle = func(callboard.Event) {}
	client, err := cmdclient.Dial(ctx, config)
	if err != nil {
		return err
	}
	defer client.Close()
	answer, err := client.Request(ctx, r)
	var failed *callboard.Error
	switch {
	case err == nil:
		return printTaskResult(env, answer, asJSON)
	case errors.As(err, &failed) && failed.Code == protocol.Failed:
		return errors.New(failed.Message) // in the server's words
	}
	return cmdclient.ExplainCommand(err)
}
