// Package subscriptions decides what becomes of clients' subscriptions: which are admitted, how
// a change of a set reaches the matcher, and which warnings the answer has.
//
// All functions are synchronous. A broker (bridge/node) calls them from several goroutines, and
// callboard run from one, so both give the same answers:
//
//	client's message → Admission → overlay → Sets.Apply → matcher
//	       subscribed ← AddWarnings ← overlay ← Sets.Installed
package subscriptions

import (
	"fmt"
	"math"
	"strings"

	"callboard/bridge/clientapi"
	"callboard/bridge/overlay/api"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// Admission turns one connection's messages into inputs of the overlay. It checks conditions,
// rights and costs. The overlay then checks ids, and the number and size of subscriptions.
// Each input comes with its programs, which are the compiled forms of its subscriptions.
type Admission struct {
	Matcher          *subscribe.Matcher
	Topics           []*player.Topic // that conditions must fit; nil: any may appear
	MaxSubscriptions int             // of a client

	Conn  api.Conn
	Grant clientapi.Grant
	Loads *Loads // the same for all messages of the connection

	// InForce returns the overlay's subscription for each id, or nil, after all earlier inputs.
	InForce func(ids ...string) ([]*api.Subscription, error)
	// ClaimArguments admits a program's arguments of fleet functions, beside those that were
	// admitted before and are not in the matcher yet. The claim must last until it is installed.
	ClaimArguments func(program *subscribe.Subscription) *protocol.Problem
	// Explain may add to a refusal for cost. nil: nothing is added.
	Explain func(refusal *protocol.Problem, program *subscribe.Subscription) *protocol.Problem
}

// Hello admits the subscriptions of a hello one by one. The input lists those that are refused.
func (a *Admission) Hello(m protocol.Hello) (*api.Hello, []*subscribe.Subscription) {
	hello := &api.Hello{
		Conn: a.Conn, Client: m.Client, Owner: a.Grant.Token, Allowed: a.Grant.Robots, Attachment: m.Attachment, Session: m.Session, Num: m.Num,
		Window: m.Window, Away: m.Away, Seen: m.Seen, Belief: m.Belief, Tasks: m.Tasks,
		Linger: api.Duration(min(m.Linger, math.MaxInt32)) * api.Second,
	}
	if !a.Grant.Subscribe {
		hello.Allowed = []string{} // nil would mean all
	}
	var programs []*subscribe.Subscription
	for _, spec := range m.Subscriptions {
		sub, program, refusal := a.admit(spec)
		if refusal != nil {
			hello.Refused = append(hello.Refused, protocol.Error{
				Op: protocol.OpError, ID: spec.ID, Code: refusal.Code, Message: refusal.Message, Position: refusal.Position,
			})
			continue
		}
		hello.Subscriptions = append(hello.Subscriptions, sub)
		programs = append(programs, program)
	}
	return hello, programs
}

// Subscribe admits a new subscription.
func (a *Admission) Subscribe(spec protocol.Subscription) (api.Input, *subscribe.Subscription, error) {
	sub, program, refusal := a.compile(spec)
	if refusal == nil && !a.isInUse(spec.ID) { // the overlay refuses a used id, so that costs nothing
		refusal = a.charge(sub, program)
	}
	if refusal != nil {
		return nil, nil, refusal
	}
	return &api.Subscribe{Conn: a.Conn, Subscription: sub}, program, nil
}

// Update admits a subscription's new form.
func (a *Admission) Update(m protocol.Update) (api.Input, *subscribe.Subscription, error) {
	current, err := a.InForce(m.ID)
	if err != nil {
		return nil, nil, err
	}
	if current[0] == nil {
		return nil, nil, &protocol.Problem{Code: protocol.NotFound, Message: fmt.Sprintf("no subscription has the id %q", m.ID)}
	}
	sub, program, refusal := a.admit(m.Apply(current[0].Subscription))
	if refusal != nil {
		return nil, nil, refusal
	}
	return &api.Update{Conn: a.Conn, Subscription: sub}, program, nil
}

func (a *Admission) admit(spec protocol.Subscription) (*api.Subscription, *subscribe.Subscription, *protocol.Problem) {
	sub, program, refusal := a.compile(spec)
	if refusal == nil {
		refusal = a.charge(sub, program)
	}
	return sub, program, refusal
}

// compile checks a subscription, and that the client may see what it asks for.
func (a *Admission) compile(spec protocol.Subscription) (*api.Subscription, *subscribe.Subscription, *protocol.Problem) {
	if refusal := a.checkGrant(spec); refusal != nil {
		return nil, nil, refusal
	}
	program, refusal := a.Matcher.CompileFor(spec, a.Grant.Robots)
	if refusal == nil && a.Topics != nil {
		refusal = a.Matcher.CheckTopics(program, a.Topics)
	}
	if refusal == nil {
		refusal = a.Grant.MayCompare(program.UsesProximity())
	}
	if refusal != nil {
		return nil, nil, refusal
	}
	sub := &api.Subscription{Subscription: spec, Allowed: a.Grant.Robots, Needs: program.Needs(), Compares: program.UsesProximity()}
	for _, r := range program.Requires() {
		sub.Requires = append(sub.Requires, api.Requirement{Name: r.Name, Lo: Finite(r.Lo), Hi: Finite(r.Hi), Texts: r.Texts})
	}
	sub.Seal()
	return sub, program, nil
}

// checkGrant refuses robots that are named and not granted. Patterns are narrowed to the grant instead.
func (a *Admission) checkGrant(spec protocol.Subscription) *protocol.Problem {
	if !a.Grant.Subscribe {
		return &protocol.Problem{Code: protocol.Forbidden, Message: "the token may not subscribe"}
	}
	for _, robot := range spec.Robots {
		isPattern := strings.ContainsAny(robot, `*?[\`)
		if !isPattern && !a.Grant.Allows(robot) {
			return &protocol.Problem{Code: protocol.Forbidden, Message: fmt.Sprintf("the token does not allow robot %q", robot)}
		}
	}
	return nil
}

// Finite replaces an infinite bound, which a store's JSON cannot hold, by the largest number.
// Intervals that overlap still do.
func Finite(v float64) float64 { return max(-math.MaxFloat64, min(math.MaxFloat64, v)) }
