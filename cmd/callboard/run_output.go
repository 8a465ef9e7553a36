package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"callboard/cmd/callboard/internal/experiment"
	"callboard/cmd/callboard/internal/limiting"
	"callboard/cmd/callboard/internal/safetext"
	"callboard/subscribe/query"

	"github.com/urfave/cli/v2"
)

// addCommands adds the repeat and view commands to a result. One that passed has no repeat command.
func (p *program) addCommands(c *cli.Context, plan experiment.Config, r *experiment.Result) {
	program := shellWord(p.commandName())
	if r.Outcome == experiment.Pass {
		if r.Recording != "" {
			r.View = fmt.Sprintf("%s view %s", program, shellPath(r.Recording))
		}
		return
	}
	r.Repeat = fmt.Sprintf("%s run %s --seeds %d --duration %s", program, shellPath(c.Args().First()), r.Seed, plan.Duration)
	for _, name := range []string{"wander", "scatter", "each-robot", "realtime"} {
		if c.Bool(name) {
			r.Repeat += " --" + name
		}
	}
	if plan.Timeout > 0 {
		r.Repeat += shellFlag("timeout", plan.Timeout.String())
	}
	r.Repeat += shellFlag("controller", c.String("controller")) + shellFlag("player-controller", c.String("player-controller"))
	if c.IsSet("player-version") {
		r.Repeat += shellFlag("player-version", c.String("player-version"))
	}
	if plan.Player != nil && plan.Player.Port != 0 {
		r.Repeat += shellFlag("player-port", fmt.Sprint(plan.Player.Port))
	}
	for _, name := range []string{"config", "never", "eventually", "measure", "robot", "fault"} {
		for _, text := range textsOf(c, name) {
			r.Repeat += shellFlag(name, text)
		}
	}
	if plan.MinCoverage > 0 {
		r.Repeat += shellFlag("min-coverage", fmt.Sprint(plan.MinCoverage))
	}
	r.Repeat += shellFlag("record", c.String("record")) + shellFlag("record-failures", c.String("record-failures"))
	if r.Recording != "" {
		r.View = fmt.Sprintf("%s view %s --at %s", program, shellPath(r.Recording), r.Moment())
	}
}

var shellSafe = regexp.MustCompile(`^[\w./][\w./:,=+@-]*$`)

