// Package commands carries commands to the robots of any broker, in each client's order and
// within their lifetimes.
package commands

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/drive/leases"
	"callboard/bridge/drive/reset"
	"callboard/bridge/node/internal/listing"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/node/internal/standing"
	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// Config is what a Router needs.
type Config struct {
	Network *peers.Network
	Clocks  *Clocks
	Orders  *standing.Orders
	Robots  LocalRobots

	FleetRobots func() []string // nil: none
	AllRobots   func(context.Context, clientapi.Grant) (all []listing.Robot, unlisted []api.BrokerID, err error)
	Confirm     func(context.Context) error // waits until a pair has stored all answers
}

// LocalRobots are the robots of this broker.
type LocalRobots interface {
	Reads(robot string) bool
	Commandable() []string
	Command(context.Context, protocol.Command) (any, error)
	RenewLease(leases.Renewal) []leases.Velocity
	Reset(ctx context.Context, step reset.Step, stop func(ctx context.Context, robot string) error) (reset.Report, error)
}

// Router delivers commands to local robots, and forwards the others.
type Router struct {
	Config
	commands commands
	order    order
}

type question struct {
	Command envelope `json:"command"`
	peers.Scope
}

// New registers the questions "command", "reset" and "lease".
func New(c Config) *Router {
	rt := &Router{Config: c}
	peers.Handle(c.Network, "command", rt.answer)
	peers.Handle(c.Network, "reset", rt.answerReset)
	peers.Handle(c.Network, "lease", rt.answerRenewal)
	return rt
}

func (rt *Router) answer(ctx context.Context, q *question) ([]byte, error) {
	if !q.Command.HasPattern() {
		result, err := rt.deliverNamed(ctx, &q.Command)
		return protocol.Object(result), err
	}
	part, err := rt.answerPattern(ctx, clientapi.Grant{Robots: q.Robots}, q.Command)
	if err != nil {
		return nil, err
	}
	return json.Marshal(part)
}

// Command carries a command to a robot of this broker, or by the broker that
// reads it. What has no lifetime of its own waits for the other broker so
// long as for one of this.
func (rt *Router) Command(ctx context.Context, grant clientapi.Grant, m protocol.Command) (any, error) {
	e := rt.wrap(ctx, m)
	rt.acceptOnce(grant, e)
	if m.Name == protocol.CommandReset {
		return rt.commandReset(ctx, grant, e)
	}
	if m.HasPattern() {
		return rt.commandPattern(ctx, grant, e)
	}
	if m.Name == protocol.CommandHold {
		defer rt.Orders.AwaitExchange(ctx)
	}
	if !rt.Network.IsLinked() || rt.Network.Reads(m.Robot) {
		return rt.deliverNamed(ctx, e)
	}
	if lifetime, limited := m.Lifetime(); limited && !e.Sender.Release && time.Since(e.Ticket.Issued) >= lifetime {
		return nil, e.dropped(errExpired.Error())
	}
	result, err := rt.forwardCommand(ctx, grant, e)
	if p := (*protocol.Problem)(nil); m.Name == protocol.CommandHold && errors.As(err, &p) && strings.HasSuffix(p.Message, "is unreachable") {
		return nil, &protocol.Problem{Code: p.Code, Message: p.Message + ", so the hold was not delivered; a hold on a pattern would reach it when it returns"}
	}
	return result, err
}

// forwardCommand sends a command to the broker that reads the robot.
func (rt *Router) forwardCommand(ctx context.Context, grant clientapi.Grant, e *envelope) (any, error) {
	m := e.Command
	wait := e.answerTime()
	within, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	body, err := rt.Network.SendCommand(within, "", m.Robot, &question{Command: *e, Scope: peers.Scope{Robots: grant.Robots, Token: grant.Token}})
	switch {
	case err == nil && len(body) > 0 && string(body) != "null":
		if !json.Valid(protocol.JSON(body)) {
			return nil, fmt.Errorf("the answer of the broker that reads %s is not JSON", m.Robot)
		}
		return body, nil
	case errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil:
		return nil, &protocol.Problem{Code: protocol.Unavailable, Message: fmt.Sprintf("the broker that reads %s did not answer within %v; the command may have been executed", m.Robot, wait)}
	}
	return nil, err
}

// EncodeTask accepts a command with a key, and returns the body of its task.
func (rt *Router) EncodeTask(ctx context.Context, m protocol.Command) (body []byte, issued time.Time, err error) {
	e := rt.wrap(ctx, m)
	rt.acceptOnce(clientapi.Grant{}, e) // it names one robot
	body, err = json.Marshal(e)
	return body, e.Ticket.Issued, err
}

// Execute carries out a command with a key, beside the broker's goroutine.
func (rt *Router) Execute(o *api.Execute) {
	rt.Network.Running.Go(func() {
		ctx, cancel := context.WithTimeout(rt.Network.Lifetime, time.Duration(o.Left)*time.Microsecond)
		defer cancel()
		done := &api.Executed{Task: o.Task}
		var e envelope
		err := json.Unmarshal(o.Body, &e)
		if err == nil {
			var result any
			if result, err = rt.deliverNamed(ctx, &e); err == nil {
				done.Body = protocol.AppendJSON(nil, result)
			}
		}
		if rt.Network.Lifetime.Err() != nil {
			return // whether it has been carried out is not known: the next life says so
		}
		if err != nil {
			problem := protocol.ProblemOf(err)
			done.Code = problem.Code
			done.Message = problem.Message
		}
		_ = rt.Network.Post(rt.Network.Lifetime, done, false)
	})
}
