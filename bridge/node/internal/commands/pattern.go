package commands

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay/api"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

// patternPart is one broker's answer to a command for a pattern.
type patternPart struct {
	protocol.PatternResult
	Fleet []string `json:"fleet,omitempty"` // the matching robots of its fleet
}

// patternParts collects the brokers' parts of a command for a pattern.
type patternParts struct {
	mu       sync.Mutex
	robots   map[string]protocol.RobotResult
	answered map[string]bool // by broker, of all that any part knows
	fleet    []string
}

// add records a broker's part, or with an error that it has none.
func (p *patternParts) add(broker api.BrokerID, part patternPart, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.answered[string(broker)] = err == nil
	p.fleet = append(p.fleet, part.Fleet...)
	for _, id := range part.Unreachable {
		if _, known := p.answered[id]; !known {
			p.answered[id] = false
		}
	}
	for _, r := range part.Robots {
		if namesake, found := p.robots[r.Robot]; !found || namesake.OK {
			p.robots[r.Robot] = r
		}
	}
}

// addUnread adds a failure for each robot of a fleet that no broker has answered for.
func (p *patternParts) addUnread(command string) {
	for _, name := range p.fleet {
		if p.isUnread(name) {
			why := name + ": no broker of its pool reads it at the moment; send the " + command + " again"
			p.robots[name] = protocol.NewRobotResult(name, nil, &protocol.Problem{Code: protocol.Unavailable, Message: why})
		}
	}
}

// hasRefusal reports whether a robot has failed to take a release. No order may then release it instead.
func (p *patternParts) hasRefusal() bool {
	for _, r := range p.robots {
		if r.Error != nil && r.Error.Code != protocol.Conflict {
			return true
		}
	}
	return slices.ContainsFunc(p.fleet, p.isUnread)
}

func (p *patternParts) hasFailure() bool {
	for _, r := range p.robots {
		if r.Error != nil {
			return true
		}
	}
	return false
}

func (p *patternParts) isUnread(robot string) bool {
	_, found := p.robots[robot]
	return !found
}

func (p *patternParts) unreachable() []string {
	return slices.DeleteFunc(sorting.Keys(p.answered), func(id string) bool { return p.answered[id] })
}

// commandPattern has every broker run a command on its matching robots. None waits for another.
func (rt *Router) commandPattern(ctx context.Context, grant clientapi.Grant, e *envelope) (any, error) {
	parts := patternParts{robots: map[string]protocol.RobotResult{}, answered: map[string]bool{}}
	standing := rt.Orders.Book.Standing()
	warnings := rt.Orders.BeginPattern(e.Ticket.Accepted)
	var asking sync.WaitGroup
	asking.Go(func() {
		part, err := rt.deliverPattern(ctx, grant, *e)
		parts.add(rt.Network.ID, part, err)
	})
	others, err := rt.Network.ReachableUrgently(ctx)
	for _, id := range others {
		asking.Go(func() {
			part, err := rt.forwardPattern(ctx, id, grant, e)
			if err != nil {
				rt.Network.Log.Warn("a broker did not confirm a command for a pattern", "broker", id, "command", e.Name, "error", err)
			}
			parts.add(id, part, err)
		})
	}
	asking.Wait()
	if err != nil {
		return nil, err
	}

	if release := e.Ticket.Accepted.Release; release != nil && !parts.hasRefusal() {
		ofOrders := *release
		ofOrders.SparesOthers = release.SparesOthers || parts.hasFailure() // that robot may have kept another token's lock-out
		rt.Orders.Book.ReleaseOrders(&ofOrders)
	} else if release != nil && len(parts.unreachable()) > 0 {
		warnings = append(warnings, "the release failed for a robot, so it will not reach the brokers that are down; send it again")
	}
	if len(parts.unreachable()) > 0 {
		rt.addUnconfirmed(ctx, grant, e.Command, &parts)
	}
	result := protocol.PatternResult{Robots: []protocol.RobotResult{}, Unreachable: parts.unreachable(), Warnings: warnings}
	parts.addUnread(e.Name)
	for _, name := range sorting.Keys(parts.robots) {
		result.Robots = append(result.Robots, parts.robots[name])
	}
	rt.Orders.FinishPattern(ctx, e.Ticket.Accepted, standing, &result)
	if len(result.Robots)+len(result.Unreachable)+len(result.Ended) == 0 {
		return nil, protocol.NoMatch(e.Robot)
	}
	return result, nil
}

