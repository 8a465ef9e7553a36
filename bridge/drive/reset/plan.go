package reset

import (
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

// Rights are those of the sender's token.
type Rights interface {
	Allows(robot string) bool
	AllRobots() bool
}

// Plan is what a reset does in one world.
type Plan struct {
	World    string
	Robots   map[string][]string // the selected ones by broker, for every broker that takes part
	Models   Models
	Warnings []string
}

// Decide returns a plan for each world that a command touches, and the results of the robots that it refuses.
func Decide(command protocol.Command, rights Rights, members []Member) (plans []Plan, refused []protocol.RobotResult) {
	byWorld := map[string][]Member{}
	for _, m := range members {
		byWorld[m.World] = append(byWorld[m.World], m)
	}
	selects := func(m Member) bool { return !m.IsPublished && command.Matches(m.Name) && rights.Allows(m.Name) }
	byPlan := map[string]*Plan{}
	for _, m := range members {
		if !selects(m) {
			continue
		}
		refusal := m.Refusal
		if refusal == nil {
			refusal = refusalOfWorld(m.Name, byWorld[m.World], rights)
		}
		if refusal != nil {
			refused = append(refused, protocol.RobotResult{Robot: m.Name, Error: refusal})
			continue
		}
		if byPlan[m.World] == nil {
			byPlan[m.World] = newPlan(command, rights, byWorld[m.World])
		}
		robots := byPlan[m.World].Robots
		robots[m.Broker] = append(robots[m.Broker], m.Name)
	}
	for _, world := range sorting.Keys(byPlan) {
		plans = append(plans, *byPlan[world])
	}
	return plans, refused
}

// refusalOfWorld returns why no trial can begin for a world's members, or nil. The token must also
// cover its real and published robots, because a reset suspends their conditions on other robots' poses.
func refusalOfWorld(robot string, world []Member, rights Rights) *protocol.ErrorInfo {
	for _, m := range world {
		if !rights.Allows(m.Name) {
			why := robot + ": a reset begins a new trial for all robots of its world, and the token allows only some; use set_pose, or a token for the whole world"
			return &protocol.ErrorInfo{Code: protocol.Forbidden, Message: why}
		}
	}
	return nil
}

// newPlan returns a plan without robots. world has at least one member.
func newPlan(command protocol.Command, rights Rights, world []Member) *Plan {
	plan := &Plan{World: world[0].World, Robots: map[string][]string{}}
	isWhole := true
	for _, m := range world {
		if !m.IsSimulated {
			continue
		}
		isWhole = isWhole && command.Matches(m.Name) && !m.IsAbsent
		if !m.IsAbsent {
			plan.Robots[m.Broker] = nil
		}
	}
	switch {
	case !isWhole:
	case !rights.AllRobots():
		plan.Warnings = []string{"other models were not put back, because that needs a token for all robots"}
	case command.HasPattern():
		plan.Models = AllModels
	default:
		plan.Models = Objects
	}
	return plan
}
