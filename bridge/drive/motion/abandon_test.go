package motion

import (
	"errors"
	"testing"
	"time"

	"callboard/bridge/drive/sender"
	"callboard/player"
)

// A release can overtake a velocity, or be repeated after its sender has returned.
func TestAbandonmentEndsOnlyEarlierVelocities(t *testing.T) {
	now := time.Unix(1, 0)
	base := player.Addr{Interf: player.InterfacePosition2D}
	m := &Machine{CommandTimeout: time.Minute}
	m.Connected([]player.Addr{base})
	release := func() {
		m.Submit(now, &Command{From: sender.Sender{ID: "a", Release: true, Abandons: 2}, Kind: Stop})
	}
	velocity := func(number uint64) *Command {
		c := &Command{From: sender.Sender{ID: "a"}, Number: number, Kind: Velocity, Device: base, Expires: now.Add(time.Second)}
		m.Submit(now, c)
		return c
	}
	answers := map[*Command]error{}
	run := func() {
		for a := m.Fenced(now, nil); a.Op != Wait; a = m.Fenced(now, nil) {
			switch a.Op {
			case Reply:
				answers[a.Command] = a.Err
			case Send:
				m.Sent(now, a.Command, nil)
			case Record:
				m.Recorded(now, a.Owed, nil)
			default:
				t.Fatalf("unexpected action %+v", a)
			}
		}
	}

	release()
	late := velocity(2)
	run()
	if late.Started() || !errors.Is(answers[late], ErrAbandoned) {
		t.Errorf("the overtaken velocity: started %v, error %v", late.Started(), answers[late])
	}
	later := velocity(3)
	run()
	release()
	run()
	if m.Driving() != later {
		t.Error("the later velocity does not run")
	}
}

func TestCarriedDeviceKeepsItsStopAcrossALaterConnectionWithoutIt(t *testing.T) {
	base := player.Addr{Interf: player.InterfacePosition2D}
	old := &Machine{}
	old.device(base).motion = &Command{From: sender.Sender{ID: "a"}, Number: 1, Kind: Velocity, Device: base, plain: true}
	m := &Machine{}
	m.Succeed(old)
	m.Connected([]player.Addr{base})
	m.Disconnected()
	m.Submit(time.Unix(1, 0), &Command{From: sender.Sender{ID: "a", Release: true, Abandons: 1}, Kind: Stop})
	m.Connected(nil)
	if !m.Owes() {
		t.Error("the stop is forgotten")
	}
}
