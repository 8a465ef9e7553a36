package robottest

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"callboard/bridge/robots/core"
	"callboard/bridge/robots/judge"
	"callboard/internal/testing/soaktest"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/input"
	"callboard/subscribe/proximity"
)

// comingTopic is a topic of a ROS robot that comes and goes, with a limit on its value.
type comingTopic struct {
	name   string
	steady bool // otherwise it reports changes, and is latched

	device    *player.Device // nil while the broker does not have it open
	isOffered bool           // its publisher runs
	value     float64        // above 0: the robot must stop
	changedAt float64

	heard   float64 // the latest value that has arrived since it was opened; NaN: none
	heardAt float64
	gaps    []float64 // s, between all messages that have arrived
}

// seemsSteady reports whether chance has given its messages four even gaps, so that it may fall silent.
func (t *comingTopic) seemsSteady() bool {
	gaps := slices.Sorted(slices.Values(t.gaps))
	for last := 3; last < len(gaps); last++ {
		if gaps[last] <= 1.5*gaps[last-3] {
			return true
		}
	}
	return false
}

// topicWorld is one ROS robot whose topics appear, close, lose their publishers and get new
// indexes, between reconnects.
type topicWorld struct {
	random      *rand.Rand
	now         float64
	core        *core.Robot
	matcher     *subscribe.Matcher
	book        *core.Rulebook
	rules       []judge.Rule
	base        *player.Device
	topics      []*comingTopic
	isUp        bool
	disturbedAt float64
	marks       map[string]int
}

func newTopicWorld(seed uint64, marks map[string]int) *topicWorld {
	w := &topicWorld{random: rand.New(rand.NewPCG(seed, 4)), marks: marks}
	w.base = &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}, Robot: "r0"}
	w.topics = []*comingTopic{{name: "estop", isOffered: true}, {name: "heat", steady: true, isOffered: true}}
	for _, t := range w.topics {
		w.rules = append(w.rules, judge.Rule{Name: t.name, When: fmt.Sprintf("topic(%q).data > 0", t.name), Limits: true})
	}
	w.rules[1].Timeout = input.MinTimeout // a topic needs some messages to show its rate
	w.book = new(core.Rulebook)
	w.matcher = must(subscribe.New(subscribe.Config{}))
	clock := func() float64 { return epoch + w.now }
	w.core = core.NewLive(core.Config{Name: "r0", Clock: clock, Output: func(*core.Ready) {}})
	w.core.Follow(subscribe.SessionConfig{Robot: "r0", Bare: true, OnlyTicks: true, Clock: clock, Arrival: clock, Report: func(proximity.Report) {}}, w.matcher.NewSession)
	w.setRules(w.rules)
	return w
}

func (w *topicWorld) setRules(rules []judge.Rule) {
	w.book = must(w.book.Revise(w.matcher, rules))
	w.core.SetRules(w.book, func() {})
}

func (w *topicWorld) setUp(up bool) {
	w.isUp = up
	for _, t := range w.topics {
		t.device = nil
	}
	if up {
		w.core.Up([]*player.Device{w.base}, input.RealServer)
		return
	}
	w.core.Down()
	w.random.Shuffle(len(w.topics), func(i, k int) { w.topics[i], w.topics[k] = w.topics[k], w.topics[i] })
}

func (w *topicWorld) open(t *comingTopic, index int) {
	t.device = &player.Device{Addr: player.Addr{Interf: player.InterfaceTopic, Index: uint16(index)}, Robot: "r0"}
	t.device.Annotation.Topic = &player.Topic{Name: "/" + t.name, Namespace: "/", Type: "std_msgs/Float64", Encoding: "ros1", Definition: "float64 data"}
	t.heard = math.NaN()
	w.core.Known(t.device)
	if !t.steady {
		w.send(t, t.changedAt)
	}
}

