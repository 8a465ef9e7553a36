package overlaytest

import (
	"testing"

	"callboard/bridge/overlay"
)

// TestDigest changes what is deep in an output, or its type: the digest is another.
func TestDigest(t *testing.T) {
	recalled := func(change func(*overlay.Recalled)) *overlay.Frame {
		body := &overlay.Recalled{States: []overlay.HeldState{{ID: "a", Reading: &overlay.Reading{JSON: []byte("12345678")}}}}
		change(body)
		return &overlay.Frame{To: []overlay.Link{{Neighbour: "b2"}}, Messages: []overlay.Message{&overlay.RoutedMessage{Body: body}}}
	}
	seen := map[digest]string{}
	for name, v := range map[string]any{
		"as it is":          recalled(func(*overlay.Recalled) {}),
		"a number":          recalled(func(m *overlay.Recalled) { m.Last = 1 }),
		"another number":    recalled(func(m *overlay.Recalled) { m.States[0].Seq = 1 }),
		"a long text":       recalled(func(m *overlay.Recalled) { m.States[0].ID = "c1 of a laboratory" }),
		"bytes":             recalled(func(m *overlay.Recalled) { m.States[0].Reading.JSON = []byte("12345679") }),
		"a bool":            recalled(func(m *overlay.Recalled) { m.More = true }),
		"an element":        recalled(func(m *overlay.Recalled) { m.States[0].ID = "b" }),
		"no element":        recalled(func(m *overlay.Recalled) { m.States = nil }),
		"a nil pointer":     recalled(func(m *overlay.Recalled) { m.States[0].Reading = nil }),
		"a map":             &overlay.Installed{Robots: map[string]int{"a": 1}},
		"another value":     &overlay.Installed{Robots: map[string]int{"a": 2}},
		"another key":       &overlay.Installed{Robots: map[string]int{"b": 1}},
		"a type":            &overlay.LinkUp{Neighbour: "b1", Session: 1},
		"another type":      &overlay.LinkDown{Neighbour: "b1", Session: 1},
		"an interface":      &overlay.Frame{Messages: []overlay.Message{&overlay.HeadMessage{}}},
		"another interface": &overlay.Frame{Messages: []overlay.Message{&overlay.GoneMessage{}}},
	} {
		d := newDigest
		d.all(v)
		if other, known := seen[d]; known {
			t.Errorf("%s and %s have one digest", name, other)
		}
		seen[d] = name
	}
}
