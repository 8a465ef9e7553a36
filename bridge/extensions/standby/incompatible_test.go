package standby

import (
	"testing"

	"callboard/bridge/overlay"
)

func TestIncompatibleSideIsNotSilent(t *testing.T) {
	const second = overlay.Instant(overlay.Second)
	now := second
	m, err := New(Config{Side: B, Life: 1, Heartbeat: overlay.Second / 100, Patience: overlay.Second, TakeOverAfter: overlay.Second}, Left{}, now)
	if err != nil {
		t.Fatal(err)
	}
	for _, running := range []bool{true, false} {
		for end := now + 5*second; now < end; now += second / 400 {
			if running && now%(second/2) == 0 {
				m.Step(now, &Incompatible{})
			}
			m.Step(now, &Tick{})
		}
		if m.Active() == running {
			t.Fatalf("active: %v, while the other side is running: %v", m.Active(), running)
		}
	}
}
