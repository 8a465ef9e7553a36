package subscribe_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
	"callboard/subscribe/proximity"
)

// liveWorld has two live robots, and ticks have begun. Robot a has a client with two alarms, of
// which one selects the distance to b.
type liveWorld struct {
	*tickWorld
	change *subscribe.Change
}

func newLiveWorld(t *testing.T) *liveWorld {
	w := &liveWorld{tickWorld: newTickWorld(t, 0, proximity.Config{}, false)}
	for _, name := range []string{"a", "b"} {
		s := w.matcher.NewSession(subscribe.SessionConfig{
			Robot: name, Live: true, Arrival: func() float64 { return w.now.Seconds() },
			Report: func(r proximity.Report) { w.stage.Report(r, w.now) },
			Emit: func(m *subscribe.Matched) {
				for _, match := range m.Matches[0].Subscriptions {
					w.got = append(w.got, fmt.Sprint(match.ID, " ", m.Time, string(match.Values)))
				}
			},
		})
		s.Up(tickDevices[:2])
		w.sessions = append(w.sessions, s)
	}
	var subs []*subscribe.Subscription
	for id, selected := range map[string]map[string]string{"plain": {"r": "laser.min"}, "across": {"d": "nearest.distance", "r": "laser.min"}} {
		sub, problem := w.matcher.Compile(protocol.Subscription{ID: id, Robots: []string{"a"}, Condition: "laser.min < 2", Select: selected})
		if problem != nil {
			t.Fatal(problem)
		}
		subs = append(subs, sub)
	}
	w.change = w.matcher.Prepare([]subscribe.Set{{Key: 1, Subscriptions: subs}})
	w.change.Publish()
	for step := range 10 {
		w.wait(proximity.Config{}.WithDefaults().Tick)
		w.stepA(float64(step)/10, 0, 5)
		w.send(1, 0, float64(step)/10, 8)
	}
	return w
}

func (w *liveWorld) stepA(at, x, scan float64) {
	w.send(0, 0, at, x)
	w.send(0, 1, at, scan)
	w.sessions[0].Flush()
}

// expectNow is expect without letting time pass.
func (w *liveWorld) expectNow(want ...string) {
	w.t.Helper()
	if diff := cmp.Diff(want, w.got); diff != "" {
		w.t.Fatalf("notifications (-want +got):\n%s", diff)
	}
	w.got = nil
}

func TestOnlyTheMatchThatSelectsATickWaitsForIt(t *testing.T) {
	w := newLiveWorld(t)
	w.stepA(1, 1, 1.5)
	w.stepA(1.1, 2, 1)
	w.expectNow(`plain 1{"r":1.5}`, `plain 1.1{"r":1}`)
	w.send(1, 0, 1, 7)
	w.expectNow(`across 1{"d":6,"r":1.5}`)
	w.send(1, 0, 1.1, 6)
	w.expectNow(`across 1.1{"d":4,"r":1}`)
}

func TestMatchAfterItsTickDoesNotWait(t *testing.T) {
	w := newLiveWorld(t)
	w.send(1, 0, 1, 7)
	w.stepA(1, 1, 1.5)
	w.expectNow(`plain 1{"r":1.5}`, `across 1{"d":6,"r":1.5}`)
}

func TestMatchOutlivesItsTick(t *testing.T) {
	for name, end := range map[string]func(*liveWorld){
		"the robot goes away":   func(w *liveWorld) { w.sessions[0].Down() },
		"the input ends":        func(w *liveWorld) { w.sessions[0].EmitPostponed() },
		"the subscription ends": func(w *liveWorld) { w.matcher.Install(1, nil); w.sessions[0].Prime() },
		"the ticks stall":       func(w *liveWorld) { w.sessions[0].Review(w.now.Seconds() + 2) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newLiveWorld(t)
			w.stepA(1, 1, 1.5)
			w.sessions[0].Review(w.now.Seconds() + 1)
			w.expectNow(`plain 1{"r":1.5}`)
			end(w)
			w.expectNow(`across 1{"d":null,"r":1.5}`)
		})
	}
}

func TestWorldThatPausesBetweenTicksGivesTheEarlierOne(t *testing.T) {
	w := newLiveWorld(t)
	w.stepA(0.95, 1, 1.5)
	w.sessions[0].Review(w.now.Seconds() + 2)
	w.expectNow(`plain 0.95{"r":1.5}`, `across 0.95{"d":8,"r":1.5}`)
}

func TestStandbySendsOnlyTheMatchesThatStillWaited(t *testing.T) {
	w := newLiveWorld(t)
	w.sessions[0].Shadow(w.change)
	w.stepA(1, 1, 1.5)
	w.stepA(1.1, 2, 1)
	w.send(1, 0, 1, 7)
	w.sessions[0].Alone()
	w.send(1, 0, 1.1, 6)
	w.expectNow(`across 1.1{"d":4,"r":1}`)
}

func TestSelectionAtATickReadsTheScannerThatMatched(t *testing.T) {
	w := newTickWorld(t, 2, proximity.Config{}, true)
	w.install(protocol.Subscription{Robots: []string{"a"}, Condition: "laser.min < 2", Select: map[string]string{"v": "nearest.distance - laser.min"}})
	for device, value := range []float64{0, 5, 1} {
		w.send(0, device, 1, value)
	}
	w.send(1, 0, 1, 8)
	w.expect(`a 1{"v":7}`)
}

func TestStandbyLeavesExpiryToTheActive(t *testing.T) {
	w := newLiveWorld(t)
	w.sessions[0].Shadow(w.change)
	w.stepA(1, 1, 1.5)
	w.stepA(1.1, 2, 1)
	w.sessions[0].Review(w.now.Seconds() + 60)
	w.sessions[0].KeepHeld(1)
	w.sessions[0].Alone()
	w.sessions[0].EmitPostponed()
	w.expectNow(`across 1.1{"d":null,"r":1}`)
}

// publish sends a scan of a second, published scanner.
func (w *liveWorld) publish(at, scan float64) {
	scanner := *tickDevices[2]
	scanner.Annotation.Published = true
	w.sessions[0].Changed(&scanner)
	w.sessions[0].Arrive(player.Reading{Device: &scanner, Subtype: 1, Time: at, Payload: halfCircle(float32(scan))})
}

func TestMatchOfAPublishedReadingDoesNotWait(t *testing.T) {
	w := newLiveWorld(t)
	w.publish(1, 1.5)
	w.expectNow(`plain 1{"r":1.5}`, `across 1{"d":8,"r":1.5}`)
}

func TestRepeatedReadingNeitherMatchesNorDropsAHeldMatch(t *testing.T) {
	w := newLiveWorld(t)
	w.stepA(1, 1, 1.5)
	w.sessions[0].SetRepeating(true)
	w.publish(1, 1)
	w.send(1, 0, 1, 7)
	w.expectNow(`plain 1{"r":1.5}`, `across 1{"d":6,"r":1.5}`)
}

func TestMatchOfABacklogGetsNoLaterTick(t *testing.T) {
	w := newLiveWorld(t)
	for step := 10; step <= 40; step++ {
		w.send(0, 0, float64(step)/10, 1)
		w.send(1, 0, float64(step)/10, 7)
	}
	w.send(0, 1, 1, 1.5)
	w.sessions[0].Flush()
	w.expectNow(`plain 1{"r":1.5}`, `across 1{"d":null,"r":1.5}`)
}
