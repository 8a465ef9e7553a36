package program

import (
	"context"
	"errors"
	"fmt"

	"callboard/cmd/callboard/internal/commands/checkcmd"
	"callboard/cmd/callboard/internal/commands/clientcmd"
	"callboard/cmd/callboard/internal/commands/cmdline"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/commands/helpcmd"
	"callboard/cmd/callboard/internal/commands/initcmd"
	"callboard/cmd/callboard/internal/commands/recordingcmd"
	"callboard/cmd/callboard/internal/commands/servecmd"
	"callboard/cmd/callboard/internal/commands/simcmd"
	"callboard/cmd/callboard/internal/commands/statuscmd"
	"callboard/cmd/callboard/internal/commands/taskcmd"

	"github.com/urfave/cli/v2"
)

// Commands lists the subcommands in the order of the man page.
func Commands(env *cmdutil.Env) []cmdutil.Command {
	help := &helpcmd.Help{
		Stdout:   env.Stdout,
		Version:  Version,
		Commands: func() []cmdutil.Command { return Commands(env) },
		App:      func() *cli.App { return NewApp(env) },
	}
	return []cmdutil.Command{
		simcmd.Demo(env, recordingcmd.ClipViewer), servecmd.Serve(env, recordingcmd.ClipViewer), initcmd.Init(env),
		simcmd.Sim(env), simcmd.Worlds(env), simcmd.Run(env),
		recordingcmd.Replay(env), recordingcmd.View(env),
		clientcmd.Watch(env), clientcmd.Send(env), clientcmd.Publish(env),
		statuscmd.Status(env), recordingcmd.Why(env), statuscmd.Top(env), statuscmd.Standby(env), poolCommand(env),
		recordingcmd.Record(env), recordingcmd.Query(env),
		taskcmd.Request(env), taskcmd.Work(env), relayCommand(env),
		initcmd.Library(env), checkcmd.Check(env), benchCommand(env), help.Command(), help.Completion(), versionCommand(env),
	}
}

// NewApp makes the urfave/cli application.
func NewApp(env *cmdutil.Env) *cli.App {
	app := &cli.App{
		Name:                      "callboard",
		Usage:                     "subscribe to conditions on robot sensor readings",
		HideHelpCommand:           true,
		HideVersion:               true,
		DisableSliceFlagSeparator: true,
		Flags:                     []cli.Flag{cli.HelpFlag, &cli.BoolFlag{Name: "version", Usage: "print the version and exit"}},
		Writer:                    env.Stdout,
		ErrWriter:                 env.Stderr,
		ExitErrHandler:            func(*cli.Context, error) {},
		OnUsageError:              func(_ *cli.Context, err error, _ bool) error { return cmdutil.ParseError(err) },
		Action: func(c *cli.Context) error {
			if c.Bool("version") {
				return printVersion(env)
			}
			return cmdutil.Usagef("no command given; callboard --help lists them")
		},
	}
	commands := Commands(env)
	for _, c := range commands {
		app.Commands = append(app.Commands, c.CLI())
	}
	app.CustomAppHelpTemplate = cmdutil.Template(helpcmd.AppHelp(commands))
	return app
}

// Run carries out the arguments (without the program's name) and returns the
// exit code.
func Run(ctx context.Context, env *cmdutil.Env, arguments []string) int {
	app := NewApp(env)
	arranged, err := cmdline.ArrangeAll(app, arguments)
	if err == nil {
		for _, warning := range cmdline.OverriddenFlags(app, arranged) {
			fmt.Fprintln(env.Stderr, warning)
		}
		err = app.RunContext(ctx, append([]string{"callboard"}, arranged...))
	}
	if errors.Is(err, cmdutil.ErrUnread) {
		return cmdutil.ExitOK
	}
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		name, _ := cmdutil.CommandOf(err) // what serves or watches ends without an error
		err = cmdutil.InCommand(name, errors.New("interrupted"))
	}
	env.Report(err)
	return cmdutil.ExitCode(err)
}
