package query

import (
	"regexp"
	"slices"

	"callboard/subscribe/view"
)

var (
	// variablePattern matches a word, and the field that may follow it.
	variablePattern = regexp.MustCompile(`\b(laser|position|pose|nearest|sonar|ir|inside)\b(?:\.(\w+))?`)
	// sensorFrameFields are the fields of a scan that its mount does not change.
	sensorFrameFields = []string{"ranges", "intensities", "count", "min", "max", "bearing", "angle_min", "angle_max", "resolution", "max_range", "invalid", "time"}
)

// UsesFrames reports whether a result may depend on a robot's pose or a sensor's mount.
// In doubt it reports true. It does not cover Sink.Observe.
func (q *Query) UsesFrames() bool {
	if len(q.config.Measures) > 0 || len(q.config.Also) > 0 || q.UsesProximity() {
		return true
	}
	for _, sub := range q.subs {
		printsReadings := !q.config.Bare && len(sub.Spec.Select) == 0
		if printsReadings && (sub.Kinds() == 0 || sub.Kinds()&framedKinds != 0) {
			return true
		}
	}
	for _, sub := range q.all {
		if sub.UsesWorldFrame() || mayUseFrames(sub.Spec.Condition) {
			return true
		}
		for _, text := range sub.Spec.Select {
			if mayUseFrames(text) {
				return true
			}
		}
	}
	return false
}

// framedKinds are the readings that include a pose or depend on a mount.
const framedKinds view.Kinds = 1<<view.KindLaser | 1<<view.KindSonar | 1<<view.KindIR | 1<<view.KindPosition

// mayUseFrames reads an expression's text, which also covers the arguments of its fleet functions.
func mayUseFrames(text string) bool {
	for _, match := range variablePattern.FindAllStringSubmatch(text, -1) {
		variable := match[1]
		field := match[2]
		independent := variable == "laser" && slices.Contains(sensorFrameFields, field) || variable == "position" && field != ""
		if !independent {
			return true
		}
	}
	return false
}
