package statuscmd

import (
	"cmp"
	"slices"

	"callboard/bridge/node"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/support/phrase"
)

// lateBrokers returns the other brokers that have robots, but none in the list.
// A broker leaves out the list of another one that arrives late.
func lateBrokers(brokers []node.Broker, robots []node.Robot) []node.Broker {
	isListed := map[string]bool{}
	for _, r := range robots {
		isListed[r.Broker] = true
	}
	return slices.DeleteFunc(slices.Clone(brokers), func(b node.Broker) bool {
		return b.Here || b.Robots == 0 || isListed[b.ID]
	})
}

func addLateBrokers(warnings *cmdutil.Table, brokers []node.Broker) {
	for _, b := range brokers {
		count := phrase.Plural(b.Robots, "robot")
		warnings.Add(b.ID, "the list lacks its "+count+"; if its link is slow, use --broker "+cmp.Or(b.URL, "URL"))
	}
}
