package statuscmd

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"callboard/bridge/node"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/phrase"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// unusable lists the reasons for which a skipped message is a missing reading, with their causes.
var unusable = []struct {
	reason view.Reason
	cause  string
}{
	{view.NoGeometry, "the device's geometry was unknown"},
	{view.NoConfig, "the ranger's configuration was unknown"},
	{view.BadPayload, "the payload did not fit the device's interface"},
}

// warningTable lists what keeps readings from reaching conditions, although robots and links are up.
func warningTable(brokers []node.Broker, robots []node.Robot) cmdutil.Table {
	t := cmdutil.Table{Headings: []string{"ABOUT", "PROBLEM"}}
	var holders, choices []string
	for _, b := range brokers {
		if b.Registry != "" {
			holders, choices = append(holders, b.Registry), append(choices, b.ID+" uses "+b.Registry)
		}
	}
	if len(slices.Compact(holders)) > 1 {
		sorting.Sort(choices)
		t.Add("registry", "the brokers disagree, so robots are missing ("+strings.Join(choices, ", ")+"); set the same registry.broker on all")
	}
	for _, b := range brokers {
		if b.Behind != nil {
			t.Add(b.ID, describeBacklog(b))
		}
		if b.DiskError != "" {
			t.Add(b.ID, diskProblem+": "+b.DiskError)
		}
		if len(b.Unlisted) > 0 {
			t.Add(b.ID, describeUnlisted(b))
		}
	}
	addPausedReplay(&t, robots)
	for _, r := range robots {
		if r.State == protocol.RobotUp && r.Error != "" {
			t.Add(r.Robot.Robot, r.Error)
		}
	}
	for _, r := range robots {
		if r.ROS != nil {
			for _, text := range r.ROS.Warnings {
				t.Add(r.Robot.Robot, text)
			}
		}
		for _, u := range unusable {
			if n := r.Skipped[u.reason.String()]; n > 0 {
				t.Add(r.Robot.Robot, phrase.Plural(int(n), "message")+" produced no reading: "+u.cause)
			}
		}
	}
	return t
}

const diskProblem = "the broker cannot write to its data directory"

func describeUnlisted(b node.Broker) string {
	lists := strings.Join(b.Unlisted, " and ")
	return fmt.Sprintf("its %s are missing, because it did not list them in time; use --broker %s", lists, cmp.Or(b.URL, "URL"))
}

// lacksRobots reports whether the list of robots lacks a broker's part.
func lacksRobots(brokers []node.Broker) bool {
	return slices.ContainsFunc(brokers, func(b node.Broker) bool { return slices.Contains(b.Unlisted, "robots") })
}

// describeBacklog words the state of a broker that is behind, or recently was.
func describeBacklog(b node.Broker) string {
	if b.Behind.Seconds == 0 {
		return fmt.Sprintf("the broker caught up %.0f s ago; it was at least %g s behind", b.Behind.CaughtUp, b.Behind.Worst)
	}
	return fmt.Sprintf("the broker is at least %g s behind, so matches are late; give it more CPU time or fewer robots", b.Behind.Seconds)
}
