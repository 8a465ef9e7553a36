package standby

import (
	"testing"

	"callboard/bridge/overlay/api"
)

func TestIncompatibleSideIsNotSilent(t *testing.T) {
	const second = api.Instant(api.Second)
	now := second
	m, err := New(Config{Side: B, Life: 1, Heartbeat: api.Second / 100, Patience: api.Second, TakeOverAfter: api.Second}, Left{}, now)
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
