package node

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"callboard/bridge/node/hostapi"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/robots"
	"callboard/bridge/robots/why"
	"callboard/internal/problem"
	"callboard/subscribe/protocol"
)

// isAwaited reports whether a question failed because no program has published a declared robot yet.
func isAwaited(local *robots.Robots, robot string, err error) bool {
	return err != nil && protocol.ProblemOf(err).Code == protocol.NotFound && local.Publishers().IsDeclared(robot)
}

func explainAwaited(robot string) why.Answer {
	reason := why.Reason{Code: why.Absent, Message: "it is declared, but no program publishes it", Remedy: "Start the program that publishes it."}
	summary := fmt.Sprintf("%s is absent: %s.", robot, reason.Message)
	return why.Answer{Robot: robot, Summary: summary, Reasons: []why.Reason{reason}, Terms: []why.Term{}}
}

// explainOwn is Robots.Why with the remedies for published robots and devices, and for unreachable brokers.
func explainOwn(ctx context.Context, local *robots.Robots, hosts hostapi.Service, network *peers.Network, q why.Question, allowed []string) (why.Answer, error) {
	answer, err := local.Why(ctx, q, allowed)
	if !local.Reads(q.Robot) && isAwaited(local, q.Robot, err) {
		return explainAwaited(q.Robot), nil
	}
	devices := local.Publishers().Statuses(q.Robot)
	for i := range answer.Reasons {
		reason := &answer.Reasons[i]
		if reason.Code == why.Absent && local.IsPublished(q.Robot) {
			reason.Remedy = cmp.Or(hosts.Obstacle(ctx, q.Robot), "It returns with its next reading. If its program is running, check its link and make it publish again; otherwise start it.")
		}
		if reason.Code == why.Unknown && local.IsPublished(q.Robot) {
			reason.Remedy = "" // that for a recording
		}
		if reason.Code == why.Blind {
			reason.Remedy = cmp.Or(unreachableRemedy(ctx, network, reason.Message), reason.Remedy)
		}
		for _, cause := range strings.Split(reason.Message, ": ") {
			if reason.Code == why.Blind && (local.IsPublished(cause) || local.Publishers().IsDeclared(cause)) {
				reason.Remedy = fmt.Sprintf("Check the program that publishes %s, and its link. If it reports only changes, make it publish again.", cause)
				reason.Remedy = cmp.Or(hosts.Obstacle(ctx, cause), reason.Remedy)
			}
		}
		for _, d := range devices {
			if reason.Code == why.Blind && d.IsMember && d.LacksReading && slices.Contains(strings.Fields(reason.Message), d.String()) {
				reason.Remedy = fmt.Sprintf("Check the program that publishes %s, and its link. If it reports only changes, make it publish again. If it is gone for good, remove any declaration of it, and run `send %s forget`.",
					d.Device, problem.ShellWord(q.Robot))
				reason.Remedy = cmp.Or(hosts.Obstacle(ctx, q.Robot), reason.Remedy)
			}
		}
	}
	return answer, err
}
