package motion

import (
	"errors"
	"testing"
	"time"
)

func TestInDoubtStopsBeforeRejecting(t *testing.T) {
	now := time.Unix(1, 0)
	var m Machine
	m.Connected(nil)
	m.Recorded(now, true, nil)
	m.Submit(now, &Command{Kind: Velocity, Until: now.Add(time.Second)})
	if a := m.Fenced(now, nil); a.Op != Send {
		t.Fatalf("got %+v, want the velocity", a)
	}
	now = now.Add(time.Second)
	m.Submit(now, &Command{Kind: Velocity, Until: now.Add(time.Second)})
	if a := m.Fenced(now, ErrInDoubt); a.Op != Halt {
		t.Fatalf("got %+v, want the stop", a)
	}
	if a := m.Next(now); a.Op != Reply || !errors.Is(a.Err, ErrInDoubt) {
		t.Fatalf("got %+v, want the rejection", a)
	}
}
