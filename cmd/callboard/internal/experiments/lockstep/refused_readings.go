package lockstep

import (
	"context"
	"slices"

	"callboard/bridge/robots/published"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

type publishedDevice struct {
	robot string
	published.Device
}

// lastReadings finds the devices whose publisher's latest reading was refused.
type lastReadings struct {
	publishers map[publishedDevice]uint64 // the connection of the last accepted reading
	outdated   map[publishedDevice]bool   // since the last step
}

func (l *lastReadings) noteAnswer(conn uint64, m *protocol.Publish, answer any) {
	reply, isReply := answer.(*protocol.Reply)
	isAccepted := answer == nil || isReply && reply.OK
	if !isAccepted {
		l.noteRefused(conn, m)
		return
	}
	if l.publishers == nil {
		l.publishers = map[publishedDevice]uint64{}
		l.outdated = map[publishedDevice]bool{}
	}
	for _, named := range published.DevicesOf(m) {
		device := publishedDevice{m.Robot, named}
		l.publishers[device] = conn
		delete(l.outdated, device)
	}
}

// noteRefused outdates the connection's reading of a device, or all of them if the message names none.
func (l *lastReadings) noteRefused(conn uint64, m *protocol.Publish) {
	named := published.DevicesOf(m)
	for device, publisher := range l.publishers {
		isNamed := device.robot == m.Robot && slices.Contains(named, device.Device)
		if publisher == conn && (isNamed || named == nil) {
			l.outdated[device] = true
		}
	}
}

// takeOutdatedEvents returns silent copies of the outdated devices. A stream's reading lasts for its timeout.
func (l *lastReadings) takeOutdatedEvents(robots []*robot) (all []*player.Device) {
	if len(l.outdated) == 0 {
		return nil
	}
	for _, r := range robots {
		for _, d := range r.devices {
			isCurrent := d.Annotation.Published && !d.Annotation.Silent
			if !isCurrent || !l.outdated[publishedDevice{r.name, published.Device{Interface: d.Interf, Index: d.Index}}] {
				continue
			}
			if use, hasReading := subscribe.UseOf(r.session, d.Addr, nil); use.IsEvent || !hasReading {
				silent := *d
				silent.Annotation.Silent = true
				all = append(all, &silent)
			}
		}
	}
	clear(l.outdated)
	return all
}

// NoteRefusedReading ends the connection's last event for the device of a refused message, with the next step.
func (e *endpoint) NoteRefusedReading(_ context.Context, conn uint64, m *protocol.Publish) {
	_ = e.do(func() error { // after the end, no event counts
		e.controller.lastReadings.noteRefused(conn, m)
		return nil
	})
}

// EndOutdatedEvents silences the devices whose latest readings were refused, and returns them.
// Call it once the readings of DeliverPublished are tested.
func (c *Controller) EndOutdatedEvents() []*player.Device {
	all := c.lastReadings.takeOutdatedEvents(c.robots)
	for _, d := range all {
		c.Changed(d)
	}
	return all
}
