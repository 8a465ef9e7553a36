package commands

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/drive/reset"
	"callboard/bridge/drive/sender"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay/api"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

// resetQuestion is one phase of a reset that another broker leads.
type resetQuestion struct {
	Step reset.Step `json:"reset"`
	Of   envelope   `json:"of"`
	peers.Scope
}

// commandReset leads a reset, in all its worlds at once.
func (rt *Router) commandReset(ctx context.Context, grant clientapi.Grant, e *envelope) (any, error) {
	if err := checkReset(e.Command); err != nil {
		return nil, err
	}
	lifetime, _ := e.Lifetime()
	issued, err := rt.Clocks.localTime(ctx, e.Origin, e.Time, lifetime)
	if err != nil {
		return nil, e.dropped("its age is unknown: " + err.Error())
	}
	deadline := issued.Add(lifetime)
	if !time.Now().Before(deadline) {
		return nil, e.dropped(errExpired.Error())
	}
	ask := func(ctx context.Context, broker string, step reset.Step) (reset.Report, error) {
		return rt.askReset(ctx, api.BrokerID(broker), &resetQuestion{Step: step, Of: *e})
	}
	members, absent, err := rt.survey(ctx, reset.Step{Phase: reset.Survey, Pattern: e.Robot, Within: min(time.Until(deadline), 2*peers.ListTime)}, ask)
	if err != nil {
		return nil, err
	}
	plans, refused := reset.Decide(e.Command, grant, members)
	result := protocol.PatternResult{Robots: append([]protocol.RobotResult{}, refused...), Unreachable: absent}
	var mu sync.Mutex
	var running sync.WaitGroup
	for _, plan := range plans {
		running.Go(func() {
			robots, warnings := reset.Run(ctx, plan, deadline, ask)
			mu.Lock()
			defer mu.Unlock()
			result.Robots = append(result.Robots, robots...)
			result.Warnings = append(result.Warnings, warnings...)
		})
	}
	running.Wait()
	return resetReply(e.Command, result)
}

func checkReset(m protocol.Command) error {
	switch {
	case m.Index != nil || m.Interface != "":
		return &protocol.Problem{Code: protocol.BadMessage, Message: "command reset is for the whole robot; expected no interface or index"}
	case !(m.TTL >= 0 && m.TTL <= longestTTL.Seconds()):
		return &protocol.Problem{Code: protocol.BadMessage, Message: fmt.Sprintf("ttl is %v; expected seconds from 0 to %v", m.TTL, longestTTL.Seconds())}
	}
	return m.CheckPattern()
}

// resetReply orders a result. For one name, a failure is the command's error.
func resetReply(m protocol.Command, result protocol.PatternResult) (any, error) {
	sorting.SortStableFunc(result.Robots, func(a, b protocol.RobotResult) int { return strings.Compare(a.Robot, b.Robot) })
	switch {
	case m.HasPattern() && len(result.Robots)+len(result.Unreachable) == 0:
		return nil, protocol.NoMatch(m.Robot)
	case !m.HasPattern() && len(result.Robots) == 0:
		return nil, &protocol.Problem{Code: protocol.NotFound, Message: fmt.Sprintf("no robot that takes commands is named %.64q", m.Robot)}
	case !m.HasPattern() && !result.Robots[0].OK:
		return nil, &protocol.Problem{Code: result.Robots[0].Error.Code, Message: result.Robots[0].Error.Message}
	case !m.HasPattern():
		for _, broker := range result.Unreachable {
			result.Warnings = append(result.Warnings, "broker "+broker+" is unreachable, so its robots begin no new trial")
		}
		result.Unreachable = nil
	}
	sorting.Sort(result.Warnings)
	result.Warnings = slices.Compact(result.Warnings)
	return result, nil
}

// survey returns the robots of all brokers, and the brokers that may have more.
func (rt *Router) survey(ctx context.Context, step reset.Step, ask reset.Ask) (members []reset.Member, absent []string, err error) {
	others, err := rt.Network.ReachableUrgently(ctx)
	if err != nil {
		return nil, nil, err
	}
	if absent, err = rt.Network.UnreachableBrokers(ctx); err != nil {
		return nil, nil, err
	}
	within, cancel := context.WithTimeout(ctx, step.Within+reset.Grace/2)
	defer cancel()
	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, id := range append(others, rt.Network.ID) {
		asking.Go(func() {
			report, err := ask(within, string(id), step)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				absent = append(absent, string(id))
			}
			for _, m := range report.Members {
				m.Broker = string(id)
				members = append(members, m)
			}
		})
	}
	asking.Wait()
	sorting.Sort(absent)
	if len(absent) > 0 {
		members = append(members, rt.listUnsurveyed(ctx, absent)...)
	}
	return members, absent, nil
}

// listUnsurveyed returns the known robots of brokers that have not answered.
func (rt *Router) listUnsurveyed(ctx context.Context, absent []string) (members []reset.Member) {
	ctx, cancel := context.WithTimeout(ctx, 2*peers.ListTime)
	defer cancel()
	known, _, _ := rt.AllRobots(ctx, clientapi.Grant{}) // without a list, the result still names the absent brokers
	for _, entry := range known {
		m := reset.Member{Name: entry.Robot.Robot, World: entry.World, Broker: entry.Broker, IsSimulated: entry.Simulated || entry.Unreachable, IsAbsent: true}
		switch {
		case entry.Published:
			m = reset.Member{Name: m.Name, World: m.World, Broker: m.Broker, IsPublished: true}
		case slices.Contains(absent, entry.Broker):
			m.Refusal = &protocol.ErrorInfo{Code: protocol.Unavailable, Message: m.Name + ": broker " + entry.Broker + " is unreachable and has not confirmed the reset"}
		default:
			continue
		}
		members = append(members, m)
	}
	return members
}

func (rt *Router) askReset(ctx context.Context, broker api.BrokerID, q *resetQuestion) (report reset.Report, err error) {
	if broker == rt.Network.ID {
		return rt.stepReset(ctx, q)
	}
	body, err := rt.Network.SendCommand(ctx, broker, "", q)
	if err == nil {
		err = json.Unmarshal(body, &report)
	}
	return report, err
}

func (rt *Router) answerReset(ctx context.Context, q *resetQuestion) ([]byte, error) {
	report, err := rt.stepReset(ctx, q)
	if err != nil {
		return nil, err
	}
	return json.Marshal(report)
}

// stepReset carries out a phase for this broker's robots.
func (rt *Router) stepReset(ctx context.Context, q *resetQuestion) (reset.Report, error) {
	stop := func(ctx context.Context, robot string) error {
		one := q.Of
		one.Command = protocol.Command{Robot: robot, Name: "stop"}
		_, err := rt.deliver(ctx, &one)
		return err
	}
	report, err := rt.Robots.Reset(sender.With(ctx, q.Of.Sender), q.Step, stop)
	report.Members = slices.DeleteFunc(report.Members, func(m reset.Member) bool {
		name := rt.Network.Contest(m.Name)
		return name != nil && name.Refused // another broker reads the robot of that name
	})
	return report, err
}
