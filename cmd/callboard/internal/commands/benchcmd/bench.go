//go:build !quick

package benchcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"callboard/cmd/callboard/internal/bench"
	"callboard/cmd/callboard/internal/commands/cmdline"
	"callboard/cmd/callboard/internal/commands/cmdutil"

	"github.com/urfave/cli/v2"
)

// Bench returns the bench command.
func Bench(env *cmdutil.Env) cmdutil.Command {
	var list strings.Builder
	var subs []cmdutil.Command
	for _, w := range bench.Workloads() {
		fmt.Fprintf(&list, "\n  %-8s %s", w.Name, w.Summary)
		subs = append(subs, workload(env, w))
	}
	return cmdutil.Command{
		Name: "bench", Summary: "run reproducible benchmarks", Args: "NAME",
		About: `Runs a benchmark and prints a table of results. With --json, it prints one object
per line with bench, case, metric, value and unit. Run callboard bench NAME --help
for the flags of a benchmark.
` + list.String(),
		Examples: []string{
			"callboard bench match",
			"callboard bench match --subscriptions 1000 --json",
		},
		Subcommands: subs,
		Run: func(ctx context.Context, c *cli.Context) error {
			var names []string
			for _, w := range bench.Workloads() {
				names = append(names, w.Name)
			}
			if c.Args().Present() {
				name := c.Args().First()
				return cmdutil.Usagef("unknown benchmark %q%s", name, cmdline.Suggest("", name, names))
			}
			return cmdutil.Usagef("NAME missing, expected one of %s", strings.Join(names, ", "))
		},
	}
}

// workload makes a subcommand of bench.
func workload(env *cmdutil.Env, w bench.Workload) cmdutil.Command {
	flags := []cli.Flag{&cli.BoolFlag{Name: "json", Usage: "print one JSON object per line"}}
	values := map[string]func(*cli.Context) any{}
	for _, parameter := range w.Parameters {
		f, value := parameterFlag(parameter)
		flags = append(flags, f)
		values[parameter.Name] = value
	}
	return cmdutil.Command{
		Name: w.Name, Parent: "bench", Summary: w.Summary, About: w.About, Examples: w.Examples, Flags: flags,
		Run: func(ctx context.Context, c *cli.Context) error {
			if _, err := cmdutil.Arguments(c, 0, 0, ""); err != nil {
				return err
			}
			v := bench.Values{}
			for name, value := range values {
				v[name] = value(c)
			}
			return runWorkload(ctx, env, w, v, c.Bool("json"))
		},
	}
}

// parameterFlag makes the flag of a workload's parameter, and what reads it.
func parameterFlag(parameter bench.Parameter) (cli.Flag, func(*cli.Context) any) {
	name, usage := parameter.Name, parameter.Usage
	switch standard := parameter.Default.(type) {
	case int:
		n := cmdutil.Count()
		if n.Value = standard; standard != 0 {
			n.Text = strconv.Itoa(standard)
		}
		return &cli.GenericFlag{Name: name, Usage: usage, Value: n}, func(*cli.Context) any { return n.Value }
	case float64:
		return &cli.Float64Flag{Name: name, Usage: usage, Value: standard}, func(c *cli.Context) any { return c.Float64(name) }
	case time.Duration:
		s := cmdutil.Seconds()
		s.Value, s.Text = standard, standard.String()
		return &cli.GenericFlag{Name: name, Usage: usage, Value: s}, func(*cli.Context) any { return s.Value }
	case bool:
		return &cli.BoolFlag{Name: name, Usage: usage, Value: standard}, func(c *cli.Context) any { return c.Bool(name) }
	case string:
		return &cli.StringFlag{Name: name, Usage: usage, Value: standard}, func(c *cli.Context) any { return c.String(name) }
	}
	panic(fmt.Sprintf("parameter %s: unsupported flag type %T", name, parameter.Default))
}

// runWorkload runs a workload and prints its figures.
func runWorkload(ctx context.Context, env *cmdutil.Env, w bench.Workload, v bench.Values, asJSON bool) error {
	t := cmdutil.Table{Headings: []string{"CASE", "METRIC", "VALUE", "UNIT"}, Right: map[int]bool{2: true}}
	err := w.Run(ctx, v, func(r bench.Result) {
		r.Bench = w.Name
		if asJSON {
			line, _ := json.Marshal(r) // finite numbers and text
			fmt.Fprintln(env.Stdout, string(line))
			return
		}
		t.Add(r.Case, r.Metric, figure(r.Value), r.Unit)
	})
	if !asJSON && len(t.Rows) > 0 {
		env.PrintTable(&t)
	}
	return err
}

// figure prints four digits that count, and large numbers whole.
func figure(v float64) string {
	if v >= 1000 || v <= -1000 {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}
	return strconv.FormatFloat(v, 'g', 4, 64)
}
