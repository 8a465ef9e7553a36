package push

import (
	"context"
	"iter"
	"reflect"

	"callboard/bridge/clientapi"
	"callboard/bridge/robots"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

// lockstepPatterns expands patterns for a Lockstep broker, in the order of the robots' names.
type lockstepPatterns struct {
	robots  []string // they do not change during a run
	origins []int    // for each expanded command of the current step, its index in the message
}

// listLockstepRobots fetches the names, once.
func (s *session) listLockstepRobots(ctx context.Context) error {
	if s.patterns != nil {
		return nil
	}
	list, err := s.server.lockstep.List(ctx, "robots", *s.grant)
	if err != nil {
		return err
	}
	list, _ = clientapi.SplitList(list) // a step drives only this broker's robots
	s.patterns = &lockstepPatterns{}
	if entries := reflect.ValueOf(list); entries.Kind() == reflect.Slice {
		for _, entry := range entries.Seq2() {
			if r, ok := entry.Interface().(interface{ Listed() robots.Robot }); ok && !r.Listed().Published {
				s.patterns.robots = append(s.patterns.robots, r.Listed().Robot)
			}
		}
	}
	sorting.Sort(s.patterns.robots)
	return nil
}

// expand returns a copy of the command for each matching robot.
func (p *lockstepPatterns) expand(m protocol.Command) (all []protocol.Command, err error) {
	if err := m.CheckPattern(); err != nil {
		return nil, err
	}
	for _, robot := range p.robots {
		if m.Matches(robot) {
			one := m
			one.Robot = robot
			one.SelectedBy = m.Robot
			all = append(all, one)
		}
	}
	if all == nil {
		return nil, protocol.NoMatch(m.Robot)
	}
	return all, nil
}

// lockstepCommand runs a command outside a step.
func (s *session) lockstepCommand(ctx context.Context, m protocol.Command) (any, error) {
	if !m.HasPattern() || m.Name == protocol.CommandReset { // a run refuses a reset as a whole
		return s.server.lockstep.Command(ctx, *s.grant, m)
	}
	if err := s.listLockstepRobots(ctx); err != nil {
		return nil, err
	}
	expanded, err := s.patterns.expand(m)
	if err != nil {
		return nil, err
	}
	all := protocol.PatternResult{LockedOut: m.Reason != ""}
	for _, one := range expanded {
		result, err := s.server.lockstep.Command(ctx, *s.grant, one)
		all.Robots = append(all.Robots, protocol.NewRobotResult(one.Robot, result, err))
	}
	return all, nil
}

// expandStep replaces the patterns among the commands of a step.
func (p *lockstepPatterns) expandStep(commands iter.Seq2[protocol.Command, error]) iter.Seq2[protocol.Command, error] {
	return func(yield func(protocol.Command, error) bool) {
		p.origins = p.origins[:0]
		index := 0
		for m, err := range commands {
			var expanded []protocol.Command
			if err == nil && m.HasPattern() && m.Name != protocol.CommandReset {
				expanded, err = p.expand(m)
			}
			if expanded == nil {
				expanded = []protocol.Command{m}
			}
			for _, one := range expanded {
				p.origins = append(p.origins, index)
				if !yield(one, err) {
					return
				}
			}
			index++
		}
	}
}

// restoreIndexes makes a step's errors refer to the commands that the client sent.
func (p *lockstepPatterns) restoreIndexes(errors []protocol.StepError) {
	for i, e := range errors {
		if p != nil && e.Index >= 0 && e.Index < len(p.origins) {
			errors[i].Index = p.origins[e.Index]
		}
	}
}
