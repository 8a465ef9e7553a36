package robottest

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/robots/core"
	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
	"callboard/subscribe/input"
	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

// Times of a fleet schedule, in steps of 10 ms.
const (
	fleetSteps    = 2000
	buttonTimeout = 100
	// reaction covers a tick that waits for a robot, and a new timeline that waits for its robots.
	reaction = 150
)

var fleetRules = []config.Rule{
	{Name: "button", Robots: []string{"r*"}, When: `other("button", custom.pressed)`, Latch: true, Timeout: buttonTimeout / 100},
	{Name: "lane", Robots: []string{"r*"}, When: `pose.x > 1 && fleet_first(pose.x > 1, "r*") != robot`, Limit: &config.Limit{Speed: new(0.0)}},
}

// fleetMember is a robot or the button, as a broker has it.
type fleetMember struct {
	name    string
	core    *core.Robot
	clients *subscribe.Session
	device  *player.Device

	up        bool
	nextFlip  int     // the step at which it connects or disconnects
	enteredAt int     // the step from which it is in the lane
	offset    float64 // s, of its clock
	latchedAt int
	limits    []core.Limit
}

// fleetWorld is one broker's stage, with robots that queue for a lane and a published emergency button.
type fleetWorld struct {
	random *rand.Rand
	step   int
	stage  *proximity.Stage
	robots []*fleetMember // in the order in which they enter the lane
	button *fleetMember

	nextPublish, publishedAt int
	pressed                  bool
	pressedAt                int
}

func newFleetWorld(seed uint64) *fleetWorld {
	w := &fleetWorld{random: rand.New(rand.NewPCG(seed, 4)), stage: proximity.NewStage(proximity.Config{})}
	matcher := must(subscribe.New(subscribe.Config{}))
	ruleMatcher := must(subscribe.New(subscribe.Config{}))
	book := must(new(core.Rulebook).Revise(ruleMatcher, []judge.Rule{fleetRules[0].Judged(), fleetRules[1].Judged()}))
	matcher.ShareValues(append(book.Subscriptions()[0].Arguments(), book.Subscriptions()[1].Arguments()...))
	add := func(name string, device *player.Device) *fleetMember {
		m := &fleetMember{name: name, device: device}
		m.clients = matcher.NewSession(subscribe.SessionConfig{
			Robot: name, Bare: true, Live: true, Clock: w.now, Arrival: w.now, Sight: func(view.Sight) {}, Report: w.report,
		})
		m.core = core.NewLive(core.Config{Name: name, Clock: w.now, Clients: m.clients, Output: func(r *core.Ready) { m.apply(r, w.step) }})
		m.core.Follow(subscribe.SessionConfig{Robot: name, Bare: true, OnlyTicks: true, Report: func(proximity.Report) {}}, ruleMatcher.NewSession)
		m.core.SetRules(book, func() {})
		m.connect()
		return m
	}
	for place, i := range w.random.Perm(1 + w.random.IntN(3)) {
		r := add(fmt.Sprint("r", i), &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}})
		r.enteredAt = 100 + 30*place
		r.nextFlip = 300 + w.random.IntN(600)
		w.robots = append(w.robots, r)
	}
	w.button = add("button", &player.Device{Addr: player.Addr{Interf: player.InterfaceCustom}, Annotation: player.Annotation{Published: true}})
	return w
}

func (w *fleetWorld) now() float64 { return epoch + float64(w.step)/100 }

func (w *fleetWorld) wallTime() time.Duration { return time.Duration(w.step) * 10 * time.Millisecond }

func (w *fleetWorld) report(r proximity.Report) {
	r.Arrived = w.wallTime().Microseconds() + 1
	w.stage.Report(r, w.wallTime())
}

func (m *fleetMember) connect() {
	m.up = true
	m.core.Up([]*player.Device{m.device}, input.RealServer)
}

func (m *fleetMember) apply(ready *core.Ready, step int) {
	for _, e := range ready.Events {
		if e.Kind == core.Latched {
			m.latchedAt = step
		}
	}
	if ready.LimitsChanged {
		m.limits = ready.Limits
	}
}

