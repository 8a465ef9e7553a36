package matrixtest

import (
	"fmt"
	"os"
	"testing"

	"github.com/gorilla/websocket"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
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

func TestUnconfirmedReadingBesideAReceiptDoesNotOpenTheDoor(t *testing.T) {
	playDoor(t, one, func(w *world, door *callboard.Client) {
		w.Must(door.Publish(w.Context(), doorReading(true)))
		w.Must(door.Publish(w.Context(), callboard.Reading{Robot: "door", Interface: "power", Fields: map[string]any{"volts": 12}}))
		w.expectSpeed(3, 0, creep)
		restore := w.backUp()
		w.Must(door.PublishUnconfirmed(w.Context(), doorReading(false)))
		w.expectSpeed(3, 0, stands)
		restore()
		w.expectStandstill(10)
	})
}

// greet attaches a program without a library to the first broker.
func (w *world) greet(hello string) (session string, send func(string)) {
	conn, _, err := w.NewHost().WebSocket("callboard.v1").Dial(w.brokers[0].WebSocketURL(), nil)
	w.Must(err)
	w.Cleanup(func() { conn.Close() })
	send = func(text string) { w.Must(conn.WriteMessage(websocket.TextMessage, []byte(text))) }
	send(hello)
	var welcome struct{ Session string }
	w.Must(conn.ReadJSON(&welcome))
	go func() {
		for {
			if _, _, err := conn.ReadMessage(); err != nil {
				return
			}
		}
	}()
	return welcome.Session, send
}

// After a bad_message, a library of release 0.7 names only its later readings. A newer one marks the earlier ones.
func TestDoorEventAfterABadMessage(t *testing.T) {
	const (
		publish = `{"op":"publish","publisher":"p","id":"%d","robot":%q,"interface":%q,"reading":%s}`
		hello   = `{"op":"hello","client":"door","session":%q,"publisher":"p","published":%s}`
	)
	for name, c := range map[string]struct {
		other     string // the robot of the second reading
		published string
		isBackup  bool // from before a third reading, which closes the door
	}{
		"complete":          {other: "door", published: `["1","2"]`},
		"0.7":               {other: "door", published: `["2"]`},
		"0.7 other robot":   {other: "oven", published: `["2"]`},
		"0.7 backup":        {other: "oven", published: `["2","3"]`, isBackup: true},
		"marked":            {other: "door", published: `["?1","?2","~all"]`},
		"marked and stream": {other: "door", published: `["?1","~all"]`},
		"marked backup":     {other: "door", published: `["?3","?2","~all"]`, isBackup: true},
	} {
		t.Run(name, func(t *testing.T) {
			playDoor(t, one, func(w *world, _ *callboard.Client) {
				session, send := w.greet(`{"op":"hello","client":"door"}`)
				send(fmt.Sprintf(publish, 1, "door", "custom", `{"open":true}`))
				send(fmt.Sprintf(publish, 9, c.other, "power", `true`))
				send(fmt.Sprintf(publish, 2, c.other, "power", `{"volts":12}`))
				w.expectSpeed(3, 0, creep)
				restart := w.backUp()
				if c.isBackup {
					send(fmt.Sprintf(publish, 3, "door", "custom", `{"open":false}`))
					w.expectSpeed(3, 0, stands)
				}
				restart()
				w.greet(fmt.Sprintf(hello, session, c.published))
				if c.isBackup {
					w.expectStandstill(10)
				} else {
					w.expectSpeed(8, 0, creep)
				}
			})
		})
	}
}
