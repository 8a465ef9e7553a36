// Package explain words why a robot does not move, or why a condition is not true. It only uses what
// the robot core and the motion owner know, and is pure.
package explain

import (
	"fmt"
	"slices"
	"time"

	"callboard/bridge/drive/motion"
	"callboard/bridge/robots/core"
	"callboard/bridge/robots/why"
	"callboard/internal/problem"
	"callboard/subscribe/view"
)

// startTime is how long a robot may take to show that it follows a command.
const startTime = time.Second

// brakingTime is how long a simulated robot may take to come to rest.
const brakingTime = 3 * time.Second

// Facts are what is known of a robot's motion.
type Facts struct {
	Robot       string
	Absence     string // why it is not connected; "": it is
	WorldPaused bool
	IsReplayed  bool           // it ignores commands
	IsSimulated bool           // by the built-in simulator, which may let it wander
	Wanders     bool           // its simulator is known to drive it between commands
	Base        *view.Position // the current reading of its base; nil: there is none
	Rules       []Rule
	Limits      []core.Limit // in force
	Latches     []string     // rules that hold it

	// Live is nil for a robot whose commands are not known, as in a recording.
	Live *Live
}

// Live is what the owner of a robot's motion knows.
type Live struct {
	Now       time.Time // on the clock of Account
	Account   motion.Account
	Holds     string // describes those that are no latches
	IsTaken   bool   // one sender may drive despite the holds
	MotorsOff bool   // a client has switched them off
}

// Motion says why a robot stands, or moves differently from its command. The terms of the
// RulesOf the answer are left to the caller.
func Motion(f Facts) why.Answer {
	a := why.Answer{Robot: f.Robot, Terms: []why.Term{}}
	if f.Absence != "" {
		a.Reasons = []why.Reason{{Code: why.Absent, Message: f.Absence, Remedy: "Check that its server runs and can be reached; callboard status shows the address."}}
		a.Summary = fmt.Sprintf("%s is absent: %s.", f.Robot, f.Absence)
		return a
	}
	f.addVelocities(&a)
	isMoving := a.Moving != nil && *a.Moving
	a.Reasons = append([]why.Reason{}, f.reasons(isMoving)...)
	switch {
	case a.Moving == nil:
		a.Summary = f.Robot + " reports no current velocity"
	case isMoving:
		a.Summary = fmt.Sprintf("%s is moving at %s", f.Robot, a.Measured)
	default:
		a.Summary = f.Robot + " is not moving"
	}
	isCause := a.Moving != nil && (f.Live != nil || !isMoving) // a limit may not concern a recorded motion
	if len(a.Reasons) > 0 && !isCause {
		a.Summary += "; " + a.Reasons[0].Message
	} else if len(a.Reasons) > 0 {
		a.Summary += ": " + a.Reasons[0].Message
	}
	a.Summary += "."
	return a
}

// RuleNamed returns the state of a rule. One that no longer selects the robot has only its name.
func (f *Facts) RuleNamed(name string) Rule {
	for _, rule := range f.Rules {
		if rule.Name == name {
			return rule
		}
	}
	return Rule{Name: name}
}

// RulesOf returns the rules that an answer's reasons name, each once.
func RulesOf(a why.Answer) (names []string) {
	for _, reason := range a.Reasons {
		if reason.Rule != "" && !slices.Contains(names, reason.Rule) {
			names = append(names, reason.Rule)
		}
	}
	return names
}

func (f *Facts) addVelocities(a *why.Answer) {
	threshold := visibleRate
	if f.Live != nil && f.Live.Account.Kind != motion.Other {
		account := &f.Live.Account
		a.Sender = nameOf(account.From)
		if account.Kind == motion.Velocity && account.Ended.At.IsZero() {
			a.Asked = new(velocityOf(account.Asked))
			a.Sent = new(velocityOf(account.Sent))
		}
		if a.Sent != nil && rateOf(*a.Sent) > 0 {
			threshold = min(threshold, rateOf(*a.Sent)/2)
		}
	}
	if f.Base != nil {
		a.Measured = &why.Velocity{Forward: f.Base.VX, Sideways: f.Base.VY, Turn: f.Base.VYaw}
		a.Moving = new(max(rateOf(*a.Measured), f.Base.Speed) >= threshold && !f.Base.Stall) // a stalled base may report its command
	}
	if f.WorldPaused {
		a.Moving = new(false)
	}
}

