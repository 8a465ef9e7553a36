package overlaytest

import (
	"callboard/bridge/overlay/api"
)

// batch is a step of a broker whose store says later that it has the records: the outputs
// wait for that, as in bridge/node.
type batch struct {
	records []api.Record
	outputs []api.Output
}

// delay has a step wait for the store, if that is late. It returns what does not wait.
func (c *cluster) delay(x *broker, records []api.Record, outputs []api.Output) ([]api.Record, []api.Output) {
	if !c.late || len(records)+len(x.unkept) == 0 {
		return records, outputs
	}
	waits := batch{records: KeepAll(records)}
	var now []api.Output
	for _, out := range outputs {
		switch out.(type) {
		case *api.Install, *api.Uninstall, *api.RobotRefused: // the last is for the log
			now = append(now, out)
		default:
			waits.outputs = append(waits.outputs, out)
		}
	}
	x.unkept = append(x.unkept, waits)
	return nil, now
}

// keepNext has a late store acknowledge its next batches.
func (c *cluster) keepNext(x *broker) {
	for range 1 + c.choice.Intn(len(x.unkept)) {
		b := x.unkept[0]
		c.store(x, b.records)
		c.carryAllOut(x, b.outputs) // what they lead to here waits behind them
		x.unkept = x.unkept[1:]
		c.marks["kept late"]++
	}
}

// endTerm is what a late store does when its broker is killed, steps down or is followed.
// Some batches have arrived without the broker hearing of it, the rest are refused. The
// outputs of neither go out.
func (c *cluster) endTerm(x *broker) {
	if len(x.unkept) == 0 {
		return
	}
	arrived := c.choice.Intn(len(x.unkept) + 1)
	for _, b := range x.unkept[:arrived] {
		c.store(x, b.records)
	}
	c.marks["kept unheard"] += arrived
	c.marks["refused"] += len(x.unkept) - arrived
	x.unkept = nil
}
