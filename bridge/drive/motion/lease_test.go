package motion

import (
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/drive/sender"
	"callboard/player"
)

func TestLease(t *testing.T) {
	base := wheels
	from := sender.Sender{ID: "goal", Tied: true, Lease: time.Second}
	amending := from
	amending.Amend = true
	for _, tt := range []struct {
		device player.Addr
		events string
		writes []string
		state  sender.LeaseState
	}{
		{base, "wait renew wait", nil, sender.Held},
		{base, "wait wait", []string{"position2d deadline"}, sender.Lapsed},
		{base, "wait wait renew amend", []string{"position2d deadline"}, sender.Lapsed},
		{base, "amend", []string{"goal"}, sender.Held},
		{base, "request", []string{"other"}, sender.Held},
		{base, "drive amend release", []string{"other"}, sender.Replaced},
		{base, "plan", []string{"position2d goal", "other"}, sender.Replaced},
		{base, "reconnect", []string{"position2d reconnect"}, sender.Lapsed},
		{planner, "release", []string{"planner disconnect"}, sender.Lapsed},
		{planner, "request", []string{"other"}, sender.Held},
		{planner, "drive", []string{"planner preempted", "other"}, sender.Replaced},
		{planner, "stop", []string{"other", "planner preempted"}, sender.Replaced},
	} {
		var m Machine
		var writes []string
		now, other := time.Unix(1, 0), sender.Sender{ID: "other"}
		submit := func(from sender.Sender, kind Kind, device player.Addr) {
			c := &Command{From: from, Kind: kind, Device: device, Expires: now.Add(time.Second)}
			m.Submit(now, c)
		}
		settle := func() {
			for a := m.Fenced(now, nil); a.Op != Wait; a = m.Fenced(now, nil) {
				switch a.Op {
				case Record:
					m.Recorded(now, a.Owed, nil)
				case Send:
					writes = append(writes, a.Command.From.ID)
					m.Sent(now, a.Command, nil)
				case Recall:
					writes = append(writes, "planner "+string(a.Reason))
					m.Recalled(now, a, nil)
				case Park:
					m.Parked()
				case Halt:
					writes = append(writes, a.Device.Interf.String()+" "+string(a.Reason))
				}
			}
		}
		events := map[string]func(){
			"wait":      func() { now = now.Add(600 * time.Millisecond) },
			"renew":     func() { m.Renew(now, from) },
			"release":   func() { m.Release(from.ID, Disconnect) },
			"reconnect": func() { m.Disconnected(); m.Connected(nil) },
			"amend":     func() { submit(amending, Goal, base) },
			"request":   func() { submit(other, Other, base) },
			"drive":     func() { submit(other, Velocity, base) },
			"stop":      func() { submit(other, Stop, base) },
			"plan":      func() { submit(other, Goal, planner) },
		}
		m.Guides(base, nil)
		m.Connected(nil)
		submit(from, Goal, tt.device)
		settle()
		writes = nil
		for event := range strings.FieldsSeq(tt.events) {
			events[event]()
			settle()
		}
		if state := m.Renew(now, from); state != tt.state || !slices.Equal(writes, tt.writes) {
			t.Errorf("%s, %s: got %s after %q, want %s after %q", tt.device.Interf, tt.events, state, writes, tt.state, tt.writes)
		}
	}
}
