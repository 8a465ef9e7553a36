package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"callboard/cmd/callboard/internal/check"
	"callboard/cmd/callboard/internal/safetext"
	"callboard/cmd/callboard/internal/scenario"
	"callboard/player/problem"
	"callboard/player/run"
	"callboard/subscribe/protocol"

	"github.com/urfave/cli/v2"
)

func (p *program) check() command {
	return command{
		name: "check", summary: "validate files and conditions", args: "FILE|WORLD…",
		about: `Validates worlds (.world), Player configurations (.cfg) and logs (.log, .log.gz),
recordings (MCAP, ROS bags, CARMEN logs), ROS maps (.yaml), bundled worlds,
Callboard configurations (.toml) and conditions. Prints each
problem with its file:line:column. Mistakes that Player and Stage tolerate or
produce themselves are warnings. Exits with status 1 only if there are errors.

Conditions can use the zones of --config, and of the recordings and the bundled
world among the files. So can the rules of a configuration. A rule that matches no
robot of these files is a warning.

For a ROS bag, check lists the topics. --topic lists the fields of one topic instead,
and validates its messages.`,
		examples: []string{
			"callboard check callboard.toml",
			"callboard check cave",
			"callboard check run.log run.mcap",
			"callboard check --condition 'laser.min < 1'",
			"callboard worlds export cave && callboard check --json cave.cfg",
			"callboard worlds export cave && callboard check --player-cfg a=cave.cfg@lab:7000",
		},
		flags: []cli.Flag{
			repeated("condition", "condition `TEXT` to check (repeatable)"),
			&cli.BoolFlag{Name: "json", Usage: "print one JSON object per line: file, line, column, severity, message; then the totals"},
			repeated("config", "configuration `FILE` to check, whose zones and limits apply to --condition (repeatable)"),
			playerCfgFlag("check"),
			repeated("topic", "list the fields of the ROS topic `NAME` in each bag (repeatable)"),
			msgPathFlag(),
		},
		run: func(ctx context.Context, c *cli.Context) error {
			files, texts := c.Args().Slice(), textsOf(c, "condition")
			settings := configFiles(c)
			instances, err := playerCfgFlags(c)
			if err != nil {
				return err
			}
			if len(files)+len(texts)+len(settings)+len(instances) == 0 {
				return usagef("FILE or --condition TEXT missing")
			}
			topics := textsOf(c, "topic")
			if len(topics) > 0 && !slices.ContainsFunc(files, mayBeBag) {
				return usagef("--topic needs a ROS bag")
			}
			p.reading.Store(true)
			bags, err := p.readBagSettings(c)
			if err != nil {
				return err
			}
			out := &checkOutput{p: p, json: c.Bool("json")}
			k := &check.Checker{Open: scenario.ReadFile, Report: out.print, Files: files, Topics: topics, Cache: &p.scenarios}
			k.PrepareBag = func(f *run.File) { bags.apply(f, "") }
			if len(texts) > 0 {
				s, err := k.Scenario(settings, files)
				if wrong, ok := errors.AsType[*scenario.Error](err); ok {
					return &problemsError{lines: wrong.Problems.Lines(false)}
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
	return err != nil || run.IsBag(file)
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
	p    *program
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
			*run.Topic
		}{note, f.Topic})
	case f.Topic != nil, f.Detail:
		fmt.Fprintln(o.p.stdout, "  "+safetext.Line(f.Note))
	default:
		fmt.Fprintln(o.p.stdout, safetext.Line(f.File+": "+f.Note))
	}
}

// problem prints a problem, with a caret under its position if it is in a condition.
func (o *checkOutput) problem(p problem.Problem, condition string) {
	if !o.json {
		fmt.Fprintln(o.p.stdout, p.Error()+caret(condition, protocol.Position{Line: p.Line, Column: p.Column}))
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
		message = noFile(file, err)
	}
	o.problem(problem.Problem{Place: problem.Place{File: file}, Message: message}, "")
}

func (o *checkOutput) object(v any) {
	text, _ := json.Marshal(v) // text and numbers
	fmt.Fprintln(o.p.stdout, string(text))
}

// end prints the sum.
func (o *checkOutput) end(checked, failures, warnings int) error {
	things := plural(checked, "thing")
	switch {
	case o.json:
		o.object(map[string]int{"checked": checked, "errors": failures, "warnings": warnings})
		if failures > 0 {
			return errQuiet
		}
	case failures > 0:
		fmt.Fprintf(o.p.stdout, "%s checked: %s, %s\n", things, plural(failures, "error"), plural(warnings, "warning"))
		return errQuiet
	case warnings > 0:
		fmt.Fprintf(o.p.stdout, "%s checked: no errors, %s\n", things, plural(warnings, "warning"))
	default:
		fmt.Fprintf(o.p.stdout, "%s checked: all is well\n", things)
	}
	return nil
}

// problems makes an error of what is wrong, and prints the warnings.
func (p *program) problems(all problem.List) error {
	for i, one := range all {
		if strings.HasPrefix(one.Message, problem.OfFile(fs.ErrNotExist)) && one.Line == 0 && !strings.HasSuffix(one.Message, "?") {
			all[i].Message += meantFile(one.File)
		}
	}
	for _, line := range all.Lines(true) {
		fmt.Fprintln(p.stderr, line)
	}
	if wrong := all.Lines(false); wrong != nil {
		return &problemsError{lines: wrong}
	}
	return nil
}
