package matrixtest

import (
	"os"
	"strings"
	"testing"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
)

func latchOn(when string) string {
	return stopRule("stop-all", when) + "robots = ['r*']\nlatch = true\n"
}

const quietButtonTable = "[robot.button]\npublished = true\ndevice.custom.events = true\n"

// button reports only changes.
type button struct {
	world  *world
	client *callboard.Client
	robot  string
}

func (b button) set(isPressed bool) {
	fields := map[string]any{"pressed": isPressed, "level": 0}
	if isPressed {
		fields["level"] = 5
	}
	b.world.Must(b.client.Publish(b.world.Context(), callboard.Reading{Robot: b.robot, Fields: fields}))
}

func (b button) press(seconds float64) {
	b.set(true)
	sleep(seconds)
	b.set(false)
}

// playButton runs two robots that drive, and a button that is published on a robot.
func playButton(t *testing.T, top topology, robot, rules string, play func(*world, button)) {
	s := variant("stop-all", switchOf("bystander", "other", false), rules).with("presses", []route{{asks: cruise}, {asks: cruise}})
	rig.Simulate(t, func(t *testing.T) {
		w := newWorld(t, top, s)
		b := button{w, w.connect(nil), robot}
		b.set(false)
		w.wantDriving("at first")
		play(w, b)
	})
}

const settlingTime = 10 // s

func (w *world) wantDriving(when string) {
	sleep(settlingTime)
	for _, r := range w.robots {
		if r.truth().speed != cruise {
			w.Fatalf("%s, %s stands: %s", when, r.truth().name, w.why(r).Summary)
		}
	}
}

// wantLatchedOnce checks that the robots stand until a release, and that no restart latches them again.
func (w *world) wantLatchedOnce() {
	sleep(settlingTime)
	for _, r := range w.robots {
		if r.truth().speed != 0 {
			w.Fatalf("%s drives after a press", r.truth().name)
		}
		w.send(r, "release")
	}
	w.wantDriving("after the release")
	for _, b := range w.brokers {
		w.restart(b, (*rig.Broker).Kill)
		w.wantDriving("after the release and a crash")
	}
}

func TestPressWhileThePlayerLinkIsDown(t *testing.T) {
	const declared = "[robot.r0]\ndevice.custom.events = true\n"
	for name, rules := range map[string]string{
		"declared":   latchOn(`other("r0", custom.pressed)`) + declared,
		"undeclared": latchOn(`fleet_count(custom.pressed, "r0") > 0`),
		"number":     latchOn(`other("r0", custom.level) > 3`) + declared,
	} {
		for _, top := range []topology{one, linked, pair} {
			t.Run(name+"/"+string(top), func(t *testing.T) {
				playButton(t, top, "r0", rules, func(w *world, b button) {
					w.robots[0].disconnect()
					sleep(2)
					b.set(false)
					w.robots[0].reconnect()
					w.wantDriving("without a press")
					w.robots[0].disconnect()
					sleep(2)
					b.press(0.01)
					sleep(2)
					w.robots[0].reconnect()
					w.wantLatchedOnce()
				})
			})
		}
	}
}

func TestPressWhileABrokerIsDown(t *testing.T) {
	rule := latchOn(`other("button", custom.pressed)`)
	for name, meanwhile := range map[string]func(*world){
		"for long":      func(*world) { sleep(60) },
		"other crashes": func(w *world) { w.restart(w.brokers[1], (*rig.Broker).Kill) },
	} {
		t.Run(name, func(t *testing.T) {
			playButton(t, linked, "button", rule+quietButtonTable, func(w *world, b button) {
				w.brokers[0].Stop()
				sleep(1)
				b.press(0.01)
				sleep(1)
				meanwhile(w)
				travel := w.robots[0].truth().travel
				w.brokers[0].Start()
				sleep(settlingTime)
				if moved := w.robots[0].truth().travel - travel; moved != 0 {
					w.Errorf("r0 has moved by %g m", moved)
				}
				w.wantLatchedOnce()
			})
		})
	}
}

func TestMissedPressObeysFor(t *testing.T) {
	rules := latchOn(`other("button", custom.pressed)`) + "for = 1\n" + quietButtonTable
	playButton(t, linked, "button", rules, func(w *world, b button) {
		miss := func(lengths ...float64) {
			w.brokers[0].Stop()
			for _, seconds := range lengths {
				sleep(3)
				b.press(seconds)
			}
			w.brokers[0].Start()
		}
		miss(0.3)
		w.wantDriving("after a short press")
		miss(2, 0.3)
		w.wantLatchedOnce()
	})
}

func TestMissedPressAtABrokerWithoutTheRule(t *testing.T) {
	rule := latchOn(`other("button", custom.pressed)`)
	playButton(t, linked, "button", rule+quietButtonTable, func(w *world, b button) {
		host := w.brokers[1]
		text, err := os.ReadFile(host.File)
		w.Must(err)
		w.Must(os.WriteFile(host.File, []byte(strings.Replace(string(text), rule, "", 1)), 0o600))
		host.Reload()
		w.brokers[0].Stop()
		sleep(60)
		b.press(0.3)
		w.brokers[0].Start()
		w.Must(os.WriteFile(host.File, text, 0o600))
		host.Reload()
		sleep(settlingTime)
		if w.robots[0].truth().speed != 0 {
			w.Errorf("r0 drives after a press")
		}
		w.send(w.robots[0], "release")
		w.wantDriving("with a rule that is newer than the press")
	})
}

func TestReleaseDuringAPressLasts(t *testing.T) {
	for _, top := range []topology{linked, pair} {
		playButton(t, top, "button", latchOn(`other("button", custom.pressed)`)+quietButtonTable, func(w *world, b button) {
			b.set(true)
			sleep(1)
			for _, r := range w.robots {
				w.send(r, "release")
			}
			b.set(false)
			w.wantDriving("after the press")
			b.press(0.5)
			w.wantLatchedOnce()
		})
	}
}

func TestDeclaredRobotIsListedAsAwaited(t *testing.T) {
	playButton(t, linked, "r0", quietButtonTable, func(w *world, b button) {
		want := func(state, cause string) {
			for _, broker := range w.brokers {
				var list []struct{ Robot, State, Error string }
				w.Must(w.GetJSON(broker.URL+"/api/robots", &list))
				if len(list) != 4 || list[0].Robot != "button" || list[0].State != state || !strings.HasPrefix(list[0].Error, cause) {
					w.Errorf("want the button once, and %s: %+v", state, list)
				}
			}
		}
		want("away", "awaited")
		if answer := w.whyNamed("button"); !strings.HasPrefix(answer.Summary, "button is absent: it is declared") {
			w.Errorf("why button: %+v", answer)
		}
		b.robot = "button"
		b.set(false)
		want("up", "")
	})
}

func TestPressDuringALongCut(t *testing.T) {
	playButton(t, linked, "button", latchOn(`other("button", custom.pressed)`)+quietButtonTable, func(w *world, b button) {
		w.link.Cable.Unplug()
		sleep(30)
		b.press(0.3)
		sleep(30)
		w.link.Cable.Plug()
		sleep(settlingTime)
		w.wantLatchedOnce()
	})
}