// shellWord quotes text for a POSIX shell.
func shellWord(text string) string {
	if shellSafe.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// shellPath quotes a path so that it is not read as a flag.
func shellPath(path string) string {
	if strings.HasPrefix(path, "-") {
		path = "./" + path
	}
	return shellWord(path)
}

// shellFlag returns a flag with a leading space, or nothing for an empty value.
func shellFlag(name, value string) string {
	switch {
	case value == "":
		return ""
	case value[0] == '-':
		return " --" + name + "=" + shellWord(value)
	}
	return " --" + name + " " + shellWord(value)
}

// printRuns prints the results, the failures and the pass rate. It returns errQuiet
// unless all runs passed.
func (p *program) printRuns(c *cli.Context, measures []experiment.Measure, results []experiment.Result) (err error) {
	notes := p.stderr
	switch {
	case c.Bool("json"):
		out := json.NewEncoder(p.stdout)
		out.SetEscapeHTML(false)
		for _, r := range results {
			err = cmp.Or(err, out.Encode(r))
		}
	case c.Bool("csv"):
		err = experiment.WriteCSV(p.stdout, measures, results)
		p.printRunClips(p.stderr, results)
	default:
		notes = p.stdout
		runsTable(measures, results).print(p.stdout, style{p.colours(p.stdout)}, 0)
		p.printConfiguredRules(results)
		p.printRunClips(p.stdout, results)
	}
	passed, unrecorded := 0, false
	for _, r := range results {
		if r.Outcome == experiment.Pass {
			passed++
			continue
		}
		err = cmp.Or(err, errQuiet)
		unrecorded = unrecorded || r.Outcome == experiment.Fail && c.String("record")+c.String("record-failures") == ""
		p.say(notes, "\nseed %d: %s: %s\n  %s", r.Seed, r.Outcome, safetext.Line(r.Message), strings.Join(r.Details(), "\n  "))
	}
	if i := slices.IndexFunc(results, func(r experiment.Result) bool { return r.Recording != "" }); i >= 0 && c.IsSet("record") {
		p.say(notes, "\nThe recordings are in %s. To open the first:\n  %s", c.String("record"), results[i].View)
	}
	if unrecorded {
		p.say(notes, "\nAdd --record-failures DIR to get a recording to view.")
	}
	if len(results) > 0 && (notes == p.stdout || passed < len(results)) {
		p.say(notes, "\n%d of %d passed (%d %%)", passed, len(results), 100*passed/len(results))
	}
	return err
}

// printConfiguredRules prints a line for each rule of --config, over all runs that reached their end.
func (p *program) printConfiguredRules(results []experiment.Result) {
	var byRule [][]experiment.RuleResult
	for _, r := range results {
		for i, rule := range r.Rules {
			if rule.Rule != rule.Name { // those of flags follow
				break
			}
			if i == len(byRule) {
				byRule = append(byRule, nil)
			}
			byRule[i] = append(byRule[i], rule)
		}
	}
	if len(byRule) == 0 {
		return
	}
	t := &table{headings: []string{"RULE", "PASSED", "COVERAGE", "LIMIT ACTED"}, right: numbers(1, 2)}
	for _, runs := range byRule {
		passed, lowest, acted, sum := 0, query.Coverage{Share: 1}, "-", limiting.Report{}
		for _, r := range runs {
			if lowest.Share = min(lowest.Share, r.Coverage); r.Outcome == query.Pass {
				passed++
			}
			if r.Limit != nil {
				sum.Add(*r.Limit)
				acted = limitText(sum)
			}
		}
		t.add(runs[0].Name, fmt.Sprintf("%d of %d", passed, len(runs)), lowest.Percent(), acted)
	}
	fmt.Fprintln(p.stdout)
	t.print(p.stdout, style{p.colours(p.stdout)}, 0)
}

// printRunClips prints a line for each clip.
func (p *program) printRunClips(to io.Writer, results []experiment.Result) {
	t, some := &table{headings: []string{"SEED", "TIME", "CLIP", "NOTE"}, right: numbers(1)}, false
	for _, r := range results {
		for _, f := range r.Clips {
			t.add(fmt.Sprint(r.Seed), fmt.Sprintf("%.3f", f.Time), f.File, cmp.Or(f.Note(), "-"))
			some = true
		}
	}
	if some {
		fmt.Fprintln(to)
		t.print(to, style{p.colours(to)}, 0)
	}
}

func runsTable(measures []experiment.Measure, results []experiment.Result) *table {
	t := &table{headings: []string{"SEED", "OUTCOME", "DIGEST"}, right: map[int]bool{}}
	for _, name := range experiment.Columns(measures) {
		t.right[len(t.headings)] = true
		t.headings = append(t.headings, name)
	}
	t.right[len(t.headings)], t.right[len(t.headings)+1] = true, true
	t.headings = append(t.headings, "COVERAGE", "DRIVEN")
	t.right[len(t.headings)] = true
	t.headings = append(t.headings, "COLLISIONS")
	for _, r := range results {
		row := []string{fmt.Sprint(r.Seed), string(r.Outcome), r.Digest}
		for _, cell := range r.Cells(measures, 3) {
			row = append(row, cmp.Or(cell, "-"))
		}
		coverage := "-"
		if c, ok := r.Coverage(); ok {
			coverage = c.Percent()
		}
		t.add(append(row, coverage, fmt.Sprintf("%.1f m", r.Distance), fmt.Sprint(r.Collisions))...)
	}
	return t
}
