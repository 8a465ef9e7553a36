package membership

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"

	"callboard/bridge/clientapi"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

// forgetQuestion is one of the two rounds of a forget. The first is for the robot's own broker. The
// second is for the brokers that remember it, which cannot always tell whether it is absent.
type forgetQuestion struct {
	Robot  string `json:"robot"`
	Second bool   `json:"second,omitempty"`
	UpAt   string `json:"up_at,omitempty"` // in the second: the broker to which the robot is connected
}

type forgetAnswer struct {
	protocol.Forgotten
	IsUp bool `json:"is_up,omitempty"`
}

// forgetting collects the brokers' answers to a forget.
type forgetting struct {
	mu          sync.Mutex
	upAt        string
	forgotten   map[string]protocol.Forgotten // by broker
	unreachable map[string]bool
}

func (f *forgetting) add(broker string, answer forgetAnswer, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case err != nil:
		f.unreachable[broker] = true
	case answer.Robot || len(answer.Devices) > 0:
		all := f.forgotten[broker]
		all.Broker = broker
		all.Robot = all.Robot || answer.Robot
		all.Devices = append(all.Devices, answer.Devices...)
		all.Warnings = append(all.Warnings, answer.Warnings...)
		f.forgotten[broker] = all
	}
	if answer.IsUp {
		f.upAt = broker
	}
}

func (f *forgetting) result(robot string) (any, error) {
	result := protocol.ForgetResult{Unreachable: sorting.Keys(f.unreachable)}
	for _, broker := range sorting.Keys(f.forgotten) {
		result.Forgotten = append(result.Forgotten, f.forgotten[broker])
	}
	if len(result.Forgotten) > 0 {
		return result, nil
	}
	why := fmt.Sprintf("nothing to forget: no absent robot named %.64q is remembered", robot)
	if f.upAt != "" {
		why = "nothing to forget: " + robot + " is connected, and none of its sensors is missing, or late by its own clock"
	}
	if len(result.Unreachable) > 0 {
		why += "; unreachable brokers: " + strings.Join(result.Unreachable, ", ")
	}
	return nil, &protocol.Problem{Code: protocol.NotFound, Message: why}
}

func checkForget(grant clientapi.Grant, m protocol.Command) error {
	switch {
	case !grant.AllRobots():
		return &protocol.Problem{Code: protocol.Forbidden, Message: "forget can let other robots move, so it needs a token for all robots"}
	case protocol.IsPattern(m.Robot):
		return &protocol.Problem{Code: protocol.BadMessage, Message: "forget needs the name of one robot, not a pattern"}
	case len(m.Args) > 0:
		return &protocol.Problem{Code: protocol.BadMessage, Message: fmt.Sprintf("command forget got %d arguments; expected no arguments", len(m.Args))}
	case m.Interface != "":
		return &protocol.Problem{Code: protocol.BadMessage, Message: "forget is for all missing devices of a robot; send it without an interface"}
	}
	return nil
}

// Forget carries out the command at all reachable brokers.
func (r *Roll) Forget(ctx context.Context, grant clientapi.Grant, m protocol.Command) (any, error) {
	if err := checkForget(grant, m); err != nil {
		return nil, err
	}
	var others []api.BrokerID
	if err := r.Network.Inspect(ctx, func(broker *overlay.Broker) { others = broker.Reachable() }); err != nil {
		return nil, err
	}
	f := &forgetting{forgotten: map[string]protocol.Forgotten{}, unreachable: map[string]bool{}}
	unreachable, err := r.Network.UnreachableBrokers(ctx)
	if err != nil {
		return nil, err
	}
	for _, id := range unreachable {
		f.unreachable[id] = true
	}
	r.askToForget(ctx, others, forgetQuestion{Robot: m.Robot}, f)
	r.askToForget(ctx, others, forgetQuestion{Robot: m.Robot, Second: true, UpAt: f.upAt}, f)
	return f.result(m.Robot)
}

func (r *Roll) askToForget(ctx context.Context, others []api.BrokerID, q forgetQuestion, f *forgetting) {
	ctx, cancel := context.WithTimeout(ctx, peers.ListTime)
	defer cancel()
	var asking sync.WaitGroup
	defer asking.Wait()
	for _, id := range others {
		asking.Go(func() {
			var answer forgetAnswer
			body, err := r.Network.Ask(ctx, id, "", question{Members: membersQuestion{Forget: &q}})
			if err == nil {
				err = json.Unmarshal(body, &answer)
			}
			f.add(string(id), answer, err)
		})
	}
	answer, err := r.forgetHere(ctx, q)
	f.add(string(r.Network.ID), answer, err)
}

func (r *Roll) forgetHere(ctx context.Context, q forgetQuestion) (answer forgetAnswer, err error) {
	if err := r.Local.AwaitReady(ctx); err != nil {
		return answer, err
	}
	if q.Second {
		answer.Robot = r.forgetMember(q.Robot, q.UpAt)
	} else if r.Network.Reads(q.Robot) {
		answer.Forgotten, answer.IsUp = r.Local.Forget(q.Robot)
	}
	if answer.Robot || len(answer.Devices) > 0 {
		r.Network.Log.Info("forgotten on command", "robot", q.Robot, "absent", answer.Robot, "devices", answer.Devices)
		r.Store()
	}
	return answer, nil
}

func (r *Roll) forgetMember(robot, upAt string) (dropped bool) {
	for _, m := range r.Remote.Absent() {
		if m.Robot == robot && m.Broker != upAt && r.Remote.Drop(m) {
			dropped = true
		}
	}
	if upAt == "" && r.Remote.DropUnclaimed(robot) {
		dropped = true
	}
	return dropped
}
