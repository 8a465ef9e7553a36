package client

import (
	"slices"
	"strings"
	"time"

	"callboard/player"
)

// clockPause is the least time between two requests for the server's clock.
const clockPause = 250 * time.Millisecond

// group holds the devices of one robot, to detect that all of them have fallen silent.
//
// Readings alone cannot distinguish that from a pause. Replies can: they carry the
// server's clock, which stops while a simulation or a replay is paused.
type group struct {
	name    string
	devices []*device
	based   bool          // it has a position device, which is not expected to send in bursts
	longest time.Duration // silence that a device without a rhythm has ended

	quiet    bool    // its readings are late, so the server's clock is watched
	advances int     // of that clock since then; -1 before the first reply
	elapsed  float64 // s, their sum
	clock    float64 // s, in the latest reply
	silent   bool    // its devices were reported as silent
}

// join adds a device to its group.
func (s *session) join(d *device) {
	g := s.groups[d.group]
	if g == nil {
		g = &group{name: d.group}
		s.groups[d.group] = g
	}
	d.peers, g.devices = g, append(g.devices, d)
	g.based = g.based || d.Interf == player.InterfacePosition2D || d.Interf == player.InterfacePosition3D
}

// allowance returns when a group was last heard, and how long it may be silent in real time
// and in seconds of the server's clock. The limit is 0 if no device has a rhythm.
func (g *group) allowance() (heard time.Time, limit time.Duration, seconds float64) {
	for _, d := range g.devices {
		if !d.wanted || d.heard.IsZero() {
			continue
		}
		if d.heard.After(heard) {
			heard = d.heard
		}
		if r := &d.rhythm; r.known() && !d.silent {
			periods := r.patience()
			limit = max(limit, minSilence, time.Duration(periods*float64(r.period)), 2*g.longest)
			seconds = max(seconds, periods/2*r.step) // the clock is watched for the second half
			if !g.based {
				limit = max(limit, 2*r.longest)
			}
		} else if d.silent {
			limit = max(limit, minSilence, 2*g.longest)
		}
	}
	return heard, limit, seconds
}

// watchGroups asks for the server's clock while the readings of a group are late.
func (s *session) watchGroups(now time.Time) error {
	if !s.cfg.WatchGroups {
		return nil
	}
	var pause time.Duration // 0: the clock is not needed
	for _, g := range s.groups {
		heard, limit, _ := g.allowance()
		late := now.Sub(heard)
		if g.silent || limit == 0 {
			continue
		}
		if late < limit/2 {
			s.due(heard.Add(limit / 2))
			continue
		}
		if !g.quiet {
			g.quiet, g.advances, g.elapsed = true, -1, 0
		}
		if late < 2*limit {
			pause = clockPause
		} else if pause == 0 { // it is probably paused
			pause = housework
		}
	}
	if pause == 0 || s.askingClock {
		return nil
	}
	if next := s.clockAt.Add(pause); now.Before(next) {
		s.due(next)
		return nil
	}
	s.due(now.Add(pause))
	return s.askClock(now)
}

// reviewGroups reports the groups that have stayed silent while the server's clock ran.
func (s *session) reviewGroups(now time.Time, clock float64) {
	for _, g := range s.groups {
		if !g.quiet || g.silent {
			continue
		}
		if g.advances < 0 || clock < g.clock {
			g.advances, g.elapsed = 0, 0
		} else if clock > g.clock {
			g.advances, g.elapsed = g.advances+1, g.elapsed+clock-g.clock
		}
		g.clock = clock
		// A single advance may be a seek in a paused replay.
		if heard, limit, seconds := g.allowance(); now.Sub(heard) >= limit && g.advances >= 2 && g.elapsed >= seconds {
			s.silenceGroup(g, now)
		}
	}
}

// canPause reports whether the server may be a simulation or a replay.
func (s *session) canPause() bool {
	return strings.HasSuffix(s.version, ours) || slices.ContainsFunc(s.listed, func(a player.Addr) bool {
		return a.Interf == player.InterfaceSimulation || a.Interf == player.InterfaceLog
	})
}

// silenceGroup reports each device that has sent something.
func (s *session) silenceGroup(g *group, now time.Time) {
	s.logWithSlowModelHint(g.devices...).Info("all devices of a robot have fallen silent", "robot", g.name)
	g.silent = true
	for _, d := range g.devices {
		if d.wanted && !d.heard.IsZero() && !d.silent {
			d.silent, d.irregular = true, !d.rhythm.known()
			d.pause = d.rhythm.maxSilence()
			d.revived = now.Add(-d.pause)
			s.count.silences.Add(1)
			s.tellSilent(d)
		}
	}
}

// resumeGroup takes the first message of a quiet group, which is from d.
func (s *session) resumeGroup(d *device, now time.Time) {
	g := d.peers
	heard, _, _ := g.allowance()
	if g.silent {
		if !d.silent || d.irregular {
			g.longest = max(g.longest, now.Sub(heard))
		}
	}
	for _, o := range g.devices {
		o.excused = g.based && o.rhythm.measured()
		if g.silent && o.silent {
			o.revived = now // it gets time to resume by itself
		}
		if o.irregular { // it may have nothing to send
			o.silent, o.irregular = false, false
			s.tellSilent(o)
		}
	}
	g.quiet, g.silent = false, false
}

// mayReopen reports whether reopening a device is worth the risk. While a whole robot is
// silent it must remain possible to stop it, and real Player serves nobody while a driver
// restarts. Stage's devices open at once, and another client's close does silence them.
func (s *session) mayReopen(d *device) bool {
	if d.acts || s.stage.mayBeScheduled(d) {
		return false
	}
	return !d.peers.silent || s.isStageModel(d)
}
