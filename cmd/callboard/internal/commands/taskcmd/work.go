package taskcmd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"callboard/bridge/extensions/taskbody"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/procgroup"
	"callboard/subscribe/protocol"

	"github.com/urfave/cli/v2"
)

// maxComplaint bounds what of a command's standard error becomes its task's error, bytes.
const maxComplaint = 1000

// Work returns the work command.
func Work(env *cmdutil.Env) cmdutil.Command {
	return cmdutil.Command{
		Name: "work", Summary: "serve a queue: run a command for each task", Args: "QUEUE -- COMMAND [ARGUMENT…]",
		About: `Runs COMMAND for each task in a queue, with the task body on stdin (bytes unchanged, a
string as plain text, any other value as JSON). The command's output is the result: JSON
if it parses, text without the final newline, and binary data unchanged. A non-zero exit
status fails the task, with the end of stderr as the error. If the task is cancelled or
expires, or the worker stops, the command's process group receives SIGTERM, then SIGKILL
within 2 seconds.

The environment contains CALLBOARD_TASK (a durable task ID), CALLBOARD_QUEUE,
CALLBOARD_FROM (the requesting client), CALLBOARD_AGAIN (1 if the task was delivered
before) and CALLBOARD_LEFT (seconds remaining).`,
		Examples: []string{
			"callboard work echo -- cat",
			"callboard work pictures --at-once 2 --binary -- ./take-picture.sh --size 640",
			"callboard work docks --client dock-3 -- sh -c 'callboard send \"$(cat)\" velocity 0.2'",
		},
		Flags: slices.Concat(cmdclient.Flags(), []cli.Flag{
			&cli.IntFlag{Name: "at-once", Usage: "run up to `N` commands at a time, at most 1000", Value: 1},
			&cli.IntFlag{Name: "count", Usage: "exit after `N` tasks; 0 for no limit"},
			&cli.BoolFlag{Name: "binary", Usage: "return the output as bytes, even if it looks like text or JSON"},
			clientFlag(),
		}, cmdutil.LogFlags("info")),
		Run: func(ctx context.Context, c *cli.Context) error {
			args, config, err := cmdclient.Attaching(env, c, 2, -1, "QUEUE and COMMAND")
			if err != nil {
				return err
			}
			if n := c.Int("at-once"); n < 1 || n > protocol.MaxAtOnce {
				return cmdutil.Usagef("--at-once %d, expected 1 to %d", n, protocol.MaxAtOnce)
			}
			if c.Int("count") < 0 {
				return cmdutil.Usagef("--count %d, expected a number of tasks", c.Int("count"))
			}
			if _, err := exec.LookPath(args[1]); err != nil {
				return fmt.Errorf("cannot run %s: %w", args[1], err)
			}
			config.Client = c.String("client")
			return serveQueue(ctx, config, args[0], args[1:], c.Int("at-once"), c.Int("count"), c.Bool("binary"))
		},
	}
}

func serveQueue(ctx context.Context, config callboard.Config, queue string, words []string, atOnce, count int, binary bool) error {
	config.Handle = func(callboard.Event) {}
	client, err := cmdclient.Dial(ctx, config)
	if err != nil {
		return err
	}
	defer client.Close()
	var begun, ended atomic.Int64
	enough := make(chan struct{})
	server, err := client.ServeMany(queue, atOnce, func(ctx context.Context, t *callboard.Task) (any, error) {
		begun.Add(1)
		answer, err := runTask(ctx, words, t, binary)
		config.Logger.Info("task done", "queue", queue, "task", t.Name, "from", t.From, "again", t.Again, "error", err)
		if ended.Add(1) == int64(count) {
			close(enough)
		}
		return answer, err
	})
	if err != nil {
		return err
	}
	config.Logger.Info("serving", "queue", queue, "at_once", atOnce)
	select {
	case <-ctx.Done():
		return nil
	case <-enough:
		return server.Stop(ctx)
	case <-server.Done():
		return cmdclient.ExplainCommand(server.Err())
	case <-client.Done():
		return client.Err()
	}
}

// runTask runs a command for a task and returns what it answers.
func runTask(ctx context.Context, words []string, t *callboard.Task, binary bool) (any, error) {
	var out, complaint tail
	out.most, complaint.most = protocol.MaxMessage, maxComplaint
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	body, _ := taskbody.Decode(t.Body)
	cmd.Stdin = bytes.NewReader(body)
	cmd.Stdout, cmd.Stderr = &out, &complaint
	cmd.Env = append(os.Environ(), "CALLBOARD_TASK="+t.Name, "CALLBOARD_QUEUE="+t.Queue, "CALLBOARD_FROM="+t.From, "CALLBOARD_AGAIN=")
	if t.Again {
		cmd.Env[len(cmd.Env)-1] += "1"
	}
	if deadline, ok := ctx.Deadline(); ok {
		cmd.Env = append(cmd.Env, fmt.Sprintf("CALLBOARD_LEFT=%.3f", time.Until(deadline).Seconds()))
	}
	cmd.WaitDelay = cmdutil.WorkDelay
	err := procgroup.Run(ctx, cmd)
	var exit *exec.ExitError
	switch text := strings.TrimSpace(strings.ToValidUTF8(string(complaint.text), "\uFFFD")); {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case errors.As(err, &exit) && text != "":
		return nil, errors.New(text)
	case err != nil:
		return nil, err
	case out.lost:
		return nil, fmt.Errorf("the command printed more than %d bytes", out.most)
	case binary:
		return callboard.Bytes(out.text), nil
	}
	answer := taskbody.Trim(out.text)
	if len(answer) == 0 {
		return json.RawMessage("null"), nil
	}
	return taskbody.Encode(answer), nil
}

// tail keeps the last of what is written to it.
type tail struct {
	most int
	text []byte
	lost bool // there was more
}

func (t *tail) Write(b []byte) (int, error) {
	t.text = append(t.text, b...)
	if n := len(t.text) - t.most; n > 0 {
		t.text, t.lost = append(t.text[:0], t.text[n:]...), true
	}
	return len(b), nil
}
