package brokerfeed

import (
	"context"
	"reflect"

	"callboard/bridge/recording"
	callboard "callboard/clients/go"
	"callboard/player"
)

// update replaces a device, and records the change if its robot is up.
func (b *brokerSource) update(r *brokerRobot, d *player.Device) {
	r.devices[d.Addr.String()] = d
	if r.up {
		b.tell(r, recording.Record{Kind: recording.Known, Device: d})
	}
}

// annotate sets the annotation of d.
func (b *brokerSource) annotate(r *brokerRobot, d *player.Device, a player.Annotation) {
	if a == d.Annotation {
		return
	}
	next := *d
	next.Annotation = a
	b.update(r, &next)
}

// listed takes a device from the broker's list. The list has neither a ranger's
// configuration nor the correction, which come with the readings.
func (b *brokerSource) listed(r *brokerRobot, d *player.Device) {
	old := b.device(r, d.Interf, int(d.Index))
	d.Addr, d.Robot, d.World, d.Config = old.Addr, r.name, r.world, old.Config
	if a, was := &d.Annotation, old.Annotation; r.up && (was.Pending || was.Correction != player.Transform{}) {
		a.Source, a.Pending, a.Correction = was.Source, was.Pending, was.Correction
		a.Carried = was.Carried
	}
	if r.up { // the list may be ahead of the readings
		d.Annotation.Trial = old.Annotation.Trial
		d.Annotation.Resetting = old.Annotation.Resetting
		d.Annotation.Silent = old.Annotation.Silent
	}
	if !reflect.DeepEqual(d, old) {
		b.update(r, d)
	}
}

// listLateDevice asks for the list again at the first reading of a device that
// was still opening when its robot was listed.
func (b *brokerSource) listLateDevice(ctx context.Context, n *callboard.Notification) error {
	h, err := player.ParseHeader(n.Messages)
	if err != nil {
		return nil // the notification has no messages to record
	}
	r, name := b.robot(n.Robot), h.Addr.String()
	if r.heard[name] {
		return nil
	}
	r.heard[name] = true
	scans := h.Interf == player.InterfaceLaser || h.Interf == player.InterfaceRanger || h.Interf == player.InterfaceSonar
	if d := r.devices[name]; d != nil && (d.Geometry != nil || !scans) {
		return nil
	}
	return b.list(ctx)
}
