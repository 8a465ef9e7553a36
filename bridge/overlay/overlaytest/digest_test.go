package overlaytest

import (
	"testing"

	"callboard/bridge/overlay/api"
)

// TestDigest changes what is deep in an output, or its type: the digest is another.
func TestDigest(t *testing.T) {
	recalled := func(change func(*api.Recalled)) *api.Frame {
		body := &api.Recalled{States: []api.HeldState{{ID: "a", Reading: &api.Reading{JSON: []byte("12345678")}}}}
		change(body)
		return &api.Frame{To: []api.Link{{Neighbour: "b2"}}, Messages: []api.Message{&api.RoutedMessage{Body: body}}}
	}
	seen := map[digest]string{}
	for name, v := range map[string]any{
		"as it is":          recalled(func(*api.Recalled) {}),
		"a number":          recalled(func(m *api.Recalled) { m.Last = 1 }),
		"another number":    recalled(func(m *api.Recalled) { m.States[0].Seq = 1 }),
		"a long text":       recalled(func(m *api.Recalled) { m.States[0].ID = "c1 of a laboratory" }),
		"bytes":             recalled(func(m *api.Recalled) { m.States[0].Reading.JSON = []byte("12345679") }),
		"a bool":            recalled(func(m *api.Recalled) { m.More = true }),
		"an element":        recalled(func(m *api.Recalled) { m.States[0].ID = "b" }),
		"no element":        recalled(func(m *api.Recalled) { m.States = nil }),
		"a nil pointer":     recalled(func(m *api.Recalled) { m.States[0].Reading = nil }),
		"a map":             &api.Installed{Robots: map[string]int{"a": 1}},
		"another value":     &api.Installed{Robots: map[string]int{"a": 2}},
		"another key":       &api.Installed{Robots: map[string]int{"b": 1}},
		"a type":            &api.LinkUp{Neighbour: "b1", Session: 1},
		"another type":      &api.LinkDown{Neighbour: "b1", Session: 1},
		"an interface":      &api.Frame{Messages: []api.Message{&api.HeadMessage{}}},
		"another interface": &api.Frame{Messages: []api.Message{&api.GoneMessage{}}},
	} {
		d := newDigest
		d.all(v)
		if other, known := seen[d]; known {
			t.Errorf("%s and %s have one digest", name, other)
		}
		seen[d] = name
	}
}
