package matrixtest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
)

func sharedButtonRule(timing string) string {
	return stopRule("all", `other("button", custom.pressed)`) + "robots = ['r*']\n[robot.button]\npublished = true\ndevice.custom." + timing + "\n"
}

func (w *world) expectReason(want string) {
	w.Helper()
	if answer := fmt.Sprint(w.why(w.robots[0]).Reasons); !strings.Contains(answer, want) {
		w.Errorf("why lacks %q: %s", want, answer)
	}
}

func TestQuietButtonLeavesItsBroker(t *testing.T) {
	for name, end := range map[string]func(*rig.Broker){"crash": (*rig.Broker).Kill, "shutdown": (*rig.Broker).Stop} {
		t.Run(name, func(t *testing.T) {
			playEvent(t, sharedButtonRule("events = true"), func(w *world) {
				button := w.connect(nil)
				w.Must(button.Publish(w.Context(), pressed("button", false)))
				w.expectSpeed(30, 0, cruise)
				end(w.brokers[1])
				w.expectSpeed(8, 0, cruise)
				w.Must(button.Publish(w.Context(), pressed("button", true)))
				w.expectSpeed(1, 0, stands)
				w.brokers[1].Start()
				for range 40 {
					w.expectSpeed(0.25, 1, stands) // its broker has stored the older event
				}
				w.Must(button.Publish(w.Context(), pressed("button", false)))
				w.expectSpeed(2, 1, cruise)
				end(w.brokers[0])
				w.expectSpeed(8, 1, cruise)
			})
		})
	}
}

func TestOutdatedEventDoesNotMove(t *testing.T) {
	for name, outdate := range map[string]func(*world, *callboard.Client){
		"unshared-press": func(w *world, button *callboard.Client) {
			w.link.Cable.Unplug()
			w.Must(button.Publish(w.Context(), pressed("button", true)))
		},
		"unconfirmed-press": func(w *world, button *callboard.Client) {
			w.Must(button.PublishUnconfirmed(w.Context(), pressed("button", true)))
		},
		"other-program": func(w *world, _ *callboard.Client) {
			w.Must(w.connect(nil).Publish(w.Context(), pressed("button", true)))
		},
		"exited": func(_ *world, button *callboard.Client) { button.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			playEvent(t, sharedButtonRule("events = true"), func(w *world) {
				button := w.connect(nil)
				w.Must(button.Publish(w.Context(), pressed("button", false)))
				w.expectSpeed(2, 0, cruise)
				outdate(w, button)
				w.brokers[1].Kill()
				w.expectSpeed(12, 0, stands)
				w.expectReason("Broker b1 has button, and is unreachable")
				w.Must(w.connect(nil).Publish(w.Context(), pressed("button", false)))
				w.expectSpeed(5, 0, cruise)
			})
		})
	}
}

func TestStreamReadingDoesNotMove(t *testing.T) {
	playEvent(t, sharedButtonRule("period = 10"), func(w *world) {
		w.Must(w.connect(nil).Publish(w.Context(), pressed("button", false)))
		w.expectSpeed(2, 0, cruise)
		w.brokers[1].Kill()
		w.expectSpeed(10, 0, stands)
	})
}

func TestRestartBesideAnUnreachableBroker(t *testing.T) {
	for _, vouches := range []bool{true, false} {
		t.Run(fmt.Sprint("vouches=", vouches), func(t *testing.T) {
			playEvent(t, ownButtonRule(), func(w *world) {
				button := w.connect(nil)
				for i := 0; !vouches && i < 256; i++ { // a hello names no more devices than these
					if button.Publish(w.Context(), pressed(fmt.Sprint("oven", i), func() {})) == nil {
						w.Fatal("a function was published")
					}
				}
				for range 2 {
					w.Must(button.Publish(w.Context(), pressed("r0", false)))
				}
				w.expectSpeed(2, 0, cruise)
				w.brokers[1].Kill()
				w.expectSpeed(8, 0, cruise)
				w.restart(w.brokers[0], (*rig.Broker).Stop)
				if vouches {
					w.expectSpeed(10, 0, cruise)
					return
				}
				w.expectSpeed(10, 0, stands)
				w.expectReason("Start or reconnect b1")
			})
		})
	}
}

