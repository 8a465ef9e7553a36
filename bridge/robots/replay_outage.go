package robots

import (
	"errors"
	"slices"

	"callboard/internal/smallmap"
	"callboard/player"
)

// A recorded outage ends a robot's session as it did live, although the connection with the
// replay stays. So does an outage before a gateway. All functions here need the testing lock.

var errReportedOutage = errors.New("the gateway or recording that serves it reports it as disconnected")

func isDisconnected(d *player.Device) bool { return d != nil && d.Annotation.Disconnected }

// followOutage takes a change of a device, and reports whether it has dealt with it. old may be nil.
// All devices of a robot change in a row, so the first one decides.
func (r *robot) followOutage(old, known *player.Device) bool {
	hasChanged := isDisconnected(old) != isDisconnected(known)
	switch {
	case hasChanged && isDisconnected(known) && !r.inOutage:
		r.beginOutage()
	case hasChanged && !isDisconnected(known) && r.inOutage:
		r.endOutage()
		return true
	}
	return r.inOutage
}

func (r *robot) beginOutage() {
	r.flush()
	for _, d := range r.openDevices() {
		marked := *d
		// The mark keeps the robot's open ticks. A standby could not follow those; see session.depart.
		marked.Annotation.Disconnected = r.trail == nil
		r.changed(&marked)
	}
	r.end()
	r.away(errReportedOutage)
	r.inOutage = true
}

func (r *robot) endOutage() {
	r.inOutage = false
	var devices, topics []*player.Device
	for _, d := range r.openDevices() {
		if d.Interf == player.InterfaceTopic {
			topics = append(topics, d)
		} else {
			devices = append(devices, d)
		}
	}
	r.begin(devices)
	for _, d := range topics {
		r.changed(d)
	}
	r.up(devices)
	for _, d := range devices {
		r.noteSilence(d)
	}
}

// joinOutage starts a new connection, which may come in the middle of an outage.
func (r *robot) joinOutage(devices []*player.Device) {
	if slices.ContainsFunc(devices, isDisconnected) {
		r.beginOutage()
	}
}

// openDevices returns the robot's devices in the server's order.
func (r *robot) openDevices() (all []*player.Device) {
	listed, _ := r.session.client.Devices() // the client's session exists while it calls its handler
	for _, a := range listed {
		if o := smallmap.Get(&r.session.devices, device{a.Interf, a.Index}); o != nil && o.robot == r {
			all = append(all, o.known)
		}
	}
	return all
}
