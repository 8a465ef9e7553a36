package client

import (
	"math"
	"sync"
	"time"

	"callboard/player"
	"callboard/player/iface"
)

// deviceClocks are the probes of a gateway port that serves several Player servers. Each device
// is asked through another index of the player interface, so that a stalled server delays no other's reply.
type deviceClocks struct {
	mu     sync.Mutex
	probes map[player.Addr]*deviceProbe
	unsent []*deviceProbe
}

type deviceProbe struct {
	device player.Addr
	index  uint16
	isOpen bool // it is unsent or unanswered
}

// HasSeveralClocks reports whether the server is a gateway that answers AskClockOf, and not AskClock.
func (c *Client) HasSeveralClocks() bool {
	s, err := c.current()
	return err == nil && s.hasSeveralClocks.Load()
}

// AskClockOf asks such a gateway for the clock of a device's server, unless an answer is still
// to come. It does not wait: Config.DeviceClock gets the answer.
func (c *Client) AskClockOf(device player.Addr) {
	if s, err := c.current(); err == nil && s.deviceClocks.want(device) {
		s.call()
	}
}

// want reports whether a device's probe has to be sent.
func (d *deviceClocks) want(device player.Addr) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	probe := d.probes[device]
	if probe == nil {
		if d.probes == nil {
			d.probes = map[player.Addr]*deviceProbe{}
		}
		probe = &deviceProbe{device: device, index: uint16(len(d.probes) + 1)}
		d.probes[device] = probe
	}
	if probe.isOpen {
		return false
	}
	probe.isOpen = true
	d.unsent = append(d.unsent, probe)
	return true
}

func (d *deviceClocks) takeUnsent() []*deviceProbe {
	d.mu.Lock()
	defer d.mu.Unlock()
	unsent := d.unsent
	d.unsent = nil
	return unsent
}

func (d *deviceClocks) close(probe *deviceProbe) {
	d.mu.Lock()
	defer d.mu.Unlock()
	probe.isOpen = false
}

func (s *session) askDeviceClocks(now time.Time) error {
	for _, probe := range s.deviceClocks.takeUnsent() {
		take := func(a answer) error {
			s.deviceClocks.close(probe)
			if a.err != nil {
				return nil
			}
			report := iface.DecodeClockReport(a.header.Timestamp, a.body)
			if a.header.Type == player.Nack {
				report.Clock = math.NaN()
			}
			s.cfg.DeviceClock(probe.device, now, report)
			return nil
		}
		addr := player.Addr{Interf: player.InterfacePlayer, Index: probe.index}
		x := &exchange{id: id(addr), subtype: iface.ReqPlayerProbe, fn: take}
		if err := s.ask(x, addr, &iface.DeviceDriverinfo{Addr: probe.device}); err != nil {
			return err
		}
	}
	return nil
}
