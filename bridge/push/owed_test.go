package push

import (
	"testing"

	"callboard/subscribe/protocol"
)

// TestOwedBytes: a large reading is acknowledged soon, in either form. Else the window fills,
// and a client without an id gets one window a second.
func TestOwedBytes(t *testing.T) {
	large := make([]byte, ackBytes)
	for form, n := range map[string]*protocol.Notify{"object": {Reading: large}, "messages": {Messages: large}} {
		s := &session{}
		s.owed.stop()
		if s.owe(n); !s.owed.due {
			t.Errorf("as %s it waits", form)
		}
	}
}
