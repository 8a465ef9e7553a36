package robots

import (
	"fmt"
	"slices"
	"strings"

	"callboard/bridge/robots/shadow"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

// Forget drops a robot's missing sensors, or else its inherited lags and errors. If it is away and not
// published, it loses both, and leaves its world until it is up again. Arms that could not be stopped come first.
func (m Memory) Forget(robot string) (dropped protocol.Forgotten, isUp bool) {
	one := m.robots.find(robot)
	if one == nil {
		return dropped, false
	}
	if one.session.client != nil {
		defer m.robots.storeRecordsNow([]*session{one.session})
	}
	one.session.testing.Lock()
	defer one.session.testing.Unlock()
	isUp = one.isUp()
	if one.session.client == nil {
		if isUp {
			dropped.Devices = sortedSet(one.forgetPublished())
		}
		return dropped, isUp
	}
	if arms := one.pilot.ForgetArms(); arms != nil { // nothing else, because the operator may know only of these
		dropped.Devices = sortedSet(arms)
		return dropped, isUp
	}
	forgot, warnings := one.forget(isUp)
	dropped.Devices = sortedSet(slices.Concat(forgot.Sensors, forgot.Faults))
	dropped.Warnings = warnings
	if one.trail != nil {
		one.trail.Forgot(forgot)
	}
	if !isUp && !one.forgotten {
		one.dismiss()
		dropped.Robot = true
	}
	m.robots.supplyChanges.Add(1)
	return dropped, isUp
}

// What follows requires the testing lock.

// forget never drops a connected robot's faults together with a sensor, because the operator may
// know only of the sensor.
func (r *robot) forget(isUp bool) (_ *shadow.Forgot, warnings []string) {
	sensors, warnings := r.forgetROS(anyName)
	sensors = append(sensors, r.forgetMissing(anyName)...)
	sensors = append(sensors, r.forgetPublished()...)
	keepsFaults := isUp && len(sensors) > 0
	var faults []string
	forgotten := r.forgetFaults(func(name string) bool {
		faults = append(faults, name)
		return !keepsFaults
	})
	r.forgetPlaces()
	list := strings.Join(sortedSet(faults), ", ")
	switch {
	case len(faults) == 0:
	case keepsFaults:
		warnings = append(warnings, fmt.Sprintf("%s still has a fault of %s; if its cause is gone, send forget again", r.name, list))
	default:
		warnings = append(warnings, fmt.Sprintf("rules now ignore the fault of %s: a delay counts as a clock difference, an old error as ended, and a resent message as new", list))
	}
	return &shadow.Forgot{Robot: r.name, Sensors: sensors, Faults: forgotten, WasAway: !isUp}, warnings
}

// followForget forgets only what the active has. A standby's own link may lack more.
func (r *robot) followForget(forgot *shadow.Forgot) {
	r.forgetROS(oneOf(forgot.Sensors))
	r.forgetMissing(oneOf(forgot.Sensors))
	r.forgetFaults(oneOf(forgot.Faults))
	if forgot.WasAway {
		r.forgetPlaces()
	}
}

func (r *robot) forgetMissing(isChosen func(name string) bool) (names []string) {
	for _, v := range r.views() {
		names = append(names, v.ForgetMissing(isChosen)...)
	}
	return names
}

func (r *robot) forgetFaults(isChosen func(name string) bool) (names []string) {
	for _, v := range r.views() {
		names = append(names, v.ForgetFaults(isChosen)...)
	}
	return names
}

func (r *robot) forgetPlaces() {
	for _, v := range r.views() {
		v.ForgetPlaces()
	}
}

func anyName(string) bool { return true }

func oneOf(names []string) func(string) bool {
	return func(name string) bool { return slices.Contains(names, name) }
}

func sortedSet(names []string) []string {
	return slices.Compact(sorting.Sorted(slices.Values(names)))
}
