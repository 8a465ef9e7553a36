package subscribe

import (
	"slices"

	"callboard/player"
	"callboard/subscribe/condition"
	"callboard/subscribe/internal/eventtime"
	"callboard/subscribe/view"
)

// Use is what limits and latches make of a device's latest reading.
type Use struct {
	IsRead  bool     // one of them reads it
	Fields  []string // those of a custom reading that they read
	IsAged  bool     // one of them asks for its age
	IsEvent bool     // the device reports only changes
	Counts  bool     // it makes the argument of a fleet function true
}

// UseOf returns the Use by the robot's own limits, and by the fleet functions of any robot's.
func UseOf(s *Session, device player.Addr, limits []*Subscription) (use Use, hasReading bool) {
	a := s.eval.robot.Last(device)
	if a == nil {
		return use, false
	}
	in := s.Inputs().Find(a.Name)
	use.IsEvent = in.Declared.Events || !eventtime.StreamingKinds.Has(a.Kind.Set()) && !in.HasRate()
	for _, limit := range limits {
		if limit.wantsRobot(s.config.Robot) && s.Uses(limit, a.Kind, a.Interface, a.Name) {
			use.add(limit.program, a)
		}
	}
	if s.ticker == nil {
		return use, true
	}
	for _, l := range s.ticker.contributor.listings {
		isOfLimit := l.policy != nil && l.policy.Limits && l.probe != nil
		if isOfLimit && use.add(l.probe.program, a) && l.Type == condition.BoolArgument {
			use.Counts = use.Counts || l.of.value.Number != 0
		}
	}
	return use, true
}

// add reports whether a program reads a reading.
func (u *Use) add(program *condition.Program, a *view.Arrival) bool {
	isAged := false
	for _, operator := range program.Operators() {
		isAged = isAged || operator.Aged.Has(a.Kind.Set())
	}
	if !isAged && !program.Inputs().Has(a.Kind.Set()) {
		return false
	}
	fields := program.CustomFields()
	if custom, isCustom := a.View.(*view.Custom); isCustom && len(fields) > 0 {
		fields = slices.DeleteFunc(fields, func(name string) bool { return custom.Field(name).Type == 0 })
		if len(fields) == 0 {
			return false
		}
		u.Fields = append(u.Fields, fields...)
	}
	u.IsRead = true
	u.IsAged = u.IsAged || isAged
	return true
}

// followUnpublished follows a published device that is silent or withdrawn. No reading may come
// that would show the consequences.
func (s *Session) followUnpublished(d *player.Device) {
	if a := s.eval.robot.Last(d.Addr); a != nil && a.IsBase() && s.ticker != nil {
		poses := &s.ticker.poses
		poses.ReportLost(view.Moment{Epoch: poses.Pose.Epoch, Time: poses.Reached + 1})
	}
	if d.Driver != view.WithdrawnDriver {
		return
	}
	for _, other := range s.eval.robot.Reporting() {
		if other.Interf == d.Interf {
			s.examineAgain(other.Addr)
		}
	}
}
