package client

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"callboard/player"
)

// Opening is a device that the server is still opening. A threaded driver
// acknowledges the request at once, so a device that is asked for its geometry
// counts as opening until its first message.
type Opening struct {
	player.Addr
	Since time.Time // when the client asked for it
}

// Opening returns the devices that are being opened, oldest first. It may be
// called at any time, also before Handler.Up.
func (c *Client) Opening() []Opening {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.starting)
}

// beginOpening notes that the request to open d is being sent.
func (s *session) beginOpening(d *device, now time.Time) {
	s.endOpening(d)
	d.askedAt, d.starting = now, true
	c := s.client
	c.mu.Lock()
	defer c.mu.Unlock()
	c.starting = append(c.starting, Opening{d.Addr, now})
}

// endOpening removes d from the result of Client.Opening.
func (s *session) endOpening(d *device) {
	if !d.starting {
		return
	}
	d.starting = false
	c := s.client
	c.mu.Lock()
	defer c.mu.Unlock()
	c.starting = slices.DeleteFunc(c.starting, func(o Opening) bool { return o.Addr == d.Addr })
}

// openAnswered notes that the server has answered the request to open d.
func (s *session) openAnswered(d *device, now time.Time) {
	if now.Sub(d.askedAt) >= minSilence {
		s.slowOpenAt = now
	}
	if d.state != opened || !d.wanted || geometryRequests[d.Interf] == nil {
		s.endOpening(d)
	}
}

// silenceDeadline returns when the server's silence ends the session, and the
// devices that may be blocking the server. Real Player opens a device in its
// only network thread.
func (s *session) silenceDeadline() (end time.Time, blocking []string) {
	end = s.lastRead.Add(s.cfg.Idle + s.cfg.RequestTimeout)
	allow := func(from time.Time) {
		if at := from.Add(s.cfg.OpenTimeout); at.After(end) {
			end = at
		}
	}
	for _, d := range s.devices {
		// A request that was sent to an already silent server explains nothing.
		if d.state == opening && d.askedAt.Sub(s.lastRead) < s.cfg.Idle {
			blocking = append(blocking, d.Addr.String())
			allow(d.askedAt)
		}
	}
	// Devices open one after another, so each gets its own time. After a timeout,
	// so does a device on another port of the same process. Otherwise two sessions
	// with a slow device each would end each other in turn, forever.
	if blocking != nil || s.afterTimeout {
		allow(s.slowOpenAt)
	}
	return end, blocking
}

// openTimeoutError describes a server that stayed silent while opening devices.
func (s *session) openTimeoutError(devices []string, silent time.Duration) error {
	const named = 4
	list := strings.Join(devices[:min(len(devices), named)], ", ")
	if len(devices) > named {
		list += fmt.Sprintf(" and %d more", len(devices)-named)
	}
	return fmt.Errorf("the server was silent for %v while opening %s; the open timeout is %v", silent.Round(time.Millisecond), list, s.cfg.OpenTimeout)
}
