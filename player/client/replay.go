package client

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"callboard/player"
	"callboard/player/checkpoint"
	"callboard/player/iface"
)

// replayDriver is the driver name of a replay's devices.
const replayDriver = "readlog"

// ReplayPaused reports whether the server is our replay, and waits for a command to play.
// It needs Config.Room.
func (c *Client) ReplayPaused() bool { return c.hasPace(checkpoint.Paused) }

func (c *Client) hasPace(flag checkpoint.Pace) bool {
	s, err := c.current()
	return err == nil && checkpoint.Pace(s.pace.Load())&flag != 0
}

// checkWorld takes the device list, and passes it on once Config.AcceptWorld has agreed.
func (s *session) checkWorld(devices answer) error {
	var list iface.DeviceDevlist
	if devices.failed() != nil || checkListLength(devices.body) != nil || iface.Decode(devices.body, &list) != nil {
		return s.list(devices) // it reports the errors
	}
	hasLog := slices.ContainsFunc(list.Devices, func(a player.Addr) bool { return a.Interf == player.InterfaceLog })
	isReplay := hasLog && strings.HasSuffix(s.version, ours)
	if s.cfg.Locate != nil && devices.header.Timestamp < leastWallClock && !isReplay {
		if err := s.cfg.Locate(s.cfg.Address); err != nil {
			return err
		}
	}
	if s.cfg.AcceptWorld == nil {
		return s.list(devices)
	}
	devices.body = slices.Clone(devices.body)
	return s.askWorld(list.Devices, func(world string) error {
		if !s.cfg.AcceptWorld(world) {
			return nil
		}
		return s.list(devices)
	})
}

// askWorld calls take with the world of a replay, or with "". It sends nothing to real Player. A
// gateway passes requests on, so it is first asked for the driver's name, which it knows itself.
func (s *session) askWorld(listed []player.Addr, take func(world string) error) error {
	i := slices.IndexFunc(listed, func(a player.Addr) bool { return a.Interf == player.InterfaceLog })
	if i < 0 || !strings.HasSuffix(s.version, ours) {
		return take("")
	}
	takeProperty := func(a answer) error {
		if a.err != nil {
			return fmt.Errorf("ask the replay for its world: %w", a.err)
		}
		var property iface.StrpropReq
		if a.failed() != nil || iface.Decode(a.body, &property) != nil {
			return take("")
		}
		if err := s.reportNoConsumer(listed[i]); err != nil {
			return err
		}
		return take(iface.GoString(property.Value))
	}
	takeDriver := func(a answer) error {
		if a.err != nil {
			return a.err
		}
		var info iface.DeviceDriverinfo
		if a.failed() != nil || iface.Decode(a.body, &info) != nil || iface.GoString(info.DriverName) != replayDriver {
			return take("")
		}
		request := &iface.StrpropReq{Key: iface.CString(checkpoint.WorldProperty)}
		return s.own(time.Now(), listed[i], iface.ReqGetStrprop, request, takeProperty)
	}
	self := player.Addr{Interf: player.InterfacePlayer}
	return s.own(time.Now(), self, player.PlayerDriverinfo, &iface.DeviceDriverinfo{Addr: listed[i]}, takeDriver)
}

// expectOutage keeps a recorded outage from being taken for a silence of the device.
func (d *device) expectOutage() {
	d.opened()
	if d.peers != nil && !d.peers.silent {
		d.peers.quiet = false
	}
}
