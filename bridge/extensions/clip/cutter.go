// Package clip cuts the clips of rules from one robot's readings. It has no clock, file or
// goroutine, so a broker, a simulation and a query cut the same clips. See DESIGN.md.
package clip

import (
	"encoding/binary"
	"math"
	"slices"
	"sync/atomic"

	"callboard/bridge/config"
	"callboard/internal/concurrent"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
	"callboard/subscribe/input"
	"callboard/subscribe/view"
)

// Rule is a rule that records.
type Rule struct {
	Name, When string
	config.Record
	Compares bool // its condition compares robots
}

// Rules returns, by index, those of all that record a robot; the others are nil. It returns
// nil if there is none. compares reports whether a rule, by index, compares robots.
func Rules(all []config.Rule, compares func(rule int) bool, robot string) (rules []*Rule) {
	for i, r := range all {
		if r.Record != nil && subscribe.MatchesAny(r.Robots, robot) {
			if rules == nil {
				rules = make([]*Rule, len(all))
			}
			rules[i] = &Rule{r.Name, r.When, *r.Record, compares(i)}
		}
	}
	return rules
}

// Pool is the memory that cutters share in equal parts. It is safe for concurrent use.
type Pool struct {
	Bytes int64 // set before use

	cutters, used atomic.Int64
	latest        concurrent.Pointer[sighting]
}

// Used returns the bytes that the cutters hold.
func (p *Pool) Used() int64 { return p.used.Load() }

// Config configures a Cutter.
type Config struct {
	Robot   string
	Rules   []*Rule // see Rules
	Pool    *Pool
	Arrival bool // ticks are in arrival time
	// Annotate returns a device with the robot's settings applied. Default: it has them.
	Annotate func(*player.Device) *player.Device
	// Cut takes each finished clip. It must not call the Cutter.
	Cut func(*Clip)
	// Opened, if set, sees each clip at its first event. It must not call the Cutter.
	Opened func(*Clip)
}

// Cause is why a clip is shorter than its rule asks.
type Cause string

// The causes for End.
const (
	Away     Cause = "the robot went away"
	Silent   Cause = "the robot fell silent"
	Reloaded Cause = "the rules were reloaded"
	Stopped  Cause = "the broker stopped reading the robot"
	Finished Cause = "the run ended"
)

const (
	started Cause = "there were no earlier readings"
	dropped Cause = "earlier readings were no longer buffered"
	reset   Cause = "the robot's clock was reset"
	full    Cause = "the buffer was full; raise limits.memory"
)

// maxTickLag is how far, in s, ticks may be behind the readings without shortening a clip.
const maxTickLag = 60

// Cutter buffers one robot's readings and cuts its clips. It is not safe for concurrent use.
// Times called logged are µs since 1970, or 0 if unknown.
type Cutter struct {
	config       Config
	before       float64 // s, the most that a rule asks for
	compares     bool    // some rule does
	charged      int     // bytes, in the pool
	buf          []byte
	away         bool
	risen        []int // rules that the test in progress has made true
	open         []*Clip
	devices      []*device
	begun        []*player.Device // all that the session began with
	inputs       input.Record
	tape         tape
	ticks        []tick
	tickBytes    int
	now, ticked  float64 // s, the robot's time and its latest tick; NaN before the first
	stamp        float64 // s, of the reading that set now
	logged       int64   // of the latest reading
	since        float64 // s; no reading after this is missing from the tape
	sinceBecause Cause
}

// New returns the cutter of a robot that has no devices yet. Call Close to free its memory.
func New(c Config) *Cutter {
	cutter := &Cutter{config: c}
	c.Pool.cutters.Add(1)
	cutter.SetRules(c.Rules)
	cutter.restart(started, nil)
	return cutter
}

// SetRules ends the open clips and switches to other rules. The buffer is kept.
func (c *Cutter) SetRules(rules []*Rule) {
	c.End(Reloaded)
	c.config.Rules, c.before, c.compares, c.risen = rules, 0, false, nil
	for _, r := range rules {
		if r != nil {
			c.before, c.compares = max(c.before, r.Before), c.compares || r.Compares
		}
	}
}

// Close ends the open clips and leaves the pool.
func (c *Cutter) Close(why Cause) {
	c.End(why)
	c.restart(started, nil)
	c.config.Pool.cutters.Add(-1)
}

// Up begins a session with an empty buffer.
func (c *Cutter) Up(devices []*player.Device) {
	c.End(Away)
	c.restart(started, devices)
}

// Down notes that the session has ended. Its last ticks may still be tested, so clips stay open
// until Up, End or Close.
func (c *Cutter) Down() { c.away = true }

func (c *Cutter) restart(why Cause, devices []*player.Device) {
	c.tape, c.ticks, c.tickBytes, c.devices, c.away = tape{}, nil, 0, nil, false
	c.now, c.ticked, c.since, c.sinceBecause = math.NaN(), math.NaN(), math.NaN(), why
	c.inputs.Clear()
	c.begun = slices.Clone(devices)
	for _, d := range devices {
		c.slot(d)
	}
	c.charge()
}

// Known takes a device that is new or has changed. The open clips end once all devices are silent.
func (c *Cutter) Known(d *player.Device) {
	c.slot(d)
	if d.Annotation.Silent && !slices.ContainsFunc(c.devices, (*device).sending) {
		c.End(Silent)
	}
	c.fit()
}

func (c *Cutter) index(a player.Addr) int {
	return slices.IndexFunc(c.devices, func(d *device) bool { return d.given.Interf == a.Interf && d.given.Index == a.Index })
}

