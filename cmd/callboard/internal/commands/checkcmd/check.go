package checkcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"callboard/bridge/extensions/ros/bags"
	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/scenarios/check"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/phrase"
	"callboard/internal/problem"
	"callboard/internal/safetext"
	"callboard/subscribe/protocol"

	"github.com/urfave/cli/v2"
)

// Check returns the check command.
func Check(env *cmdutil.Env) cmdutil.Command {
	return cmdutil.Command{
		Name: "check", Summary: "validate files and conditions", Args: "FILE|WORLD…",
		About: `Validates worlds (.world), Player configurations (.cfg) and logs (.log, also compressed),
recordings (MCAP, ROS bags, CARMEN logs), ROS maps (.yaml), bundled worlds,
Callboard configurations (.toml) and conditions. Prints each
problem with its file:line:column. Mistakes that Player and Stage tolerate or
produce themselves are warnings. Exits with status 1 only if there are errors.

Conditions can use the zones of --config, and of the recordings and the bundled
world among the files. So can the rules of a configuration. A rule that matches no
robot of these files is a warning.

For a ROS bag, check lists the topics. --topic lists the fields of one topic instead,
and validates its messages.`,
		Examples: []string{
			"callboard check callboard.toml",
			"callboard check cave",
			"callboard check run.log run.mcap",
			"callboard check --condition 'laser.min < 1'",
			"callboard worlds export cave && callboard check --json cave.cfg",
			"callboard worlds export cave && callboard check --player-cfg a=cave.cfg@lab:7000",
		},
		Flags: []cli.Flag{
			cmdutil.Repeated("condition", "condition `TEXT` to check (repeatable)"),
			&cli.BoolFlag{Name: "json", Usage: "print one JSON object per line: file, line, column, severity, message; then the totals"},
			cmdutil.Repeated("config", "configuration `FILE` to check, whose zones and limits apply to --condition (repeatable)"),
			cmdconfig.PlayerCfgFlag("check"),
			cmdutil.Repeated("topic", "list the fields of the ROS topic `NAME` in each bag (repeatable)"),
			cmdconfig.MsgPathFlag(),
		},
		Run: func(ctx context.Context, c *cli.Context) error {
			files, texts := c.Args().Slice(), cmdutil.TextsOf(c, "condition")
			settings := cmdconfig.ConfigFiles(c)
			instances, err := cmdconfig.PlayerCfgFlags(c)
			if err != nil {
				return err
			}
			if len(files)+len(texts)+len(settings)+len(instances) == 0 {
				return cmdutil.Usagef("FILE or --condition TEXT missing")
			}
			topics := cmdutil.TextsOf(c, "topic")
			if len(topics) > 0 && !slices.ContainsFunc(files, mayBeBag) {
				return cmdutil.Usagef("--topic needs a ROS bag")
			}
			env.Reading.Store(true)
			bags, err := cmdconfig.ReadBagSettings(env, c)
			if err != nil {
				return err
			}
			out := &checkOutput{env: env, json: c.Bool("json")}
			k := &check.Checker{Open: scenario.ReadFile, Report: out.print, Files: files, Topics: topics, Cache: &env.Scenarios}
			k.PrepareBag = func(f *recording.File) { bags.Apply(f, "") }
			if len(texts) > 0 {
				s, err := k.Scenario(settings, files)
				if wrong, ok := errors.AsType[*scenario.Error](err); ok {
					return &cmdutil.ProblemsError{Lines: wrong.Problems.Lines(false)}
				} else if err != nil {
					return err
				}
				if err := k.Conditions(s.Config, texts); err != nil {
					return err
				}
			}
			if len(settings) > 1 { // a part need not be valid alone
				files = slices.DeleteFunc(slices.Clone(files), func(file string) bool { return slices.Contains(settings, file) })
			}
			defer k.JoinBags(files)()
			checked, unknown := len(files)+len(texts), 0
			if len(instances) > 0 {
				k.Instances(settings, instances)
				checked += len(settings) + len(instances)
			} else if len(settings) > 0 && !slices.Contains(files, settings[0]) && (len(texts) == 0 || k.HasRules(settings...)) {
				k.Configuration(settings...)
				checked += len(settings)
			}
			for _, file := range files {
				if err := k.File(file); err != nil {
					unknown++
					out.unchecked(file, err)
				}
			}
			failures, warnings := k.Totals()
			return out.end(checked, failures+unknown, warnings)
		},
	}
}

