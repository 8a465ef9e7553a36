package lockstep

import (
	"context"
	"fmt"
	"slices"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// Published is a reading that the controller has published.
type Published struct {
	player.Reading
	NewRobot  bool // it is its robot's first, and the robot is not simulated
	NewDevice bool // its device is new or has changed
}

// Publish answers as soon as the reading is queued. Waiting for its test would block the step that tests it.
func (e *endpoint) Publish(_ context.Context, conn uint64, m *protocol.Publish) error {
	return e.with(conn, func(from *client) error {
		c := e.controller
		c.eventLoop.acted = true
		answer := c.publishing.Accept(c.overlay.SessionName(from.conn), m)
		c.lastReadings.noteAnswer(conn, m, answer)
		if answer != nil {
			c.send(from, answer)
		}
		return nil
	})
}

// DeliverPublished tests the readings that were published since the last step, and returns them.
// Call it before the readings of the step that reaches the simulated time now, in s.
func (c *Controller) DeliverPublished(now float64) (all []Published) {
	for _, reading := range c.publishing.Take(now) {
		p := Published{Reading: reading}
		d := reading.Device
		r := c.byName[d.Robot]
		if r == nil {
			p.NewRobot = true
			p.NewDevice = true
			r = c.addRobot(d.Robot, d.World, []*player.Device{d})
			r.published = true
			c.advertise(r)
		} else if !slices.Contains(r.devices, d) {
			p.NewDevice = true
			c.Changed(d)
		}
		if r.latest == nil {
			r.latest = map[player.Addr]any{}
		}
		r.latest[d.Addr] = reading.Payload
		c.Arrive(reading)
		all = append(all, p)
	}
	return all
}

// undeliveredWarning names a value that the controller published only after the last step, or is
// empty. Other readings of that time are expected of a loop that publishes in every step.
func (c *Controller) undeliveredWarning() string {
	if !c.stepped.Done {
		return ""
	}
	for _, reading := range c.publishing.Take(0) {
		if name := c.newValue(reading); name != "" {
			return fmt.Sprintf("%s of %s was published after the last step, so it was not delivered; publish it earlier", name, reading.Device.Robot)
		}
	}
	return ""
}

// newValue returns the device or custom field of a reading that the last delivered one lacks, or "".
func (c *Controller) newValue(reading player.Reading) string {
	var latest any
	if r := c.byName[reading.Device.Robot]; r != nil {
		latest = r.latest[reading.Device.Addr]
	}
	if latest == nil {
		return reading.Device.Addr.String()
	}
	if custom, ok := reading.Payload.(*iface.CustomData); ok {
		for _, field := range custom.Fields {
			if !slices.ContainsFunc(latest.(*iface.CustomData).Fields, func(f iface.CustomField) bool { return f.Name == field.Name }) {
				return "custom." + field.Name
			}
		}
	}
	return ""
}