// slot returns a device's index, and records its description if that has changed.
func (c *Cutter) slot(given *player.Device) int {
	i := c.index(given.Addr)
	if i < 0 {
		i, c.devices = len(c.devices), append(c.devices, &device{input: input.Of(given)})
		c.inputs.Add(c.devices[i].input)
	}
	if d := c.devices[i]; d.given != given {
		known := given
		if c.config.Annotate != nil {
			known = given.Configured(c.begun, c.config.Annotate)
		}
		c.tape.describe(c.entry(described, i), d.known, known)
		d.input.Declared = known.Annotation.Declared
		d.given, d.known = given, known
	}
	return i
}

// entry returns an entry at the robot's present time.
func (c *Cutter) entry(k kind, slot int) entry {
	if math.IsNaN(c.now) {
		return entry{kind: k, slot: uint16(slot), time: math.Inf(-1)}
	}
	return entry{kind: k, slot: uint16(slot), time: c.now, stamp: c.stamp, logged: c.logged}
}

// Arrive takes a reading before it is tested. It fails if the reading has no Body, and its
// Payload cannot be encoded.
func (c *Cutter) Arrive(r player.Reading, logged int64) (err error) {
	if r.Body == nil {
		if c.buf, err = iface.Append(c.buf[:0], r.Payload); err != nil {
			return err
		}
		r.Body = c.buf
	}
	c.review()
	c.trim()
	slot := c.slot(r.Device)
	e := c.entry(reading, slot)
	if finite(r.Time) {
		e.time = c.advance(slot, r.Time, logged)
	}
	e.subtype, e.stamp, e.logged, e.body, c.logged = r.Subtype, r.Time, logged, r.Body, logged
	c.tape.push(e)
	c.fit()
	return nil
}

// advance returns the time of a device's next reading on the robot's clock.
func (c *Cutter) advance(slot int, stamp float64, logged int64) float64 {
	steady, isReset := c.inputs.Take(c.devices[slot].input, stamp, 0)
	if isReset {
		c.End(reset)
		devices := make([]*player.Device, len(c.devices))
		for i, d := range c.devices {
			devices[i] = d.given
		}
		c.restart(reset, devices)
		c.inputs.Take(c.devices[slot].input, stamp, 0)
	}
	d := c.devices[slot]
	at := moment{stamp, steady + d.input.Offset(), logged}
	if !d.heard {
		d.latest[0] = at
	}
	d.heard, d.skew, d.latest = true, at.time-steady, [2]moment{at, d.latest[0]}
	if math.IsNaN(c.now) {
		c.since = at.time
	}
	if !(at.time < c.now) {
		c.now, c.stamp = at.time, stamp
	}
	return at.time
}

// Sent takes a message that was sent to the robot. It fails if the payload cannot be encoded.
func (c *Cutter) Sent(h player.Header, payload any, logged int64) (err error) {
	e := c.entry(commanded, 0)
	h.Timestamp = e.stamp
	if c.buf, err = iface.AppendMessage(c.buf[:0], h, payload); err != nil {
		return err
	}
	e.logged, e.body = logged, c.buf
	c.tape.push(e)
	c.fit()
	return nil
}

// Lost notes that readings never arrived; a count of 0 is unknown.
func (c *Cutter) Lost(count uint64) {
	e := c.entry(lost, 0)
	e.body = binary.LittleEndian.AppendUint64(nil, count)
	c.tape.push(e)
	c.fit()
}

// Rose notes that a rule, by index, has become true in the test that Observe reports next.
func (c *Cutter) Rose(rule int) {
	if rule < len(c.config.Rules) && c.config.Rules[rule] != nil {
		c.risen = append(c.risen, rule)
	}
}

// Observe takes each reading and tick after it was tested.
func (c *Cutter) Observe(a *view.Arrival) {
	isTick := a.Kind == view.KindNearest && c.compares
	if !isTick && len(c.risen) == 0 {
		return
	}
	at, buffered := c.moment(a)
	if isTick && buffered {
		f, _ := a.Now.Nearest.Frame()
		if !(at.time <= c.ticked) {
			c.keepTick(f, at)
			c.ticked = at.time
		}
	}
	for _, rule := range c.risen {
		c.event(c.config.Rules[rule], at, buffered)
	}
	if c.risen = c.risen[:0]; isTick {
		c.review()
		c.fit()
	}
}

// moment returns the time of a test. If that is not on the robot's present clock, as after a
// reset, it returns the present and false.
func (c *Cutter) moment(a *view.Arrival) (moment, bool) {
	if a.Kind != view.KindNearest {
		if i := c.index(a.Device.Addr); i >= 0 {
			if at, ok := c.devices[i].find(a.Time); ok {
				return at, true
			}
		}
	} else if base := c.base(); base != nil {
		at, latest := moment{stamp: a.Time}, base.latest[0]
		if c.config.Arrival && latest.logged != 0 {
			at.stamp += latest.stamp - float64(latest.logged)/1e6
		}
		if at.time, at.logged = at.stamp+base.skew, latest.logged; at.time <= c.now+maxSkew || c.config.Arrival {
			return at, true
		}
	}
	if math.IsNaN(c.now) {
		return moment{}, false
	}
	return moment{c.stamp, c.now, c.logged}, a.Kind != view.KindNearest && !finite(a.Time)
}

// base returns the device whose clock ticks follow, or nil if it has had no reading.
func (c *Cutter) base() *device {
	var few [16]*player.Device
	all := few[:0]
	for _, d := range c.devices {
		if d.heard {
			all = append(all, d.known)
		}
	}
	if base := player.Base(all); base != nil {
		return c.devices[c.index(base.Addr)]
	}
	return nil
}
