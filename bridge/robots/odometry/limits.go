package odometry

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/robots/core"
	"callboard/bridge/robots/judge"
	"callboard/internal/problem"
	"callboard/subscribe/condition"
)

// settlingTime is how long a limit outlasts the placing of a robot, so that ticks have the new pose.
const settlingTime = time.Second

// What a rule did when the robot last had a pose, as stored.
const (
	wasClear  = "clear"
	wasActive = "active"
	wasBlind  = "blind" // it limited the robot for want of another robot's value
)

// Limits is the state of one robot's Rules. Its JSON is stored.
type Limits struct {
	States map[string]string `json:"states,omitempty"` // by Rule.ID
	Kept   []Kept            `json:"kept,omitempty"`

	rules   Rules
	doubted map[string]bool // by name, the rules that were kept at Restore; true: a latch is postponed
}

// Kept is a limit that applies until a robot is placed.
type Kept struct {
	Rule  string `json:"rule"`            // its ID
	Other string `json:"other,omitempty"` // that robot; "": the limited one

	placedAt time.Time
}

// SetRules takes the rules that select the robot, and forgets all others.
func (l *Limits) SetRules(rules Rules) {
	l.rules = rules
	maps.DeleteFunc(l.States, func(id, _ string) bool { return rules.find(id) == nil })
	l.Kept = slices.DeleteFunc(l.Kept, func(k Kept) bool { return rules.find(k.Rule) == nil })
}

// NoteState takes a new state of any rule.
func (l *Limits) NoteState(name string, state judge.State) {
	for _, rule := range l.rules {
		switch {
		case rule.Name != name:
		case state.Holds:
			l.setState(rule.ID, wasActive)
		case !state.Blind():
			l.setState(rule.ID, wasClear)
		case state.Lack.Cause == condition.OtherRobot && rule.Limits(state) && l.States[rule.ID] != wasActive:
			l.setState(rule.ID, wasBlind)
		}
	}
}

func (l *Limits) setState(id, state string) {
	if l.States == nil {
		l.States = map[string]string{}
	}
	l.States[id] = state
}

// Keep follows Restarted or Unknown, of another robot or else ("") of this one.
func (l *Limits) Keep(other string, event Event) {
	for _, rule := range l.rules {
		state := l.States[rule.ID]
		hasApplied := rule.Limit != nil && (state == wasActive || state == wasBlind && other == "")
		readsOwnPose := rule.readsPlace || event == Unknown // moved needs a pose too
		readsThatPose := other == "" && readsOwnPose || rule.Compares
		isBlinded := other == "" && rule.Compares && rule.Limits(judge.State{Lack: condition.Lack{Cause: condition.NoPose}})
		if readsThatPose && (hasApplied || isBlinded || event == Unknown) {
			l.Kept = slices.DeleteFunc(l.Kept, func(k Kept) bool { return k.Rule == rule.ID && k.Other == other })
			l.Kept = append(l.Kept, Kept{Rule: rule.ID, Other: other})
		}
	}
}

// Review ends the limits whose robots have been placed for a while.
func (l *Limits) Review(now time.Time, isPlaced func(other string) bool) {
	for i := range l.Kept {
		kept := &l.Kept[i]
		if !isPlaced(kept.Other) {
			kept.placedAt = time.Time{}
		} else if kept.placedAt.IsZero() {
			kept.placedAt = now
		}
	}
	l.Kept = slices.DeleteFunc(l.Kept, func(k Kept) bool { return !k.placedAt.IsZero() && now.Sub(k.placedAt) >= settlingTime })
}

// Redirect makes the limits that wait for a robot which is no longer here wait for a lost one,
// because it may have been renamed.
func (l *Limits) Redirect(isHere func(other string) bool, findLost func() string) {
	for i, kept := range l.Kept {
		if kept.Other != "" && !isHere(kept.Other) {
			l.Kept[i].Other = cmp.Or(findLost(), kept.Other)
		}
	}
}

// Lacks returns the cause and remedy of each limit that is kept for a robot, by rule.
func (l *Limits) Lacks(robot string, isHere func(other string) bool, explain func(robot string) string) map[string]condition.Lack {
	lacks := map[string]condition.Lack{}
	for _, kept := range l.Kept {
		lack := condition.Lack{Cause: condition.NoPose, Why: explain(robot)}
		if isHere(kept.Other) {
			lack = condition.Lack{Cause: condition.OtherRobot, Of: kept.Other, Why: explain(kept.Other)}
		} else if kept.Other != "" {
			lack = condition.Lack{Cause: condition.OtherRobot, Of: kept.Other, Why: "it has just been removed"}
		}
		lacks[l.rules.find(kept.Rule).Name] = lack
	}
	return lacks
}

// Explain returns the cause and remedy of a lost pose.
func Explain(robot string, doubt Doubt) string {
	place := "place the robot with `" + Remedy(robot) + "`"
	switch doubt {
	case Zeroed:
		return "odometry was zeroed; " + place + `, or set its zeroed_odometry to "origin" or "continue"`
	case Untraced:
		return "odometry was zeroed, and zeroed_odometry cannot restore this pose; " + place
	case Relayed:
		return "odometry was zeroed; at the broker that reads it directly, " + place
	case Unlocalized:
		return "odometry was zeroed, and the localizer has not corrected it; if that needs motion, " + place
	}
	return "odometry was zeroed; " + place
}

// Remedy returns the command that places a robot.
func Remedy(robot string) string {
	return "callboard send " + problem.ShellWord(robot) + " set_odometry X Y YAW"
}

// Clone returns a copy for storing.
func (l *Limits) Clone() Limits {
	return Limits{States: maps.Clone(l.States), Kept: slices.Clone(l.Kept)}
}

// Restore takes stored limits. If the readings so far had a wrong pose, all limits apply until one has the right pose.
func (l *Limits) Restore(stored Limits, wasWrong bool) {
	for id, state := range stored.States {
		isSighted := l.States[id] == wasClear || l.States[id] == wasActive
		if wasWrong || !isSighted {
			l.setState(id, state)
		}
	}
	l.Kept = stored.Kept
	l.SetRules(l.rules)
	if wasWrong {
		l.Keep("", Unknown)
	}
	l.doubted = map[string]bool{}
	for _, kept := range l.Kept {
		l.doubted[l.rules.find(kept.Rule).Name] = false
	}
}

// PostponeLatches withholds the latches that a standby has concluded from a wrong pose. Such a rule
// latches if it is true when it can see again.
func (l *Limits) PostponeLatches(events []core.Event, rules []config.Rule) (passed []core.Event) {
	if len(l.doubted) == 0 {
		return events
	}
	for _, event := range events {
		rule := &rules[event.Rule]
		isPostponed, isDoubted := l.doubted[rule.Name]
		if isDoubted && event.Kind == core.Latched && l.keeps(rule.Name) {
			l.doubted[rule.Name] = true
			continue
		}
		passed = append(passed, event)
		if event.Kind != core.Changed || event.State.Blind() {
			continue
		}
		delete(l.doubted, rule.Name)
		if isPostponed && rule.Latch && event.State.Holds {
			event.Kind = core.Latched
			passed = append(passed, event)
		}
	}
	return passed
}

func (l *Limits) keeps(name string) bool {
	return slices.ContainsFunc(l.Kept, func(k Kept) bool { return l.rules.find(k.Rule).Name == name })
}
