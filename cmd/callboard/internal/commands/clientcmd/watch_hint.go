package clientcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"callboard/bridge/node"
	"callboard/bridge/robots/why"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/internal/phrase"
	"callboard/internal/safetext"
	"callboard/internal/sorting"
	"callboard/player"
)

// hint says what robots there are, where none matches: one asks for what they do not
// have, or by another name.
func (w *watcher) hint(ctx context.Context, client *callboard.Client) {
	ctx, cancel := context.WithTimeout(ctx, cmdclient.AnswerTime)
	defer cancel()
	robots, err := cmdclient.ListRobots(ctx, client)
	if err != nil || len(robots) == 0 {
		return
	}
	if line := cmdclient.PatternHint(robots, w.subscription.Robots); line != "" {
		w.note("%s", safetext.Line(line))
		return
	}
	answer, ok := w.explain(ctx, robots)
	switch {
	case ok && answer.Impossible && hasAllInputs(answer):
		w.note("the condition cannot become true for %s, given its name, its world and the ranges of its devices:", safetext.Line(answer.Robot))
		_ = cmdclient.PrintTerms(w.env.Stderr, answer) // as for any note
	case ok && hasAllInputs(answer): // the robot has appeared since the count
	default:
		for _, line := range robotHints(robots, w.subscription.Condition) {
			w.note("%s", line)
		}
	}
}

func hasAllInputs(a why.Answer) bool {
	isUnknown := func(t why.Term) bool { return t.Value == nil }
	return a.Value != nil && !slices.ContainsFunc(a.Terms, isUnknown)
}

// robotHints says what robots have, those alike together, and by which names
// conditions know rangers.
func robotHints(robots []node.Robot, condition string) (lines []string) {
	const maxLines = 5
	alike, rangers := map[string][]string{}, false
	for _, r := range robots {
		var devices []string
		for _, d := range r.Devices {
			devices = append(devices, d.Interface+":"+strconv.Itoa(d.Index))
			rangers = rangers || d.Interface == player.InterfaceRanger.String()
		}
		has := cmp.Or(strings.Join(devices, " "), "no devices")
		alike[has] = append(alike[has], r.Robot.Robot)
	}
	for has, names := range alike {
		sorting.SortFunc(names, phrase.Compare)
		have := "has"
		if n := len(names); n > 1 {
			have = "have"
			if n > 3 {
				names = []string{names[0], "…", names[n-1], fmt.Sprintf("(%d)", n)}
			}
		}
		lines = append(lines, strings.Join(names, " ")+" "+have+" "+has)
	}
	sorting.SortFunc(lines, phrase.Compare)
	if n := len(lines); n > maxLines {
		lines = append(lines[:maxLines-1], fmt.Sprintf("%d more kinds of robots; callboard status lists all", n-maxLines+1))
	}
	if rangers && (strings.Contains(condition, "sonar") || strings.Contains(condition, "laser")) {
		lines = append(lines, "a ranger with one element is laser in conditions, one with several is sonar")
	}
	return lines
}
