package clipwriter

import (
	"sync"
	"sync/atomic"

	"callboard/bridge/config"
	"callboard/bridge/extensions/clip"
	"callboard/bridge/robots"
	"callboard/player"
	"callboard/subscribe/view"
)

// quietFor is how long, in s, a robot may send nothing beyond what its clip still asks for, or
// while its rule's input is silent.
const quietFor = 2

// Recorder runs a robot's clip.Cutter while the robot is up and a rule records it. It is safe for
// concurrent use, and never waits for the disk.
type Recorder struct {
	writer *Writer
	robot  string
	world  func() string // see Writer.put
	on     atomic.Bool   // cutter is not nil

	mu      sync.Mutex
	rules   []*clip.Rule
	silent  []bool // by rule: its input is silent
	isUp    bool
	devices []*player.Device // at the start of the connection
	cutter  *clip.Cutter
	heard   int64 // µs, Unix: the latest reading
}

// NewRecorder returns the Recorder of a robot that is away.
func (w *Writer) NewRecorder(robot string, world func() string) robots.ClipRecorder {
	return &Recorder{writer: w, robot: robot, world: world}
}

// with calls do under r.mu, if there is a cutter.
func (r *Recorder) with(do func(*clip.Cutter)) {
	if !r.on.Load() {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.cutter != nil {
		do(r.cutter)
	}
}

// startOrStop requires r.mu.
func (r *Recorder) startOrStop(why clip.Cause) {
	switch wanted := r.isUp && r.rules != nil; {
	case wanted && r.cutter == nil:
		r.cutter = clip.New(clip.Config{
			Robot: r.robot, Rules: r.rules, Pool: &r.writer.pool, Arrival: r.writer.config.Arrival,
			Cut: func(c *clip.Clip) { r.writer.put(c, r.world) }, Opened: r.writer.opened,
		})
		r.cutter.Up(r.devices)
	case !wanted && r.cutter != nil:
		r.cutter.Close(why)
		r.cutter = nil
	}
	r.on.Store(r.cutter != nil)
}

// SetRules ends the open clips and switches to other rules; see clip.Rules.
func (r *Recorder) SetRules(all []config.Rule, compares func(rule int) bool) {
	rules := clip.Rules(all, compares, r.robot)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.rules = rules
	r.silent = make([]bool, len(rules))
	if r.cutter != nil {
		r.cutter.SetRules(rules)
	}
	r.startOrStop(clip.Reloaded)
}

// Up begins a connection with an empty buffer.
func (r *Recorder) Up(devices []*player.Device) {
	r.Down(false)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isUp = true
	r.devices = devices
	r.startOrStop(clip.Away)
}

// Down ends the connection and the open clips. isStopped says that the broker has ended it.
func (r *Recorder) Down(isStopped bool) {
	why := clip.Away
	if isStopped {
		why = clip.Stopped
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isUp = false
	r.devices = nil
	r.startOrStop(why)
}

// Known takes a device that is new or has changed.
func (r *Recorder) Known(d *player.Device) { r.with(func(c *clip.Cutter) { c.Known(d) }) }

// Arrive takes a reading before it is tested.
func (r *Recorder) Arrive(reading player.Reading) {
	r.with(func(c *clip.Cutter) {
		r.heard = r.writer.config.Now()
		r.reportLoss(c.Arrive(reading, r.heard))
	})
}

// Sent takes a message that was sent to the robot.
func (r *Recorder) Sent(h player.Header, payload any) {
	r.with(func(c *clip.Cutter) { r.reportLoss(c.Sent(h, payload, r.writer.config.Now())) })
}

func (r *Recorder) reportLoss(err error) {
	if err != nil {
		r.cutter.Lost(1)
		r.writer.log.Warn("clips lack a message", "robot", r.robot, "error", err)
	}
}

// Lost notes that readings never arrived; a count of 0 is unknown.
func (r *Recorder) Lost(count uint64) { r.with(func(c *clip.Cutter) { c.Lost(count) }) }

// Rose notes that a rule, by index, has become true in the test that Observe reports next.
func (r *Recorder) Rose(rule int) { r.with(func(c *clip.Cutter) { c.Rose(rule) }) }

// Observe takes each reading and tick after it was tested.
func (r *Recorder) Observe(a *view.Arrival) { r.with(func(c *clip.Cutter) { c.Observe(a) }) }

// SetSilent notes whether the input of a rule, by index, is silent.
func (r *Recorder) SetSilent(rule int, silent bool) {
	r.with(func(*clip.Cutter) { r.silent[rule] = silent })
}

// EndIfQuiet ends the clips of a robot that has stopped sending. That covers publishers and finished
// replays, which nobody reports as silent.
func (r *Recorder) EndIfQuiet() {
	r.with(func(c *clip.Cutter) {
		if !c.Open() {
			return
		}
		quiet := float64(r.writer.config.Now()-r.heard)/1e6 - quietFor
		allEnded := true
		anySilent := false
		for i, rule := range r.rules {
			if rule != nil {
				allEnded = allEnded && quiet > rule.After
				anySilent = anySilent || r.silent[i]
			}
		}
		if quiet >= 0 && (allEnded || anySilent) {
			c.End(clip.Silent)
		}
	})
}