// answerPattern returns this broker's part of another's command.
func (rt *Router) answerPattern(ctx context.Context, grant clientapi.Grant, e envelope) (patternPart, error) {
	book := rt.Orders.Book
	if hold := e.Ticket.Accepted.Hold; hold != nil {
		book.Add(*hold)       // that broker has warned if there is no room
		defer book.Announce() // in case that broker fails before it does
	}
	return rt.deliverPattern(ctx, grant, e)
}

// addUnconfirmed adds a failure for each known robot that matches and has no result.
func (rt *Router) addUnconfirmed(ctx context.Context, grant clientapi.Grant, m protocol.Command, parts *patternParts) {
	ctx, cancel := context.WithTimeout(ctx, 2*peers.ListTime) // a stalled store delays lists
	defer cancel()
	known, _, _ := rt.AllRobots(ctx, grant) // without a list, the result still names the brokers
	for _, entry := range known {
		name := entry.Robot.Robot
		if !parts.isUnread(name) || entry.Published || !m.Matches(name) {
			continue
		}
		why := name + ": broker " + entry.Broker + " is unreachable and has not confirmed the " + m.Name
		parts.robots[name] = protocol.NewRobotResult(name, nil, &protocol.Problem{Code: protocol.Unavailable, Message: why})
	}
}

// forwardPattern returns another broker's part.
func (rt *Router) forwardPattern(ctx context.Context, to api.BrokerID, grant clientapi.Grant, e *envelope) (part patternPart, err error) {
	ctx, cancel := context.WithTimeout(ctx, e.patternTime()+peers.ListTime)
	defer cancel()
	body, err := rt.Network.SendCommand(ctx, to, "", &question{Command: *e, Scope: peers.Scope{Robots: grant.Robots, Token: grant.Token}})
	if err == nil {
		err = json.Unmarshal(body, &part)
	}
	return part, err
}

// patternTime returns how long a broker waits for its robots. With the time for its answer
// and a list, that is less than a client waits for a single command.
func (e *envelope) patternTime() time.Duration {
	if e.TTL > 0 {
		return e.answerTime()
	}
	return peers.AnswerTime / 2
}

// deliverPattern returns this broker's part.
func (rt *Router) deliverPattern(ctx context.Context, grant clientapi.Grant, e envelope) (part patternPart, err error) {
	if lifetime, limited := e.Lifetime(); limited { // one sample of the sender's clock serves all robots
		issued, err := rt.Clocks.localTime(ctx, e.Origin, e.Time, lifetime)
		if err != nil {
			return part, err
		}
		e.Origin = rt.Clocks.own
		e.Time = rt.Clocks.clockAt(issued)
	}
	names := slices.DeleteFunc(rt.Robots.Commandable(), func(robot string) bool {
		name := rt.Network.Contest(robot)
		movedAway := name != nil && name.Refused && name.Fleet
		return movedAway || !grant.Allows(robot) || !e.Matches(robot)
	})
	within, cancel := context.WithTimeout(ctx, e.patternTime())
	defer cancel()
	part.Robots = e.forEach(names, func(one *envelope) (any, error) { return rt.deliver(within, one) })
	if fleet := rt.FleetRobots; fleet != nil {
		part.Fleet = slices.DeleteFunc(slices.Clone(fleet()), func(robot string) bool { return !grant.Allows(robot) || !e.Matches(robot) })
	}
	part.Unreachable, err = rt.Network.UnreachableBrokers(ctx)
	return part, err
}

// forEach runs a copy of the command for each robot, all at once.
func (e *envelope) forEach(robots []string, run func(*envelope) (any, error)) []protocol.RobotResult {
	results := make([]protocol.RobotResult, len(robots))
	var running sync.WaitGroup
	for i, robot := range robots {
		running.Go(func() {
			one := *e
			one.Robot = robot
			result, err := run(&one)
			results[i] = protocol.NewRobotResult(robot, result, err)
		})
	}
	running.Wait()
	return results
}
