package node

import (
	"maps"
	"slices"

	"callboard/bridge/shadow"
)

// tellArguments sends the standby the arguments that other brokers ask for. It evaluates them
// too, so that they have their history after a takeover.
func (i *installer) tellArguments() {
	n := i.node
	if n.config.Recorder == nil || !n.config.Recorder.Wanted() {
		return
	}
	asked := &shadow.Arguments{List: slices.Concat(slices.Collect(maps.Values(i.demand.asked))...)}
	n.queue.Must(item{ask: func() {
		n.carryOut() // before it
		n.beside = shadow.Append(n.beside, asked)
		n.hold(nil, nil)
	}})
}
