package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/safetext"
	"callboard/cmd/callboard/internal/taskbody"
	"callboard/subscribe/protocol"

	"github.com/urfave/cli/v2"
)

// clientFlag names the client, for commands about tasks.
func clientFlag() cli.Flag {
	return &cli.StringFlag{Name: "client", Usage: "durable `ID` of this client (default a random one)"}
}

func (p *program) request() command {
	ttl := seconds()
	return command{
		name: "request", summary: "submit a task to a queue and print the result", args: "QUEUE [BODY]",
		about: `Submits a task, waits for the result and prints it. BODY is parsed as JSON if possible,
and is otherwise text or binary data; "-" reads it from stdin. A string result is printed
as plain text, binary data unchanged (redirect it to a file), and any other result as
JSON. Ctrl-C cancels the task. Exits with status 1 if the task fails: a worker error,
expired, cancelled, unavailable or overloaded.`,
		examples: []string{
			`callboard request docks '{"robot": "r2"}' --ttl 5m`,
			"callboard request pictures front --progress > front.png",
			"callboard request paths - --json < goal.json",
			"callboard request docks r2 --client shift-7 --key r2-evening",
		},
		flags: slices.Concat(connectFlags(), []cli.Flag{
			&cli.GenericFlag{Name: "ttl", Value: ttl, Usage: "maximum `TIME` for the task, including queueing (default 10s, at most a day) "},
			&cli.StringFlag{Name: "key", Usage: "idempotency key: a task with the same `NAME` and --client is not run twice"},
			clientFlag(),
			&cli.BoolFlag{Name: "binary", Usage: "send BODY as bytes, even if it looks like text or JSON"},
			&cli.BoolFlag{Name: "progress", Usage: "print task progress on stderr"},
			&cli.BoolFlag{Name: "json", Usage: "print the result as JSON, even if it is a string"},
		}, logFlags("error")),
		run: func(ctx context.Context, c *cli.Context) error {
			args, config, err := p.attaching(c, 1, 2, "QUEUE (and optional BODY)")
			if err != nil {
				return err
			}
			r := callboard.Request{Queue: args[0], TTL: ttl.v, Key: c.String("key")}
			if ttl.v > protocol.MaxTTL*time.Second {
				return usagef("--ttl %v, expected a day at most", ttl.v)
			}
			if r.Key != "" && c.String("client") == "" {
				return usagef("--key %q requires --client, because keys are scoped to a client", r.Key)
			}
			if len(args) > 1 {
				if r.Body, err = p.taskBody(args[1], c.Bool("binary")); err != nil {
					return err
				}
			}
			if c.Bool("progress") {
				r.Progress = func(progress json.RawMessage) {
					text, _ := taskbody.Decode(progress)
					fmt.Fprintf(p.stderr, "%s\n", text)
				}
				r.Accepted = func(ahead int) { fmt.Fprintf(p.stderr, "accepted, %d ahead\n", ahead) }
			}
			config.Client = c.String("client")
			return p.requestTask(ctx, config, r, c.Bool("json"))
		},
	}
}

// taskBody returns the body that the BODY argument stands for.
func (p *program) taskBody(argument string, binary bool) (body any, err error) {
	data := []byte(argument)
	if argument == "-" {
		if data, err = io.ReadAll(io.LimitReader(p.stdin, protocol.MaxMessage+1)); err != nil {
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
func (p *program) printTaskResult(result json.RawMessage, asJSON bool) error {
	data, binary := taskbody.Decode(result)
	if asJSON && len(result) > 0 {
		data, binary = result, false
	}
	if !binary {
		data = append(data, '\n')
	}
	out := p.stdout
	if !p.terminal(out) {
		out = safetext.Raw(out)
	} else if !taskbody.IsText(data) {
		fmt.Fprintf(p.stderr, "callboard request: the result is binary (%s); redirect it to a file or use --json\n", plural(len(data), "byte"))
		return nil
	}
	_, err := out.Write(data)
	return err
}

func (p *program) requestTask(ctx context.Context, config callboard.Config, r callboard.Request, asJSON bool) error {
	config.Handle = func(callboard.Event) {}
	client, err := dial(ctx, config)
	if err != nil {
		return err
	}
	defer client.Close()
	answer, err := client.Request(ctx, r)
	var failed *callboard.Error
	switch {
	case err == nil:
		return p.printTaskResult(answer, asJSON)
	case errors.As(err, &failed) && failed.Code == protocol.Failed:
		return errors.New(failed.Message) // in the server's words
	}
	return explainCommand(err)
}
