package cmdutil

import (
	"context"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"

	"callboard/cmd/callboard/internal/scenarios/scenario"

	"github.com/urfave/cli/v2"

	"callboard/internal/concurrent"
)

// Env is one run of the binary: what it reads, where it writes and logs.
type Env struct {
	Name   string // as it was called
	Stdin  io.Reader
	Stdout io.Writer // escapes control characters, as does stderr; see safetext.Raw
	Stderr io.Writer
	Getenv func(string) string
	Host   simulatedHost // nil: the operating system
	Page   fs.FS         // the web UI that brokers serve; nil: none

	Reading atomic.Bool // it only reads: it may end at once
	Reloads atomic.Bool // the command handles SIGHUP itself
	drain   concurrent.Pointer[drain]

	Scenarios scenario.Cache
	warned    concurrent.Map // of the warnings that Fresh has returned
}

// Action binds a subcommand's function to the environment, for Command.Run.
func (env *Env) Action(run func(context.Context, *Env, *cli.Context) error) func(context.Context, *cli.Context) error {
	return func(ctx context.Context, c *cli.Context) error { return run(ctx, env, c) }
}

// LogFlags are those of every command that logs.
func LogFlags(level string) []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "log-format", Value: "text", Usage: "`FORMAT` of the log on stderr: text or json"},
		&cli.StringFlag{Name: "log-level", Value: level, Usage: "minimum log `LEVEL`: debug, info, warn or error"},
	}
}

// Logger makes the logger that the flags ask for.
func (env *Env) Logger(c *cli.Context) (*slog.Logger, error) {
	var level slog.Level
	switch name := c.String("log-level"); name {
	case "debug", "info", "warn", "error":
		if err := level.UnmarshalText([]byte(name)); err != nil {
			return nil, err
		}
	default:
		return nil, Usagef("--log-level %q, expected debug, info, warn or error", name)
	}
	options := &slog.HandlerOptions{Level: level}
	switch format := c.String("log-format"); format {
	case "text":
		return slog.New(slog.NewTextHandler(env.Stderr, options)), nil
	case "json":
		return slog.New(slog.NewJSONHandler(env.Stderr, options)), nil
	default:
		return nil, Usagef("--log-format %q, expected text or json", format)
	}
}

// Begin checks how many positional arguments a command has, and makes its logger.
func (env *Env) Begin(c *cli.Context, least, most int, what string) ([]string, *slog.Logger, error) {
	args, err := Arguments(c, least, most, what)
	if err != nil {
		return nil, nil, err
	}
	logger, err := env.Logger(c)
	return args, logger, err
}

// CommandName is how to call this program from the same place.
func (env *Env) CommandName() string {
	if !strings.ContainsRune(env.Name, filepath.Separator) {
		return env.Name
	}
	if found, err := exec.LookPath("callboard"); err == nil && SameFile(found, env.Name) {
		return "callboard"
	}
	return env.Name
}

// SameFile reports whether two paths name one existing file.
func SameFile(a, b string) bool {
	x, err := os.Stat(a)
	if err != nil {
		return false
	}
	y, err := os.Stat(b)
	return err == nil && os.SameFile(x, y)
}
