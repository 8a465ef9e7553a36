package clientcmd

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/phrase"
	"callboard/internal/safetext"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

// printPatternResult prints a line for each robot, and returns an error unless all have confirmed.
func printPatternResult(env *cmdutil.Env, text json.RawMessage, asJSON bool) error {
	var result protocol.PatternResult
	if err := json.Unmarshal(text, &result); err != nil {
		return fmt.Errorf("the broker's result is malformed: %w", err)
	}
	if asJSON {
		fmt.Fprintln(env.Stdout, string(text))
	}
	sorting.SortFunc(result.Robots, func(a, b protocol.RobotResult) int { return phrase.Compare(a.Robot, b.Robot) })
	failed := 0
	for _, r := range result.Robots {
		outcome := describeSuccess(r)
		if !r.OK {
			failed++
			why := cmp.Or(r.Error, &protocol.ErrorInfo{Code: protocol.Unknown, Message: "the broker gave no reason"})
			outcome = fmt.Sprintf("failed: %s (%s)", strings.TrimPrefix(why.Message, r.Robot+": "), why.Code)
		}
		if !asJSON {
			fmt.Fprintln(env.Stdout, safetext.Line(r.Robot+" "+outcome))
		}
	}
	if !asJSON {
		printStandingHolds(env, result)
	}
	var problems []string
	if failed > 0 {
		problems = append(problems, fmt.Sprintf("%d of %d robots did not confirm", failed, len(result.Robots)))
	}
	for _, broker := range result.Unreachable {
		problems = append(problems, "broker "+broker+" is unreachable and may have more robots")
	}
	if problems != nil {
		return errors.New(strings.Join(problems, "; "))
	}
	return nil
}

func printStandingHolds(env *cmdutil.Env, result protocol.PatternResult) {
	if result.Ended != nil {
		fmt.Fprintln(env.Stdout, safetext.Line("no longer standing: the hold by "+protocol.DescribeHolds(result.Ended, cmdclient.UnixNow())))
	}
	for _, warning := range result.Warnings {
		fmt.Fprintln(env.Stderr, safetext.Line("warning: "+warning))
	}
}

// describeSuccess says what a release has ended or which rules reduced a velocity, and adds the warnings.
func describeSuccess(r protocol.RobotResult) string {
	outcome := "ok"
	if r.LimitedBy != nil {
		outcome += ", limited by rule " + strings.Join(r.LimitedBy, ", ")
	}
	if r.Released != nil {
		outcome += ", ended the hold by " + protocol.DescribeHolds(r.Released, cmdclient.UnixNow())
	}
	return strings.Join(append([]string{outcome}, r.Warnings...), "; warning: ")
}
