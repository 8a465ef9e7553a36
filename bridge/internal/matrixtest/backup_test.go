package matrixtest

import (
	"fmt"
	"os"
	"testing"

	"callboard/bridge/internal/rig"
	callboard "callboard/clients/go"
)

// playDoor runs a robot that creeps through the zone of the manual's door.
func playDoor(t *testing.T, top topology, play func(w *world, door *callboard.Client)) {
	unread := changesOnly(switchOf("unread", "on", true))
	s := setup{recipe: "door", input: program, publishes: unread}.with("", []route{{x: 1.5, asks: creep}})
	rig.Simulate(t, func(t *testing.T) {
		w := newWorld(t, top, s)
		w.sleepUntil(1)
		play(w, w.connect(nil))
	})
}

func doorReading(isOpen bool) callboard.Reading {
	return callboard.Reading{Robot: "door", Fields: map[string]any{"open": isOpen}}
}

// backUp copies the data of all brokers, and returns a function that restarts them from the copies.
func (w *world) backUp() (restore func()) {
	var copies []string
	for i, b := range w.brokers {
		copies = append(copies, w.TempDir())
		w.Must(os.CopyFS(copies[i], os.DirFS(b.DataDir())))
	}
	return func() {
		for i, b := range w.brokers {
			b.Stop()
			w.Must(os.RemoveAll(b.DataDir()))
			w.Must(os.CopyFS(b.DataDir(), os.DirFS(copies[i])))
		}
		for _, b := range w.brokers {
			b.Start()
		}
	}
}

// expectStandstill checks that the first robot does not move for some s.
func (w *world) expectStandstill(seconds float64) {
	w.Helper()
	r := w.robots[0]
	before := r.truth().travel
	sleep(seconds)
	if travel := r.truth().travel - before; travel != 0 {
		w.Fatalf("the robot has moved %.3f m: %s", travel, w.why(r).Summary)
	}
}

func TestRestoredBackupDoesNotOpenTheDoor(t *testing.T) {
	for _, top := range []topology{one, linked} {
		for _, isConfirmed := range []bool{true, false} {
			t.Run(fmt.Sprint(top, "/confirmed=", isConfirmed), func(t *testing.T) {
				playDoor(t, top, func(w *world, door *callboard.Client) {
					w.Must(door.Publish(w.Context(), doorReading(true)))
					w.expectSpeed(3, 0, creep)
					restore := w.backUp()
					if isConfirmed {
						w.Must(door.Publish(w.Context(), doorReading(false)))
					} else {
						w.Must(door.PublishUnconfirmed(w.Context(), doorReading(false)))
					}
					w.expectSpeed(3, 0, stands)
					restore()
					w.expectStandstill(20)
					w.restart(w.brokers[0], (*rig.Broker).Kill)
					w.expectStandstill(10)
					w.Must(door.Publish(w.Context(), doorReading(true)))
					w.expectSpeed(3, 0, creep)
				})
			})
		}
	}
}

func TestCurrentBackupKeepsTheDoorOpen(t *testing.T) {
	playDoor(t, one, func(w *world, door *callboard.Client) {
		w.Must(door.Publish(w.Context(), doorReading(true)))
		w.expectSpeed(3, 0, creep)
		w.backUp()()
		w.expectSpeed(8, 0, creep)
	})
}

func TestCrashAfterARepeatedEventKeepsTheDoorOpen(t *testing.T) {
	playDoor(t, one, func(w *world, door *callboard.Client) {
		w.Must(door.Publish(w.Context(), doorReading(true)))
		w.expectSpeed(3, 0, creep)
		w.Must(door.Publish(w.Context(), doorReading(true)))
		w.restart(w.brokers[0], (*rig.Broker).Kill)
		w.expectSpeed(8, 0, creep)
	})
}

func TestReceiptOfAnotherDeviceDoesNotOpenTheDoor(t *testing.T) {
	playDoor(t, one, func(w *world, door *callboard.Client) {
		w.Must(door.Publish(w.Context(), doorReading(true)))
		w.Must(door.Publish(w.Context(), callboard.Reading{Robot: "door", Interface: "power", Fields: map[string]any{"volts": 12}}))
		w.expectSpeed(3, 0, creep)
		restore := w.backUp()
		w.Must(door.Publish(w.Context(), doorReading(false)))
		w.expectSpeed(3, 0, stands)
		restore()
		w.expectStandstill(10)
	})
}