func (m *fleetMember) limitOf(rule string) (limit core.Limit, applies bool) {
	for _, limit := range m.limits {
		if limit.Rule == rule {
			return limit, true
		}
	}
	return limit, false
}

// advanceRobot reports ten times a second. Some reconnects are reboots that set the clock back.
func (w *fleetWorld) advanceRobot(r *fleetMember) {
	switch {
	case w.step == r.nextFlip && r.up:
		r.up = false
		r.core.Down()
		r.nextFlip += 10 + w.random.IntN(400)
	case w.step == r.nextFlip:
		if w.random.IntN(3) == 0 {
			r.offset -= 1000
		}
		r.connect()
		r.nextFlip += 300 + w.random.IntN(600)
	case r.up && w.step%10 == 0:
		data := &iface.Position2DData{}
		if w.step >= r.enteredAt {
			data.Pos.Px = 2
		}
		r.core.Arrive(player.Reading{Device: r.device, Subtype: iface.DataPosition2DState, Time: w.now() + r.offset, Payload: data})
	}
}

// advanceButton publishes at uneven gaps. Now and then it is pressed for up to 60 ms, or hangs.
func (w *fleetWorld) advanceButton() {
	if w.step < w.nextPublish {
		return
	}
	w.pressed = w.step > w.pressedAt+2*reaction && w.random.IntN(4) == 0
	field := iface.CustomField{Name: "pressed", Type: iface.CustomBool}
	w.publishedAt = w.step
	switch {
	case w.pressed:
		field.Number = 1
		w.pressedAt = w.step
		w.nextPublish = w.step + 1 + w.random.IntN(6)
	case w.random.IntN(12) == 0:
		w.nextPublish = w.step + 2*(buttonTimeout+reaction)
	default:
		w.nextPublish = w.step + 1 + w.random.IntN(buttonTimeout*4/5)
	}
	w.button.core.Arrive(player.Reading{Device: w.button.device, Subtype: 1, Time: w.now(), Payload: &iface.CustomData{Fields: []iface.CustomField{field}}})
}

func (w *fleetWorld) advance() {
	w.step++
	w.advanceButton()
	w.button.core.Advance(w.now())
	for _, r := range w.robots {
		w.advanceRobot(r)
		r.core.Advance(w.now())
	}
	for f := w.stage.Next(w.wallTime()); f != nil; f = w.stage.Next(w.wallTime()) {
		for _, r := range w.robots {
			r.core.Tick(f, r.clients.Epoch())
			r.clients.Tick(f)
		}
	}
}

// judge returns the first violation in the present step.
func (w *fleetWorld) judge(marks map[string]int) error {
	for place, r := range w.robots {
		_, waits := r.limitOf("lane")
		_, stopped := r.limitOf("button")
		isDue := w.pressedAt > 0 && w.step == w.pressedAt+reaction
		switch {
		case place > 0 && w.step > r.enteredAt+reaction && !waits:
			return fmt.Errorf("%s may drive in the lane of %s", r.name, w.robots[0].name)
		case isDue && r.latchedAt < w.pressedAt:
			return fmt.Errorf("%s has missed the press at step %d", r.name, w.pressedAt)
		case r.latchedAt == w.step && w.step > w.pressedAt+reaction:
			return fmt.Errorf("%s has latched without a press", r.name)
		case w.step > w.publishedAt+buttonTimeout+reaction && !stopped:
			return fmt.Errorf("%s may drive although the button hangs", r.name)
		case isDue && !r.up:
			marks["latched while away"]++
		case !waits && !stopped && w.step > fleetSteps/2:
			marks["the owner drives"]++
		}
	}
	return nil
}

func runFleetSchedules(t *testing.T, first, count uint64) {
	t.Parallel()
	marks := map[string]int{}
	for seed := first; seed < first+count; seed++ {
		w := newFleetWorld(seed)
		for w.step < fleetSteps {
			w.advance()
			if err := w.judge(marks); err != nil {
				t.Errorf("seed %d, step %d: %v", seed, w.step, err)
				break
			}
		}
	}
	if len(marks) < 2 && count >= usualCount {
		t.Errorf("the schedules have reached only %v", marks)
	}
}
