package push

import (
	"testing"

	"callboard/subscribe/protocol"
)

// TestOwedBytes: a large reading is acknowledged soon, in any form. Else the window fills,
// and a client without an id gets one window a second.
func TestOwedBytes(t *testing.T) {
	large := make([]byte, 256<<10)
	for form, n := range map[string]*protocol.Notify{"object": {Reading: large}, "messages": {Messages: large}, "values": {Subscriptions: []protocol.Matched{{Values: large}}}} {
		s := &session{server: &Server{config: Config{WindowBytes: 1 << 20}}}
		s.owed.welcomed(&protocol.Welcome{Window: 1024})
		s.owed.stop()
		if s.owe(n); !s.owed.due {
			t.Errorf("as %s it waits", form)
		}
	}
}
