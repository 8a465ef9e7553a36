package clientcmd

import (
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"sync"

	"callboard/bridge/recording/query"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/safetext"
	"callboard/subscribe/protocol"

	"github.com/expr-lang/expr/file"
	"github.com/expr-lang/expr/parser/lexer"
	"github.com/urfave/cli/v2"
)

// watchTable prints the notifications of watch --csv.
type watchTable struct {
	out    io.Writer
	format cmdclient.NotificationTable
	rows   uint64
	wide   *wideWatch // nil without --wide
	// printHeader prints at most once. The first notification may overtake the broker's
	// confirmation, so both call it.
	printHeader func() error
}

// newWatchTable returns the table for the flags. Without --select, it makes s select the default columns.
func newWatchTable(env *cmdutil.Env, c *cli.Context, s *callboard.Subscription) (*watchTable, error) {
	if c.Bool("json") {
		return nil, cmdutil.Usagef("--json and --csv cannot be combined")
	}
	if c.IsSet("exec") {
		return nil, cmdutil.Usagef("--exec and --csv cannot be combined: the command gets each notification as JSON")
	}
	columns := cmdclient.SelectedNames(c)
	if len(columns) == 0 {
		var err error
		columns, err = defaultColumns(*s)
		if err != nil {
			return nil, err
		}
		s.Select = cmdclient.SelectColumns(columns)
	}
	t := &watchTable{
		out:    safetext.Raw(env.Stdout), // the cells are already escaped
		format: cmdclient.NotificationTable{Columns: columns, HasReadings: len(columns) == 0},
	}
	if err := t.format.CheckColumns(); err != nil {
		return nil, err
	}
	if c.Bool("wide") {
		t.widen(env, c.IsSet("resume"))
		return t, nil
	}
	t.printHeader = sync.OnceValue(func() error {
		_, err := t.out.Write(t.format.AppendHeader(nil))
		return err
	})
	return t, nil
}

// widen applies --wide. With --resume no row waits, because the session counts it as printed.
func (t *watchTable) widen(env *cmdutil.Env, resumes bool) {
	t.format.DefersValues = true
	t.printHeader = sync.OnceValue(func() error { // the header itself depends on the rows
		t.wide.isSubscribed = true
		return nil
	})
	t.wide = &wideWatch{out: t.out, format: t.format, table: cmdclient.NewWideTable(t.format.Columns), warned: map[string]bool{}}
	if !resumes {
		t.wide.maxWaiting = maxWaitingRows
	}
	t.wide.warn = func(name string) {
		env.Say(env.Stderr, "warning: %s has more elements than columns, so its last column holds the rest as a JSON list; "+
			"watch robots of one kind with --robot, or record them and use query --wide", name)
	}
}

// end prints the header of --wide and its rows, if they still wait. t may be nil.
func (t *watchTable) end() error {
	if t == nil || t.wide == nil || !t.wide.isSubscribed || t.wide.hasHeader {
		return nil
	}
	if err := t.wide.flush(); err != nil {
		return fmt.Errorf("writing to stdout: %w", err)
	}
	return nil
}

// print writes a notification's row. Rows are numbered from 1, because the
// sequence numbers of several source brokers would repeat.
func (t *watchTable) print(n *callboard.Notification) error {
	if err := t.printHeader(); err != nil {
		return err
	}
	t.rows++
	row := t.format.AppendRows(strconv.AppendUint(nil, t.rows, 10), &n.Notify)
	if t.wide != nil {
		return t.wide.print(row)
	}
	_, err := t.out.Write(row)
	return err
}

// defaultColumns returns the columns that query --csv has for a condition. Zones and limits are
// left for the broker to check.
func defaultColumns(s callboard.Subscription) ([]string, error) {
	q, err := query.New(query.Config{
		Subscriptions:   []protocol.Subscription{{ID: s.ID, Condition: s.Condition}},
		Zones:           placeholderZones(s.Condition),
		ConditionLength: len(s.Condition) + len("true"),
		HistoryMemory:   math.MaxInt32,
	})
	if problem, ok := errors.AsType[*query.Problem](err); ok {
		return nil, cmdclient.ExplainCondition(s, cmdclient.ClientError(problem))
	} else if err != nil {
		return nil, err
	}
	return cmdclient.DefaultColumns(q), nil
}

// placeholderZones returns a zone for each string in a condition, so that it compiles without the broker's zones.
func placeholderZones(condition string) map[string][][2]float64 {
	zones := map[string][][2]float64{}
	tokens, _ := lexer.Lex(file.NewSource(condition)) // the compiler reports the error
	for _, token := range tokens {
		if token.Kind == lexer.String {
			zones[token.Value] = [][2]float64{{0, 0}, {1, 0}, {0, 1}}
		}
	}
	return zones
}