// close removes a topic's rule, for which a broker closes the topic, and adds the rule again.
func (w *topicWorld) close(t *comingTopic) {
	w.setRules(slices.DeleteFunc(slices.Clone(w.rules), func(r judge.Rule) bool { return r.Name == t.name }))
	defer w.setRules(w.rules)
	closed := *t.device
	closed.Annotation.Topic = nil
	t.device = nil
	w.core.Known(&closed)
	w.marks["closed"]++
}

func (w *topicWorld) send(t *comingTopic, stamp float64) {
	if t.device == nil || !t.isOffered {
		return
	}
	data := binary.LittleEndian.AppendUint64(nil, math.Float64bits(t.value))
	w.core.Arrive(player.Reading{Device: t.device, Subtype: iface.DataTopicMessage, Time: 5000 + stamp, Payload: &iface.TopicData{Data: data}})
	t.heard = t.value
	t.gaps = append(t.gaps, w.now-t.heardAt)
	t.heardAt = w.now
}

// happens reports whether a fault begins or ends now. After faultsEnd, all faults end.
func (w *topicWorld) happens(isFaulty bool, every float64) bool {
	happens := w.now < faultsEnd && w.random.Float64() < period/every || w.now >= faultsEnd && isFaulty
	if happens {
		w.disturbedAt = w.now
	}
	return happens
}

func (w *topicWorld) advance() {
	if w.happens(!w.isUp, 8) || !w.isUp && w.happens(true, 1) {
		w.setUp(!w.isUp)
	}
	if w.isUp {
		w.core.Arrive(player.Reading{Device: w.base, Subtype: iface.DataPosition2DState, Time: 5000 + w.now, Payload: &iface.Position2DData{}})
	}
	for i, t := range w.topics {
		switch {
		case !w.isUp:
		case t.device == nil && w.happens(true, 0.5):
			w.open(t, i)
		case t.device != nil && w.happens(false, 10):
			w.close(t)
		}
		changes := w.happens(t.value > 0, 6)
		if changes {
			t.value = 1 - t.value
		}
		if w.happens(!t.isOffered, 6) {
			t.isOffered = !t.isOffered
			changes = true
		}
		if changes {
			t.changedAt = w.now
		}
		if changes || t.steady {
			w.send(t, w.now)
		}
	}
	w.core.Flush()
	w.core.Advance(epoch + w.now)
}

// check: a rule is clear only by a current message of its own topic, and is clear again after the faults.
func (w *topicWorld) check() error {
	for _, t := range w.topics {
		rule := 0
		if t.steady {
			rule = 1
		}
		state := w.core.Statuses()[rule].State
		isClear := state == judge.State{}
		isCurrent := t.device != nil && (!t.steady || w.now-t.heardAt <= oldestScan)
		switch {
		case isClear && (!isCurrent || t.heard != 0):
			return fmt.Errorf("at %.1f s: the rule is clear, but its topic is %+v", w.now, *t)
		case !t.steady && state.Lack.Cause == condition.Silent && t.seemsSteady():
			w.marks["events in a rhythm"]++
		case !isClear && w.now > max(faultsEnd, w.disturbedAt)+recovery:
			return fmt.Errorf("at %.1f s: the rule on %s has not recovered: %+v", w.now, t.name, state)
		case state.Blind():
			w.marks["blind"]++
		}
	}
	return nil
}

func TestSchedulesOfTopics(t *testing.T) {
	first := soaktest.FirstSeed(t)
	marks := map[string]int{}
	for i := range number(t, "CALLBOARD_SOAK", usualCount) {
		w := newTopicWorld(first+i, marks)
		for tick := 1; w.now < duration; tick++ {
			w.now = float64(tick) * period
			w.advance()
			if err := w.check(); err != nil {
				t.Fatalf("seed %d: %v", first+i, err)
			}
		}
	}
	if marks["closed"] == 0 || marks["blind"] == 0 {
		t.Errorf("the schedules reached only %v", marks)
	}
}
