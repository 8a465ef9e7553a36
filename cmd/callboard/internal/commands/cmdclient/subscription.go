package cmdclient

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"callboard/bridge/node"
	"callboard/bridge/recording/query"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/phrase"
	"callboard/internal/sorting"
	"callboard/subscribe"
	"callboard/subscribe/protocol"

	"github.com/urfave/cli/v2"
)

// ClientError makes the error that a broker would have told a client.
func ClientError(p *query.Problem) *callboard.Error {
	return &callboard.Error{Code: p.Code, Message: p.Message, Position: p.Position}
}

// WatchID is the subscription's id.
const WatchID = "watch"

// OptionFlags are the options of a subscription.
func OptionFlags(minInterval, hold *cmdutil.FlagValue[time.Duration]) []cli.Flag {
	return []cli.Flag{
		cmdutil.Repeated("robot", "`PATTERN` of robot names, such as r* (repeatable; default all)"),
		cmdutil.Repeated("device", "`PATTERN` of devices, such as laser or ranger:0 (repeatable; default all)"),
		&cli.StringFlag{Name: "trigger", Usage: "`WHEN` to notify: every matching reading, rising (it becomes true), or change (of its state) (default every)"},
		&cli.GenericFlag{Name: "min-interval", Value: minInterval, Usage: "minimum `TIME` between notifications per robot"},
		&cli.GenericFlag{Name: "for", Value: hold, Usage: "`TIME` for which the condition must stay true"},
		&cli.BoolFlag{Name: "initial", Usage: "also test the broker's latest readings when subscribing, as --trigger change does"},
		cmdutil.Repeated("select", "`EXPR` to send instead of the reading, or NAME=EXPR (repeatable)"),
	}
}

// Subscription makes what is subscribed of the flags.
func Subscription(c *cli.Context, condition string, minInterval, hold time.Duration) (callboard.Subscription, error) {
	s := callboard.Subscription{
		ID: WatchID, Condition: condition,
		Robots: cmdutil.TextsOf(c, "robot"), Devices: cmdutil.TextsOf(c, "device"),
		Trigger: c.String("trigger"), Keep: c.String("keep"), Initial: c.Bool("initial"),
		MinInterval: minInterval.Seconds(), For: hold.Seconds(),
	}
	if strings.TrimSpace(condition) == "" {
		return s, cmdutil.Usagef("the condition is empty; true matches every reading")
	}
	for _, pattern := range slices.Concat(s.Robots, s.Devices) {
		if _, err := path.Match(pattern, ""); err != nil || pattern == "" {
			return s, cmdutil.Usagef("%q is not a valid pattern, expected a name with optional * and ? wildcards", pattern)
		}
	}
	if !slices.Contains([]string{"", protocol.TriggerEvery, protocol.TriggerRising, protocol.TriggerChange}, s.Trigger) {
		return s, cmdutil.Usagef("--trigger %q, expected every, rising or change", s.Trigger)
	}
	if !slices.Contains([]string{"", protocol.KeepAll, protocol.KeepLatest}, s.Keep) {
		return s, cmdutil.Usagef("--keep %q, expected all or latest", s.Keep)
	}
	for _, text := range cmdutil.TextsOf(c, "select") {
		name, expression := Selection(text)
		if expression == "" {
			return s, cmdutil.Usagef("--select %q has no expression, expected EXPR or NAME=EXPR", text)
		}
		if _, twice := s.Select[name]; twice {
			return s, cmdutil.Usagef("--select %q is given twice; rename one with NAME=EXPR", name)
		}
		if s.Select == nil {
			s.Select = map[string]string{}
		}
		s.Select[name] = expression
	}
	return s, nil
}

// named matches NAME=EXPR, but not an expression that begins with a
// comparison.
var named = regexp.MustCompile(`^\s*([A-Za-z_][A-Za-z0-9_]*)\s*=([^=].*|)$`)

// Selection returns the name and the expression of a --select; the name of a
// bare expression is its text.
func Selection(text string) (name, expression string) {
	if m := named.FindStringSubmatch(strings.ReplaceAll(text, "\n", " ")); m != nil {
		return m[1], strings.TrimSpace(m[2])
	}
	text = strings.TrimSpace(text)
	return text, text
}

// ExplainCondition shows where a condition is wrong.
func ExplainCondition(s callboard.Subscription, err error) error {
	var e *callboard.Error
	if !errors.As(err, &e) || (e.Code != protocol.BadCondition && e.Code != protocol.TooCostly) {
		return err
	}
	if e.Position == nil {
		return cmdutil.Usagef("%s", e.Message)
	}
	text := s.Condition
	if name, found := selectedIn(s, e.Message); found {
		text = s.Select[name]
	}
	return cmdutil.Usagef("%s: %s%s", place(text, *e.Position), e.Message, Caret(text, *e.Position))
}

// place words a position; the line only if there are several.
func place(text string, at protocol.Position) string {
	if strings.Contains(text, "\n") {
		return fmt.Sprintf("line %d, column %d", at.Line, at.Column)
	}
	return fmt.Sprintf("column %d", at.Column)
}

// selectedIn finds the selected expression that a message is about: the
// broker's messages begin with its name.
func selectedIn(s callboard.Subscription, message string) (string, bool) {
	for name := range s.Select {
		if strings.HasPrefix(message, "select "+name+":") || strings.HasPrefix(message, fmt.Sprintf("select %q:", name)) {
			return name, true
		}
	}
	return "", false
}

// Caret shows a line of a text, below what is said of it, and points to a
// place in it. What is long is cut around the place.
func Caret(text string, at protocol.Position) string {
	const width = 72
	lines := strings.Split(text, "\n")
	if at.Line < 1 || at.Line > len(lines) || strings.TrimSpace(lines[at.Line-1]) == "" {
		return ""
	}
	line := []rune(strings.ReplaceAll(lines[at.Line-1], "\t", " "))
	column := min(max(at.Column, 1), len(line)+1) - 1
	if len(line) > width {
		from := min(max(0, column-width/2), len(line)-width)
		line, column = line[from:from+width], column-from
	}
	return "\n  " + string(line) + "\n  " + strings.Repeat(" ", column) + "^"
}

// PatternHint explains robot patterns that select none of the robots. It returns "" if they select one.
func PatternHint(robots []node.Robot, patterns []string) string {
	const maxNames = 5
	var names []string
	for _, r := range robots {
		if subscribe.MatchesAny(patterns, r.Robot.Robot) {
			return ""
		}
		names = append(names, r.Robot.Robot)
	}
	asked := strings.Join(patterns, " ")
	if strings.Contains(asked, ",") {
		return fmt.Sprintf("--robot %s matches no robot; for several robots, repeat --robot", asked)
	}
	sorting.SortFunc(names, phrase.Compare)
	if len(names) > maxNames {
		names = append(names[:maxNames], "…")
	}
	return fmt.Sprintf("--robot %s matches no robot; the robots are %s", asked, strings.Join(names, ", "))
}
