package brokerfeed

import (
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

// minSilence is just below the time without readings after which a broker can report a device as away.
const minSilence = 1900 * time.Millisecond

// deviceState takes the silence of a device, or its end. A report may have overtaken the delayed
// readings of its device, so their log times decide where it belongs.
func (b *brokerSource) deviceState(r *brokerRobot, e *callboard.Robot) {
	d := r.devices[e.Device]
	if d == nil {
		return
	}
	isSilent := e.State == protocol.RobotAway
	if isSilent && b.historyOf(e.Source).isDelayed && !d.Annotation.Published {
		r.unplacedSilences[e.Device] = true
	} else {
		b.setSilent(r, e.Device, isSilent)
	}
}

// placeSilences precedes a reading, and records the reported silences that have begun by then.
func (b *brokerSource) placeSilences(r *brokerRobot) {
	for _, name := range sorting.Keys(r.unplacedSilences) {
		if readAt, hasRead := r.readAt[name]; hasRead && b.logTime.Sub(readAt) >= minSilence {
			delete(r.unplacedSilences, name)
			b.setSilent(r, name, true)
		}
	}
}

func (b *brokerSource) setSilent(r *brokerRobot, device string, isSilent bool) {
	d := r.devices[device]
	a := d.Annotation
	a.Silent = isSilent
	r.session.wasSilent = r.session.wasSilent || isSilent
	b.annotate(r, d, a)
}
