package robots

import (
	"sync"
	"sync/atomic"

	"callboard/bridge/clip"
	"callboard/player"
	"callboard/subscribe/view"
)

// quietFor is how long, in s, a robot may send nothing beyond what its clip still asks for, or
// while its rule's input is silent.
const quietFor = 2

// blackBox runs a robot's clip.Cutter while the robot is up and a rule records it.
type blackBox struct {
	robot *robot
	on    atomic.Bool // cutter is not nil

	mu      sync.Mutex // no other is taken under it but the writer's, which never waits for the disk
	rules   []*clip.Rule
	isUp    bool
	devices []*player.Device // at the start of the session
	cutter  *clip.Cutter
	heard   int64 // µs, Unix: the latest reading
}

// with calls do under b.mu, if there is a cutter.
func (b *blackBox) with(do func(*clip.Cutter)) {
	if !b.on.Load() {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.cutter != nil {
		do(b.cutter)
	}
}

// change applies a change to the rules or the session, and starts or ends the cutter.
func (b *blackBox) change(why clip.Cause, do func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	do()
	s := b.robot.session
	switch wanted := b.isUp && b.rules != nil; {
	case wanted && b.cutter == nil:
		w := s.owner.clips
		b.cutter = clip.New(clip.Config{
			Robot: b.robot.name, Rules: b.rules, Pool: w.Pool(), Arrival: s.owner.config.Proximity.Arrival,
			Cut: func(c *clip.Clip) { w.Put(c, s.worldName) }, Opened: w.Opened,
		})
		b.cutter.Up(b.devices)
	case !wanted && b.cutter != nil:
		b.cutter.Close(why)
		b.cutter = nil
	}
	b.on.Store(b.cutter != nil)
}

func (b *blackBox) setRules(book *rulebook) {
	b.change(clip.Reloaded, func() {
		if b.rules = clip.Rules(book.rules, book.compares, b.robot.name); b.cutter != nil {
			b.cutter.SetRules(b.rules)
		}
	})
}

func (b *blackBox) up(devices []*player.Device) {
	b.down()
	b.change(clip.Away, func() { b.isUp, b.devices = true, devices })
}

func (b *blackBox) down() {
	why := clip.Away
	select {
	case <-b.robot.session.ending:
		why = clip.Stopped
	default:
	}
	b.change(why, func() { b.isUp, b.devices = false, nil })
}

func (b *blackBox) known(d *player.Device) { b.with(func(c *clip.Cutter) { c.Known(d) }) }

func (b *blackBox) arrive(x player.Reading) {
	b.with(func(c *clip.Cutter) {
		b.heard = b.robot.session.owner.config.Clock.Micro()
		b.report(c, c.Arrive(x, b.heard))
	})
}

func (b *blackBox) sent(h player.Header, payload any) {
	b.with(func(c *clip.Cutter) { b.report(c, c.Sent(h, payload, b.robot.session.owner.config.Clock.Micro())) })
}

// report marks a message that could not be buffered.
func (b *blackBox) report(c *clip.Cutter, err error) {
	if err != nil {
		c.Lost(1)
		b.robot.session.owner.ruleLog.Warn("clips lack a message", "robot", b.robot.name, "error", err)
	}
}

func (b *blackBox) lost(count uint64) { b.with(func(c *clip.Cutter) { c.Lost(count) }) }

func (b *blackBox) rose(rule int) { b.with(func(c *clip.Cutter) { c.Rose(rule) }) }

func (b *blackBox) observe(a *view.Arrival) { b.with(func(c *clip.Cutter) { c.Observe(a) }) }

// review ends the clips of a robot that has stopped sending, at a time in s, Unix. That covers
// publishers and finished replays, which nobody reports as silent. A simulation may only be paused.
func (b *blackBox) review(now float64, inputSilent func(rule int) bool) {
	b.with(func(c *clip.Cutter) {
		quiet := now - float64(b.heard)/1e6 - quietFor
		if !c.Open() || quiet < 0 || b.robot.session.simulated.Load() {
			return
		}
		waited := true
		for i, r := range b.rules {
			if r != nil && inputSilent(i) {
				waited = true
				break
			}
			waited = waited && (r == nil || quiet > r.After)
		}
		if waited {
			c.End(clip.Silent)
		}
	})
}
