package motion

import (
	"errors"
	"testing"
	"time"

	"callboard/player"
)

func TestArmStopIsRepeatedUntilItIsConfirmed(t *testing.T) {
	var m Machine
	now := time.Unix(1, 0)
	expect := func(want Op) Action {
		t.Helper()
		now = now.Add(time.Second)
		a := m.Next(now)
		if a.Op == Fence {
			a = m.Fenced(now, nil)
		}
		if a.Op != want {
			t.Fatalf("the action is %+v, want operation %d", a, want)
		}
		return a
	}
	m.Connected(nil)
	joint := ArmPart{Device: player.Addr{Interf: player.InterfaceActarray}}
	for repeat := range 3 {
		m.Submit(now, &Command{MovesArm: true, Arm: &ArmMotion{Parts: []ArmPart{joint}}, Expires: now.Add(time.Minute)})
		m.Sent(now, expect(Send).Command, nil)
		expect(Reply)
		m.ArmReported(joint.Device, []int32{int32(repeat)})
		if hasChanged := m.ArmsChanged(); hasChanged != (repeat == 0) {
			t.Errorf("command %d has changed the record: %t", repeat, hasChanged)
		}
	}
	m.StopArms()
	expect(HaltArms)
	m.ArmsHalted(now, errors.New("busy"))
	expect(HaltArms)
	expect(Confirm)
	m.Disconnected()
	m.Confirmed(now, ErrAway)
	m.Connected(nil)
	expect(HaltArms)
	expect(Confirm)
	m.Confirmed(now, nil)
	expect(Wait)
	if left := m.Arms(); left.Moving != nil || left.Stopping != nil {
		t.Errorf("the machine still has %+v", left)
	}
}
