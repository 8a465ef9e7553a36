package matrixtest

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	callboard "callboard/clients/go"
)

// connectMovable returns a client of the second broker, and a function that drops its connection
// and leaves it one broker to dial.
func (w *world) connectMovable() (client *callboard.Client, moveTo func(broker int32)) {
	host := w.NewHost()
	var allowed atomic.Int32
	var latest atomic.Pointer[net.Conn]
	allowed.Store(1)
	urls := []string{w.brokers[0].URL, w.brokers[1].URL}
	client = w.connect(func(ctx context.Context, network, address string) (net.Conn, error) {
		if !strings.Contains(urls[allowed.Load()], address) {
			return nil, net.ErrClosed
		}
		conn, err := host.Dial(ctx, address)
		if err == nil {
			latest.Store(&conn)
		}
		return conn, err
	})
	return client, func(broker int32) {
		allowed.Store(broker)
		(*latest.Load()).Close()
	}
}

func TestMissedPressMovesWithItsButton(t *testing.T) {
	for _, name := range []string{"stream/crash", "stream/cut", "events/crash", "events/cut"} {
		isStream := strings.HasPrefix(name, "stream")
		rules := latchOn(`other("button", custom.pressed)`) + "timeout = { custom = 1 }\n[robot.button]\npublished = true\ndevice.custom.period = 0.2\n"
		if !isStream {
			rules = latchOn(`other("button", custom.pressed)`) + quietButtonTable
		}
		t.Run(name, func(t *testing.T) {
			playEvent(t, rules, func(w *world) {
				client, moveTo := w.connectMovable()
				b := button{w, client, "button"}
				b.set(false)
				if isStream {
					w.repeat(0.01, 0.2, func() { _, _ = client.StartPublish(w.Context(), pressed("button", false)) })
				}
				w.wantDriving("at first")
				w.brokers[0].Kill()
				sleep(1)
				b.press(0.1)
				sleep(1)
				var rejoin func()
				if strings.HasSuffix(name, "crash") {
					w.brokers[1].Kill()
					rejoin = func() { w.brokers[1].Start() }
				} else {
					w.link.Cable.Unplug()
					rejoin = w.link.Cable.Plug
				}
				w.brokers[0].Start()
				moveTo(0)
				b.set(false)
				sleep(settlingTime)
				rejoin()
				sleep(settlingTime)
				w.wantLatchedOnce()
			})
		})
	}
}

func TestResentReadingDoesNotHideARefusedOne(t *testing.T) {
	for name, broker := range map[string]int32{"roams": 0, "returns": 1} {
		t.Run(name, func(t *testing.T) {
			playEvent(t, ownButtonRule(), func(w *world) {
				client, moveTo := w.connectMovable()
				w.Must(client.Publish(w.Context(), pressed("r0", false)))
				w.expectSpeed(2, 0, cruise)
				w.link.Cable.Unplug()
				_, err := client.StartPublish(w.Context(), pressed("r0", false))
				w.Must(err)
				refusal, err := client.StartPublish(w.Context(), callboard.Reading{Robot: "r0", Fields: map[string]any{"not a name": true}})
				w.Must(err)
				if <-refusal == nil {
					w.Fatal("the broker accepted a malformed reading")
				}
				moveTo(broker)
				w.link.Cable.Plug()
				w.expectSpeed(8, 0, stands)
				w.Must(client.Publish(w.Context(), pressed("r0", false)))
				w.expectSpeed(2, 0, cruise)
			})
		})
	}
}