// reasons returns the causes, from the one that would still stop the robot without the others.
func (f *Facts) reasons(isMoving bool) []why.Reason {
	var all []why.Reason
	if f.WorldPaused {
		all = append(all, why.Reason{Code: why.PausedWorld, Message: "its world is paused", Remedy: "Resume the simulator or the replay."})
	}
	if f.Live == nil {
		return append(all, f.uncommandedReasons(isMoving)...)
	}
	holds := f.holdReasons()
	if isMoving {
		return f.movingReasons(holds)
	}
	if holds != nil && !f.Live.IsTaken {
		return slices.Concat(all, holds, f.motorReasons(), f.limitReasons(f.Live.Account.Limits))
	}
	return slices.Concat(all, f.restReasons(), holds)
}

// uncommandedReasons explains a robot whose commands are not known.
func (f *Facts) uncommandedReasons(isMoving bool) (all []why.Reason) {
	if f.Base != nil && f.Base.Stall {
		all = append(all, stall)
	}
	for _, rule := range f.Latches {
		all = append(all, why.Reason{Code: why.Latch, Rule: rule, Message: fmt.Sprintf("rule %q has latched, and would hold it until a release", rule)})
	}
	for _, limit := range f.Limits {
		all = append(all, f.limitReason(motion.Limit(limit), "would limit"))
	}
	if all != nil || isMoving || f.WorldPaused {
		return all
	}
	if f.Rules == nil {
		return []why.Reason{{Code: why.Unknown, Message: "the cause is not known; its commands are not examined, and no rule selects it", Remedy: "If this is a recording that ran under rules, give them with --config."}}
	}
	return []why.Reason{{Code: why.Unknown, Message: "the cause is not known; its commands are not examined, and no rule limits it"}}
}

func (f *Facts) holdReasons() (all []why.Reason) {
	release := fmt.Sprintf("callboard send %s release", problem.ShellWord(f.Robot))
	for _, name := range f.Latches {
		rule := f.RuleNamed(name)
		message := rule.withComponents(fmt.Sprintf("rule %q has latched, and holds it", name))
		remedy := "When it is safe: " + release
		if rule.Components != "" && rule.Remedy != "" {
			remedy = rule.Remedy + " " + remedy
		}
		all = append(all, why.Reason{Code: why.Latch, Rule: name, Message: message, Remedy: remedy})
	}
	if f.Live.Holds != "" {
		all = append(all, why.Reason{Code: why.Hold, Message: "it is held by " + f.Live.Holds, Remedy: "When it is safe: " + release})
	}
	return all
}

// movingReasons explains how a moving robot differs from its command.
func (f *Facts) movingReasons(holds []why.Reason) []why.Reason {
	account := &f.Live.Account
	isDriven := account.Kind == motion.Goal && account.PausedBy == nil || account.Kind == motion.Velocity && account.Sent != motion.Twist{}
	if isDriven && account.Ended.At.IsZero() {
		return slices.Concat(f.reductionReasons(), f.rivalReasons())
	}
	if holds == nil && f.Wanders && !f.mayBeBraking() {
		blocking, others := f.splitLimits()
		return slices.Concat(blocking, []why.Reason{wandering}, others)
	}
	unexplained := why.Reason{Code: why.OtherSender, Message: "no command of this broker drives it, so it is still braking, or something else drives it, such as another program"}
	if account.Kind == motion.Stop && f.mayBeBraking() {
		unexplained = why.Reason{Code: why.Stopped, Message: "it was just stopped, and is still braking"}
	}
	if holds == nil && f.IsSimulated && !f.IsReplayed && !f.mayBeBraking() {
		unexplained.Message = "no command of this broker drives it, so it wanders (as in demo or sim --wander), or another program drives it"
	}
	return slices.Concat([]why.Reason{unexplained}, holds, f.limitReasons(account.Limits))
}

// restReasons explains a robot at rest that no hold keeps from moving.
func (f *Facts) restReasons() []why.Reason {
	account := &f.Live.Account
	switch {
	case account.PausedBy != nil:
		return slices.Concat(f.pauseReasons(), f.motorReasons())
	case account.Kind == motion.Other, account.Kind == motion.Stop, !account.Ended.At.IsZero():
		return f.idleReasons()
	case account.Kind == motion.Velocity && account.Sent == motion.Twist{} && account.LimitedBy != nil:
		return slices.Concat(f.reductionReasons(), f.motorReasons(), f.rivalReasons())
	}
	return slices.Concat(f.baseReasons(), f.reductionReasons())
}
