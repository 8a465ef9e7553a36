package explain

import (
	"fmt"
	"strings"

	"callboard/internal/problem"
	"callboard/subscribe/view"
)

const restoreInput = "Restore that input."

// NewFrameRemedy is for a ROS sensor that forget does not drop yet.
const NewFrameRemedy = restoreInput + " If its frame_id has changed, ask again in 10 s."

// listedComponents is the most components that a message names.
const listedComponents = 5

func forgetCommand(robot string) string {
	return "`callboard send " + problem.ShellWord(robot) + " forget`"
}

// GoneRemedy is for a sensor that forget drops, and without which a rule has its inputs.
func GoneRemedy(robot, sensor string) string {
	return fmt.Sprintf("%s If %s was removed or replaced, run %s.", restoreInput, sensor, forgetCommand(robot))
}

// TransformRemedy is for a transform that a robot's pose has lacked since a reconnect.
func TransformRemedy(robot, transform string) string {
	return fmt.Sprintf("Restore the transform %s. If its publisher was removed, run %s.", transform, forgetCommand(robot))
}

// RhythmRemedy is for a silent input that may have been taken for a stream by chance.
func RhythmRemedy(robot string) string {
	return fmt.Sprintf("%s If it reports only changes, run %s.", restoreInput, forgetCommand(robot))
}

// ResendRemedy is for a topic whose latest message has the age of an earlier, equal one.
func ResendRemedy(robot string) string {
	return fmt.Sprintf("%s If its node has restarted and sent the same message again, run %s: the timeout then counts from the reconnect.", restoreInput, forgetCommand(robot))
}

// LateRemedy is for an input that seems late, but whose own clock may have lost time.
func LateRemedy(robot string) string {
	return fmt.Sprintf("%s Only if it has no real delay, run %s.", restoreInput, forgetCommand(robot))
}

// ComponentRemedy is for diagnostic errors that have not been reported again since a reconnect.
func ComponentRemedy(robot string) string {
	return fmt.Sprintf("That status dates from before a reconnect. If the component was removed or replaced, run %s.", forgetCommand(robot))
}

// DescribeComponents names diagnostic components with their statuses.
func DescribeComponents(faulty []view.LastingError) string {
	var parts []string
	for _, c := range faulty[:min(len(faulty), listedComponents)] {
		part := fmt.Sprintf("component %.64q", c.Name)
		if c.Hardware != "" {
			part += fmt.Sprintf(" (hardware_id %.64q)", c.Hardware)
		}
		parts = append(parts, fmt.Sprintf("%s has level %d", part, c.Level))
	}
	if unlisted := len(faulty) - len(parts); unlisted > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", unlisted))
	}
	return strings.Join(parts, ", ")
}

// withComponents adds the rule's faulty components to a message.
func (r Rule) withComponents(message string) string {
	if r.Components == "" {
		return message
	}
	return message + ": " + r.Components
}
