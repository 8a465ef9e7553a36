package subscribe_test

import (
	"testing"
	"time"

	"callboard/subscribe"
	"callboard/subscribe/protocol"
	"callboard/subscribe/proximity"
)

func (w *tickWorld) skip(keys ...subscribe.Key) {
	for _, s := range w.sessions {
		s.Skip(keys)
		s.Prime()
	}
}

// step moves robot a to 0 and b to x.
func (w *tickWorld) step(at, x float64) {
	w.send(0, 0, at, 0)
	w.send(1, 0, at, x)
	if at == 0 { // a new stage waits for further robots
		w.wait(500 * time.Millisecond)
	}
}

func TestASkipOfTicks(t *testing.T) {
	w := newTickWorld(t, 2, proximity.Config{}, false)
	w.install(protocol.Subscription{Condition: "historically(nearest.distance < 2, 0.2)", Robots: []string{"a"}, Trigger: "change"})
	for _, at := range []float64{0, 0.1, 0.2, 0.3} {
		w.step(at, 1)
	}
	w.skip(1)
	w.step(0.4, 5)
	w.step(0.5, 5)
	w.skip()
	for _, at := range []float64{0.6, 0.7, 0.8, 0.9} {
		w.step(at, 1)
	}
	w.expect("a 0 false", "a 0.2 true", "a 0.3 false", "a 0.8 true")
}

// argumentLaps counts the laps of the robots that no subscription selects, which only arguments cause.
type argumentLaps map[subscribe.Key]int

func (argumentLaps) Start()    {}
func (argumentLaps) Lap() bool { return true }

func (argumentLaps) SetInstalling(bool) {}

func (laps argumentLaps) Charge(payers []subscribe.Key) {
	for _, key := range payers {
		laps[key]++
	}
}

func TestASkipOfFleetArguments(t *testing.T) {
	w := newTickWorld(t, 2, proximity.Config{}, false)
	spec := protocol.Subscription{Condition: "fleet_max(pose.x) > 0", Robots: []string{"a"}}
	w.install(spec)
	w.install(spec)
	laps := argumentLaps{}
	w.sessions[1].SetMeter(laps)
	w.step(0, 1)
	if laps[1] == 0 || laps[2] != laps[1] {
		t.Errorf("laps by key: %v; want equal shares", laps)
	}
	w.got = nil
	w.skip(1)
	w.step(0.1, 1)
	if len(w.got) != 1 {
		t.Errorf("got %q; want the other user's notification", w.got)
	}
	w.skip(1, 2)
	w.step(0.2, 7)
	if value := w.sessions[1].Histories(); len(value) > 0 {
		t.Errorf("the argument was evaluated for nobody: %+v", value[0].Value)
	}
	w.got = nil
	w.skip(2)
	w.step(0.3, 1)
	if len(w.got) != 1 {
		t.Errorf("got %q; want the resumed user's notification", w.got)
	}
}

func TestAnArgumentClaimsNothingUnseen(t *testing.T) {
	w := newTickWorld(t, 2, proximity.Config{}, false)
	w.install(protocol.Subscription{Condition: "fleet_count(once(!once(pose.x > 5, 0.35))) > 1", Robots: []string{"a"}})
	w.step(0, 7)
	w.skip(1)
	w.step(0.1, 7)
	w.step(0.2, 1)
	w.skip()
	for _, at := range []float64{0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.9} {
		w.step(at, 7)
	}
	w.expect()
}
