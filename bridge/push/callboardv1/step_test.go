package callboardv1

import (
	"context"
	"iter"
	"testing"

	"callboard/bridge/clientapi"
	"callboard/subscribe/protocol"
)

type stepping struct{ clientapi.Conn }

func (stepping) Step(context.Context, iter.Seq2[protocol.Command, error]) error { return nil }

func FuzzDecodeStep(f *testing.F) {
	text := []byte(`{"op":"step","commands":[{"robot":"r0","name":"velocity","args":[1]},{},null]}`)
	f.Add(text, false)
	f.Add(protocol.AppendCBOR(nil, text), true)
	f.Add([]byte(`{"commands":7,"op":"step"}`), false)
	f.Add([]byte{}, false)
	f.Fuzz(func(t *testing.T, text []byte, cbor bool) {
		c := &client{dialect: New(10), conn: stepping{}, cbor: cbor}
		m, _, problem := c.decode(cbor, text)
		if (m == nil) == (problem == nil) {
			t.Errorf("got message %v and error %v, want exactly one", m, problem)
		}
		s, _ := m.(step)
		for command, err := range s.commands {
			if (command.Name == "") == (err == nil) {
				t.Errorf("got command %v and error %v, want exactly one", command, err)
			}
		}
	})
}