func TestPressThatTheLibraryRejectsOutdatesTheEvent(t *testing.T) {
	for name, press := range map[string]callboard.Reading{
		"value":     pressed("r0", func() {}),
		"interface": {Robot: "r0", Interface: "costum"},
		"empty":     {},
		"unqueued":  pressed("r0", true),
	} {
		t.Run(name, func(t *testing.T) {
			playEvent(t, ownButtonRule(), func(w *world) {
				button := w.connect(nil)
				w.Must(button.Publish(w.Context(), pressed("r0", false)))
				w.expectSpeed(2, 0, cruise)
				ended, cancel := context.WithCancel(w.Context())
				cancel()
				if button.Publish(ended, press) == nil {
					w.Fatal("the press was published")
				}
				w.expectSpeed(0.8, 0, stands)
				w.Must(button.Publish(w.Context(), pressed("r0", false)))
				w.expectSpeed(2, 0, cruise)
			})
		})
	}
}

// connectRaw returns a function that sends messages without a library's checks.
func (w *world) connectRaw() (send func(string)) {
	conn, _, err := w.NewHost().WebSocket("callboard.v1").Dial(w.brokers[1].WebSocketURL(), nil)
	w.Must(err)
	w.Cleanup(func() { conn.Close() })
	go func() {
		for {
			if _, _, err := conn.ReadMessage(); err != nil {
				return
			}
		}
	}()
	return func(text string) { w.Must(conn.WriteMessage(websocket.TextMessage, []byte(text))) }
}

func TestMalformedPressOutdatesTheEvent(t *testing.T) {
	const released = `{"op":"publish","id":"%d","robot":"r0","interface":"custom","reading":{"pressed":false}}`
	for name, fields := range map[string]string{
		"time":      `"interface":"custom","time":-1,"reading":{"pressed":true}`,
		"reading":   `"interface":"custom","reading":true`,
		"interface": `"interface":"costum","reading":{"pressed":true}`,
		"syntax":    `"interface":"custom","reading":{"pressed":True}`,
	} {
		t.Run(name, func(t *testing.T) {
			playEvent(t, ownButtonRule(), func(w *world) {
				send := w.connectRaw()
				send(`{"op":"hello"}`)
				send(fmt.Sprintf(released, 1))
				send(`{"op":"publish","robot":"oven","interface":"custom"}`)
				w.expectSpeed(2, 0, cruise)
				send(`{"op":"publish","robot":"r0",` + fields + "}")
				w.expectSpeed(0.8, 0, stands)
				w.expectReason("was refused")
				send(fmt.Sprintf(released, 2))
				w.expectSpeed(15, 0, cruise) // the miss does not silence its replacement
			})
		})
	}
}

func TestForbiddenPressOutdatesTheEvent(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		const secret = "0123456789abcdef0123456789abcdef"
		r := rig.Of(t)
		secretFile := filepath.Join(t.TempDir(), "token")
		r.Must(os.WriteFile(secretFile, []byte(secret), 0o600))
		robot := &rig.Robot{}
		token := fmt.Sprintf("[[token]]\nname = 'lab'\nsecret_file = %q\nmay = ['command', 'publish']\n", secretFile)
		file := r.Configure("b0", r.Player(robot).Table("r0")+ownButtonRule()+token)
		broker := r.Serve(file)
		button, err := r.Connect(r.Context(), callboard.Config{Brokers: []string{broker.URL}, Token: secret})
		r.Must(err)
		defer button.Close()
		expectSpeed := func(want float64) {
			t.Helper()
			sleep(3)
			err := rig.Drive(button, "r0", cruise, time.Second)
			sleep(0.2)
			if robot.Speed() != want {
				t.Fatalf("the speed is %v, want %v; the command gave %v", robot.Speed(), want, err)
			}
		}
		sleep(1)
		r.Must(button.Publish(r.Context(), pressed("r0", false)))
		expectSpeed(cruise)
		r.Edit(file, ", 'publish'", "")
		broker.Reload()
		sleep(3)
		if button.Publish(r.Context(), pressed("r0", true)) == nil {
			t.Fatal("the press was allowed")
		}
		expectSpeed(stands)
	})
}
