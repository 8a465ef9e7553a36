package annotate

import (
	"callboard/player"
	"callboard/player/iface"
)

// plannerState is the latest reading of any planner.
type plannerState struct {
	reported  iface.PlannerData
	corrected iface.PlannerData
	body      []byte // of corrected; empty if it equals reported
}

// PlannerReport returns the uncorrected state while the handler gets a planner's reading.
func (a *Annotator) PlannerReport() *iface.PlannerData { return &a.planner.reported }

// correctPlanner derives the corrected state from the reported one.
func (a *Annotator) correctPlanner(device player.Addr) {
	p := &a.planner
	p.corrected = a.config.Outcomes.Correct(device, p.reported)
	p.body = p.body[:0]
	if p.corrected != p.reported {
		p.body, _ = iface.Append(p.body, &p.corrected) // a message without arrays always encodes
	}
}

// plannerPayload returns the state for the handler, and replaces the body that Raw got.
func (a *Annotator) plannerPayload(device player.Addr, report *iface.PlannerData) *iface.PlannerData {
	if a.gateway == nil { // otherwise plannerBody has done it
		a.planner.reported = *report
		a.correctPlanner(device)
	}
	if raw := a.config.Client.Raw; raw != nil && len(a.planner.body) > 0 {
		raw(a.planner.body)
	}
	return &a.planner.corrected
}

// plannerBody returns the state for the gateway.
func (a *Annotator) plannerBody(device player.Addr, body []byte) []byte {
	if iface.Decode(body, &a.planner.reported) != nil {
		return body
	}
	a.correctPlanner(device)
	if len(a.planner.body) == 0 {
		return body
	}
	return a.planner.body
}
