package clientcmd

import (
	"context"
	"slices"
	"time"

	"callboard/bridge/node"
	"callboard/bridge/robots/why"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/internal/safetext"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// ExplainAfter is how long a watch on a terminal stays silent without a match.
const ExplainAfter = 5 * time.Second

// noteMatch takes a notification. A state that is false is no match.
func (w *watcher) noteMatch(n *callboard.Notification) {
	if slices.ContainsFunc(n.Subscriptions, func(m protocol.Matched) bool { return m.State == nil || *m.State }) {
		w.hasMatched.Store(true)
	}
}

// explainSilence shows the terms for one robot, unless something has matched.
func (w *watcher) explainSilence(ctx context.Context, client *callboard.Client) {
	if w.hasMatched.Load() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, cmdclient.AnswerTime)
	defer cancel()
	robots, err := cmdclient.ListRobots(ctx, client)
	if err != nil && len(robots) == 0 { // one robot of a partial list is enough
		return
	}
	answer, ok := w.explain(ctx, robots)
	if !ok || w.hasMatched.Load() {
		return
	}
	w.note("nothing has matched for %.0f s; for %s, the condition is %s", ExplainAfter.Seconds(), safetext.Line(answer.Robot), why.ValueText(answer.Value))
	_ = cmdclient.PrintTerms(w.env.Stderr, answer) // as for any note
}

// explain explains the condition for the first selected robot that is up. It reports false if
// there is none, or the broker does not answer, which does not affect the watch itself.
func (w *watcher) explain(ctx context.Context, robots []node.Robot) (why.Answer, bool) {
	first := slices.IndexFunc(robots, func(r node.Robot) bool {
		return r.State == protocol.RobotUp && subscribe.MatchesAny(w.subscription.Robots, r.Robot.Robot)
	})
	if first < 0 {
		return why.Answer{}, false
	}
	question := why.Question{Robot: robots[first].Robot.Robot, Condition: w.subscription.Condition, Devices: w.subscription.Devices}
	answer, err := cmdclient.AskWhy(ctx, w.config, question)
	return answer, err == nil
}
