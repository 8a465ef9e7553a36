package waits

import (
	"testing"

	"callboard/subscribe/protocol"
)

func TestWaitOutlastsABrokerThatIsBehind(t *testing.T) {
	for device, mustFail := range map[string]bool{"": false, "laser:0": true} {
		w := newWait(protocol.Wait{Condition: "laser.min < 1", Robots: []string{"r0"}}, cursor{}, 1)
		w.blindness.replace([]protocol.BlindCause{{Cause: "stale", Of: device, Robots: []string{"r0"}}})
		w.reviewBlindness(func(string) bool { return true })
		if (w.fault != nil) != mustFail {
			t.Errorf("with the cause stale of %q, the fault is %v", device, w.fault)
		}
	}
}