// mayBeBag reports whether a file is a ROS bag, or has a problem that its check will report.
func mayBeBag(file string) bool {
	_, err := os.Stat(file)
	return err != nil || recording.IsBag(file)
}

// finding is a problem as --json prints it, or what else there is to say of a
// file.
type finding struct {
	File     string `json:"file,omitempty"`
	Line     int    `json:"line,omitempty"`
	Column   int    `json:"column,omitempty"`
	Offset   *int64 `json:"offset,omitempty"` // in bytes, of a file that has no lines
	Severity string `json:"severity"`         // error, warning or note
	Key      string `json:"key,omitempty"`    // of a value in a configuration
	Message  string `json:"message"`
}

// checkOutput prints the findings of check.
type checkOutput struct {
	env  *cmdutil.Env
	json bool
}

func (o *checkOutput) print(f check.Finding) {
	note := finding{File: f.File, Severity: "note", Message: f.Note}
	switch {
	case f.Problem != nil:
		o.problem(*f.Problem, f.Condition)
	case o.json && f.Field != nil:
		o.object(struct {
			finding
			*check.Field
		}{note, f.Field})
	case o.json:
		o.object(struct {
			finding
			*bags.Topic
		}{note, f.Topic})
	case f.Topic != nil, f.Detail:
		fmt.Fprintln(o.env.Stdout, "  "+safetext.Line(f.Note))
	default:
		fmt.Fprintln(o.env.Stdout, safetext.Line(f.File+": "+f.Note))
	}
}

// problem prints a problem, with a caret under its position if it is in a condition.
func (o *checkOutput) problem(p problem.Problem, condition string) {
	if !o.json {
		fmt.Fprintln(o.env.Stdout, p.Error()+cmdclient.Caret(condition, protocol.Position{Line: p.Line, Column: p.Column}))
		return
	}
	f := finding{File: p.File, Line: p.Line, Column: p.Column, Severity: "error", Key: p.Key, Message: p.Text()}
	if p.Warning {
		f.Severity = "warning"
	}
	if p.Binary {
		f.Offset = &p.Offset
	}
	o.object(f)
}

// unchecked explains why a file was not checked, and suggests a name if it is missing.
func (o *checkOutput) unchecked(file string, cause error) {
	message := cause.Error()
	if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
		message = cmdutil.NoFile(file, err)
	}
	o.problem(problem.Problem{Place: problem.Place{File: file}, Message: message}, "")
}

func (o *checkOutput) object(v any) {
	text, _ := json.Marshal(v) // text and numbers
	fmt.Fprintln(o.env.Stdout, string(text))
}

// end prints the sum.
func (o *checkOutput) end(checked, failures, warnings int) error {
	things := phrase.Plural(checked, "thing")
	switch {
	case o.json:
		o.object(map[string]int{"checked": checked, "errors": failures, "warnings": warnings})
		if failures > 0 {
			return cmdutil.ErrQuiet
		}
	case failures > 0:
		fmt.Fprintf(o.env.Stdout, "%s checked: %s, %s\n", things, phrase.Plural(failures, "error"), phrase.Plural(warnings, "warning"))
		return cmdutil.ErrQuiet
	case warnings > 0:
		fmt.Fprintf(o.env.Stdout, "%s checked: no errors, %s\n", things, phrase.Plural(warnings, "warning"))
	default:
		fmt.Fprintf(o.env.Stdout, "%s checked: all is well\n", things)
	}
	return nil
}
