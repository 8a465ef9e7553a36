package overlay

import (
	"testing"

	"callboard/bridge/overlay/api"
)

// TestLatestIsNew: a reader that takes 200 ms a reading, of devices at 100 Hz,
// gets no old ones: each is at most two of its periods old when it has been read,
// for each device.
func TestLatestIsNew(t *testing.T) {
	const period, pace = 200_000, 10_000 // µs
	for _, devices := range []int{1, 3} {
		b, hits := busy(t, 1, "latest", api.Config{})
		var out []*api.Notify // written to the client, which reads them in order
		var last, oldest, done uint64
		read, begun := 0, api.Instant(-1)
		for now := api.Instant(pace); now < 60*api.Instant(api.Second); now += pace {
			for d := range devices {
				b.Step(now, &api.Matched{Reading: &api.Reading{Robot: "r0", Interface: "laser", Index: d, Time: float64(now), JSON: []byte("{}")}, Hits: hits})
			}
			if begun >= 0 && now-begun >= period {
				n := out[read]
				read++
				oldest = max(oldest, uint64(now-api.Instant(n.Reading.Time)))
				begun, done = -1, done+1
				b.Step(now, &api.Ack{Conn: 1, Source: n.Source, Num: n.Seq})
			}
			for _, o := range b.Outputs() {
				if n, ok := o.(*api.Notify); ok {
					if n.Seq != last+1+n.Skipped {
						t.Fatalf("#%d with %d skipped after %d", n.Seq, n.Skipped, last)
					}
					last, out = n.Seq, append(out, n)
				}
			}
			if begun < 0 && read < len(out) {
				begun = now
			}
		}
		if most := uint64(2 * period * devices); oldest > most {
			t.Errorf("%d devices: a reading was %d µs old when it had been read; expected %d at most", devices, oldest, most)
		}
		if done < 290 {
			t.Errorf("%d devices: %d readings were read, expected one each 200 ms", devices, done)
		}
	}
}

// TestWindowOfHello: a client may ask for fewer to go out unacknowledged.
func TestWindowOfHello(t *testing.T) {
	for _, c := range []struct {
		ask  uint64
		want int
	}{{3, 3}, {1, 1}, {1 << 63, 1024}} {
		b, hits := busy(t, 1, "", api.Config{})
		first := api.Conn(1)
		b.Step(3, &api.Hello{Conn: 2, Client: "c00000", Session: b.edge.conns[first].session.birth.String(), Window: &c.ask, Subscriptions: []*api.Subscription{b.edge.order[0].sorted()[0].Subscription}})
		b.edge.order[0].unanswered = unanswered{}
		b.edge.becomeReady(b.edge.order[0])
		b.Outputs()
		for range 2000 {
			b.Step(4, &api.Matched{Reading: &api.Reading{Robot: "r0", Interface: "laser", JSON: []byte("{}")}, Hits: hits})
		}
		sent := 0
		for _, o := range b.Outputs() {
			if _, ok := o.(*api.Notify); ok {
				sent++
			}
		}
		if sent != c.want {
			t.Errorf("window %d: %d notifications went out, expected %d", c.ask, sent, c.want)
		}
	}
	b, _ := busy(t, 0, "", api.Config{})
	none := uint64(0)
	b.Step(3, &api.Hello{Conn: 1, Window: &none})
	if out := b.Outputs(); len(out) != 2 || b.edge.conns[1] != nil {
		t.Errorf("window 0 was taken: %v", out)
	}
}

// TestLinger: a client may ask to be forgotten sooner than others, not later.
func TestLinger(t *testing.T) {
	for asked, want := range map[api.Duration]api.Duration{0: 60, 5: 5, 100: 60} {
		var cfg api.Config
		cfg.Inbox.Keep = 60 * api.Second
		b, _ := busy(t, 0, "", cfg)
		b.Step(0, &api.Hello{Conn: 1, Client: "tab", Linger: asked * api.Second})
		left := api.Instant(200 * api.Second)
		b.Step(left, &api.Tick{})
		b.Step(left, &api.Disconnected{Conn: 1})
		b.Step(left+api.Instant(want*api.Second), &api.Tick{})
		kept := len(b.edge.sessions)
		b.Step(left+api.Instant((want+2)*api.Second), &api.Tick{})
		if kept != 1 || len(b.edge.sessions) != 0 {
			t.Errorf("linger %d s: %d sessions after %d s, then %d; expected 1, then 0", asked, kept, want, len(b.edge.sessions))
		}
	}
}
