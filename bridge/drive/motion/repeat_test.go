package motion

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/sender"
	"callboard/player"
)

// repeating drives a machine that repeats, and lists its writes, records and replies to stops.
type repeating struct {
	Machine
	now        time.Time
	log        []string
	confirming bool
}

func (r *repeating) submit(c Command) {
	c.Device = wheels
	c.Expires = r.now.Add(time.Minute)
	r.Submit(r.now, &c)
}

func (r *repeating) input(speed float64) {
	c := Command{From: sender.Sender{ID: "input"}, Kind: Stop, Yields: true, Streamed: true}
	if speed != 0 {
		c.Kind = Velocity
		c.Twist.Linear[0] = speed
		c.Until = r.now.Add(250 * time.Millisecond)
	}
	r.submit(c)
}

func (r *repeating) settle() {
	for a := r.Fenced(r.now, nil); a.Op != Wait && a.Op != Exit; a = r.Fenced(r.now, nil) {
		switch a.Op {
		case Record:
			r.log = append(r.log, fmt.Sprint("owed=", a.Owed))
			r.Recorded(r.now, a.Owed, nil)
		case Send, Resend, Reduce, Halt:
			speed := 0.0
			if a.Command != nil {
				speed = a.Command.Twist.Linear[0]
			}
			r.log = append(r.log, fmt.Sprint(speed))
			if a.Op == Send {
				r.Sent(r.now, a.Command, nil)
			}
		case Confirm:
			r.confirming = true
		case Keep:
			r.Kept(r.now, nil)
		case Reply:
			if a.Command.Scope == Robot {
				r.log = append(r.log, map[error]string{nil: "ok", ErrNotAtRest: "unconfirmed", ErrRestarted: "restarted"}[a.Err])
			}
		}
	}
}

func (r *repeating) apply(event string) {
	inf := math.Inf(1)
	switch event {
	case "drive":
		r.submit(Command{Kind: Velocity, Twist: Twist{Linear: [3]float64{2}}})
	case "stop":
		r.submit(Command{Kind: Stop, Scope: Robot})
	case "input":
		r.input(3)
	case "zero":
		r.input(0)
	case "tick":
		r.now = r.now.Add(r.Repeat)
	case "long":
		r.now = r.now.Add(idle)
	case "rest":
		if r.confirming {
			r.confirming = false
			r.Confirmed(r.now, nil)
		}
	case "rested":
		r.Rested(wheels)
	case "limit":
		r.Restrict([]Limit{{Forward: 1, Backward: inf, Sideways: inf, Speed: inf, Turn: inf}})
	case "unlimit":
		r.Restrict(nil)
	case "hold":
		r.Hold(holds.Hold{})
	case "unfenced":
		r.Fenced(r.now, errors.New("another broker is active"))
	case "reconnect":
		r.Disconnected()
		r.Connected([]player.Addr{wheels})
	case "handover":
		r.BeginHandover()
	case "resume":
		r.EndHandover()
	case "end":
		r.End()
	}
}

func TestRepeat(t *testing.T) {
	for _, tt := range []struct{ events, want string }{
		{"tick tick", ""},
		{"drive tick rested tick", "owed=true 2 2 2"},
		{"drive limit tick unlimit tick", "owed=true 2 1 1 1"},
		{"drive stop tick tick rest tick long", "owed=true 2 0 0 0 ok owed=false"},
		{"drive stop long tick long rest long", "owed=true 2 0 unconfirmed 0 0 0 owed=false"},
		{"stop drive", "0 owed=true 2 restarted"},
		{"drive unfenced tick tick", "owed=true 2 0 0"},
		{"drive reconnect tick", "owed=true 2 0 0"},
		{"drive end tick rest", "owed=true 2 0 0 owed=false"},
		{"input handover input tick drive rest input", "owed=true 3 0 0"},
		{"input handover handover rest resume input", "owed=true 3 0"},
		{"input handover rest resume input", "owed=true 3 0 3"},
		{"drive hold rest rest input tick", "owed=true 2 0 0"},
		{"input tick tick tick tick", "owed=true 3 3 3 0 0"},
		{"input drive input zero tick", "owed=true 3 2 2"},
		{"input stop input rest input", "owed=true 3 0 ok 3"},
		{"input zero zero rest tick", "owed=true 3 0 0"},
		{"zero stop rest tick rest", "0 0 0 ok"}, // the first confirmation began before the stop
	} {
		r := &repeating{Machine: Machine{Repeat: 100 * time.Millisecond}, now: time.Unix(1, 0)}
		r.Connected([]player.Addr{wheels})
		for event := range strings.FieldsSeq(tt.events) {
			r.apply(event)
			r.settle()
		}
		if got := strings.Join(r.log, " "); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.events, got, tt.want)
		}
	}
}
