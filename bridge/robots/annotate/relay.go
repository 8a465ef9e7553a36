package annotate

import (
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

// relay stands between the client and the gateway, so that a chained broker gets
// the same annotations as this one. Devices that only the gateway has open keep
// the server's annotations.
type relay struct {
	client.AnnotationRelay // the gateway

	annotator *Annotator
	state     iface.Position2DData
}

// Listed implements client.Relay.
func (r *relay) Listed(devices []client.Device) {
	for i := range devices {
		if d := r.annotator.devices[key(devices[i].Addr)]; d != nil {
			devices[i].Annotation = d.reported
		} else {
			r.annotator.takeSimulatorTrial(&devices[i].Annotation)
		}
	}
	r.AnnotationRelay.Listed(devices)
}

// Annotated implements client.AnnotationRelay.
func (r *relay) Annotated(addr player.Addr, a player.Annotation) {
	if r.annotator.devices[key(addr)] == nil {
		r.annotator.takeSimulatorTrial(&a)
		r.AnnotationRelay.Annotated(addr, a)
	}
}

// Data implements client.Relay. The gateway gets a reading before the handler
// does, so the correction is updated here.
func (r *relay) Data(h player.Header, body []byte) {
	r.annotator.followTrial(h)
	if h.Interf == player.InterfacePosition2D && h.Subtype == iface.DataPosition2DState && iface.Decode(body, &r.state) == nil {
		r.annotator.position(h, &r.state)
		r.annotator.followStall(h, &r.state)
		if r.annotator.HasOldStall(h.Addr) {
			clearStall(body)
		}
	}
	if h.Interf == player.InterfacePlanner && h.Subtype == iface.DataPlannerState {
		body = r.annotator.plannerBody(h.Addr, body)
	}
	r.AnnotationRelay.Data(h, body)
}
