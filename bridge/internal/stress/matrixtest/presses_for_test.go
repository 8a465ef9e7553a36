package matrixtest

import (
	"os"
	"strings"
	"testing"

	"callboard/internal/testing/rig"
)

func playSlowLatch(t *testing.T, play func(*world, button)) {
	playButton(t, linked, "button", latchOn(`other("button", custom.pressed)`)+"for = 3\n"+quietButtonTable, play)
}

func TestSlowLatchAfterACrashDuringThePress(t *testing.T) {
	playSlowLatch(t, func(w *world, b button) {
		b.set(true)
		sleep(1)
		w.brokers[0].Kill()
		sleep(4)
		b.set(false)
		w.brokers[0].Start()
		w.wantLatchedOnce()
	})
}

func TestSlowLatchStaysReleased(t *testing.T) {
	playSlowLatch(t, func(w *world, b button) {
		b.set(true)
		sleep(4)
		for _, r := range w.robots {
			w.send(r, "release")
		}
		sleep(1)
		w.restart(w.brokers[0], func(broker *rig.Broker) {
			broker.Kill()
			b.set(false)
		})
		w.wantDriving("after the press")
	})
}

func TestSlowLatchIgnoresBounces(t *testing.T) {
	playSlowLatch(t, func(w *world, b button) {
		for bounces := range 4 {
			b.set(true)
			sleep(0.5)
			for range bounces {
				b.set(false)
				b.set(true)
			}
			sleep(0.5)
			b.set(false)
			w.wantDriving("after a short press")
		}
	})
}

func TestLatchThatReturnsIgnoresAnOldPress(t *testing.T) {
	rule := latchOn(`other("button", custom.pressed)`)
	playButton(t, one, "button", rule+quietButtonTable, func(w *world, b button) {
		broker := w.brokers[0]
		text, err := os.ReadFile(broker.File)
		w.Must(err)
		b.set(true)
		sleep(1)
		w.Must(os.WriteFile(broker.File, []byte(strings.Replace(string(text), rule, "", 1)), 0o600))
		broker.Reload()
		b.set(false)
		for _, r := range w.robots {
			w.send(r, "release")
		}
		w.wantDriving("without the rule")
		w.Must(os.WriteFile(broker.File, text, 0o600))
		broker.Reload()
		sleep(0.001)
		b.set(false)
		w.wantDriving("with the rule again")
	})
}
