package matrixtest

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
)

// playEvent runs linked brokers with a rule, and two robots that try to drive. Only the test
// publishes what the rule reads.
func playEvent(t *testing.T, text string, play func(*world)) {
	routes := []route{{asks: cruise}, {x: -50, asks: cruise}}
	s := variant("door", changesOnly(switchOf("unread", "on", true)), text).with("", routes)
	rig.Simulate(t, func(t *testing.T) {
		w := newWorld(t, linked, s)
		w.sleepUntil(1)
		play(w)
	})
}

func (w *world) expectSpeed(after float64, robot int, want float64) {
	w.Helper()
	sleep(after)
	if r := w.robots[robot]; r.truth().speed != want {
		w.Fatalf("r%d has the speed %v, want %v: %s", robot, r.truth().speed, want, w.why(r).Summary)
	}
}

func pressed(robot string, value any) callboard.Reading {
	return callboard.Reading{Robot: robot, Fields: map[string]any{"pressed": value}}
}

func ownButtonRule() string {
	return stopRule("own", "custom.pressed") + "robots = ['r0']\n[robot.r0]\ndevice.custom.events = true\n"
}

func TestRefusedEventIsNotUndone(t *testing.T) {
	for _, roams := range []bool{false, true} {
		t.Run(fmt.Sprint("roams=", roams), func(t *testing.T) {
			playEvent(t, ownButtonRule(), func(w *world) {
				host := w.NewHost()
				button := w.connect(func(ctx context.Context, _, address string) (net.Conn, error) {
					if !roams && !strings.Contains(w.brokers[1].URL, address) {
						return nil, net.ErrClosed
					}
					return host.Dial(ctx, address)
				})
				w.Must(button.Publish(w.Context(), pressed("r0", false)))
				w.expectSpeed(2, 0, cruise)
				w.link.Cable.Unplug()
				if button.Publish(w.Context(), pressed("r0", true)) == nil {
					w.Fatal("the press has crossed a cut link")
				}
				w.brokers[1].Kill()
				w.expectSpeed(8, 0, stands)
				w.brokers[1].Start()
				w.link.Cable.Plug()
				w.expectSpeed(20, 0, stands)
				w.Must(button.Publish(w.Context(), pressed("r0", false)))
				w.expectSpeed(2, 0, cruise)
				w.restart(w.brokers[0], (*rig.Broker).Stop)
				w.expectSpeed(15, 0, cruise) // the miss is older than this event
			})
		})
	}
}

func TestOutdatedEventStops(t *testing.T) {
	for name, outdate := range map[string]func(*world, *callboard.Client){
		"invalid": func(w *world, button *callboard.Client) {
			if button.Publish(w.Context(), pressed("r0", strings.Repeat("x", 300))) == nil {
				w.Fatal("an invalid reading was accepted")
			}
		},
		"other-session": func(w *world, _ *callboard.Client) { publishOnce(0, pressed("r0", false)).do(w) },
	} {
		t.Run(name, func(t *testing.T) {
			playEvent(t, ownButtonRule(), func(w *world) {
				button := w.connect(nil)
				w.Must(button.Publish(w.Context(), pressed("r0", false)))
				w.expectSpeed(2, 0, cruise)
				outdate(w, button)
				w.expectSpeed(1.6, 0, stands)
				w.expectSpeed(15, 0, stands)
				w.Must(button.Publish(w.Context(), pressed("r0", false)))
				w.expectSpeed(2, 0, cruise)
			})
		})
	}
}

func TestEventOfAnAwayRobotLatchesItAndOthers(t *testing.T) {
	latches := stopRule("others", `other("r0", custom.pressed)`) + "robots = ['r1']\nlatch = true\n" +
		strings.Replace(ownButtonRule(), "robots =", "latch = true\nrobots =", 1)
	playEvent(t, latches, func(w *world) {
		button := w.connect(nil)
		w.Must(button.Publish(w.Context(), pressed("r0", false)))
		w.expectSpeed(2, 0, cruise)
		w.robots[0].disconnect()
		sleep(1)
		w.Must(button.Publish(w.Context(), pressed("r0", true)))
		w.robots[0].reconnect()
		w.expectSpeed(10, 1, stands)
		w.Must(button.Publish(w.Context(), pressed("r0", false)))
		w.expectSpeed(2, 0, stands)
		w.expectSpeed(2, 1, stands)
	})
}
