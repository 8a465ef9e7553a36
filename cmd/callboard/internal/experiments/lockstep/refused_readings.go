package lockstep

import (
	"context"
	"math"
	"slices"

	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// publishedInterfaces maps the interface of a publish message to those of its devices.
var publishedInterfaces = map[string][]player.Interface{
	"laser":    {player.InterfaceLaser},
	"sonar":    {player.InterfaceSonar},
	"position": {player.InterfacePosition2D, player.InterfacePosition3D},
	"power":    {player.InterfacePower},
	"custom":   {player.InterfaceCustom},
}

type publishedDevice struct {
	robot  string
	interf player.Interface
	index  int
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
	for _, interf := range publishedInterfaces[m.Interface] {
		device := publishedDevice{m.Robot, interf, m.Index}
		l.publishers[device] = conn
		delete(l.outdated, device)
	}
}

// noteRefused outdates the connection's reading of a device, or all of them if the message names none.
func (l *lastReadings) noteRefused(conn uint64, m *protocol.Publish) {
	interfaces := publishedInterfaces[m.Interface]
	namesRobot := m.Robot != "" && len(m.Robot) <= protocol.MaxID
	namesDevice := namesRobot && interfaces != nil && m.Index >= 0 && m.Index <= math.MaxUint16
	for device, publisher := range l.publishers {
		isNamed := device.robot == m.Robot && device.index == m.Index && slices.Contains(interfaces, device.interf)
		if publisher == conn && (isNamed || !namesDevice) {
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
			if !isCurrent || !l.outdated[publishedDevice{r.name, d.Interf, int(d.Index)}] {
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
