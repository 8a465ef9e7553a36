package frame

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

func packedScan() []byte {
	return protocol.Pack([]byte(`{"min":1.25,"ranges":[` + strings.Repeat("1.25,1.5,", 180) + `8]}`))
}

// carriers returns a message for each place in which an object crosses a link.
func carriers(object []byte) map[string]api.Message {
	replay := func(reading *api.Reading, names []protocol.Matched) *api.ReplayMessage {
		return &api.ReplayMessage{Items: []api.Item{{Kind: api.ItemNotification, Reading: reading, Names: names}}}
	}
	selected := []protocol.Matched{{ID: "near", Values: object}}
	return map[string]api.Message{
		"reading":          &api.NotifyMessage{Reading: &api.Reading{JSON: object}},
		"values":           &api.NotifyMessage{Reading: &api.Reading{}, Hits: []api.KeyHit{{Names: selected}}},
		"replayed reading": replay(&api.Reading{JSON: object}, nil),
		"replayed values":  replay(&api.Reading{}, selected),
		"kept values":      &api.KeptMessage{Hits: []api.KeyHit{{Names: selected}}},
		"kept replay":      &api.KeptMessage{Replay: replay(nil, selected)},
		"salvaged values":  &api.RoutedMessage{Body: &api.Salvaged{Item: replay(&api.Reading{}, selected).Items[0]}},
		"held state":       &api.RoutedMessage{Body: &api.Recalled{States: []api.HeldState{{Values: object}}}},
	}
}

func TestDamagedPackedObjectIsRefused(t *testing.T) {
	scan := packedScan()
	for damage, object := range map[string][]byte{
		"":             scan,
		"kind":         bytes.Replace(scan, []byte("rangesf"), []byte("rangesz"), 1),
		"name":         bytes.Replace(scan, []byte("rangesf"), []byte("rangezf"), 1),
		"text":         bytes.Replace(scan, []byte("1.25"), []byte("1,25"), 1),
		"closing zero": slices.Concat(scan[:len(scan)-1], []byte{1}),
	} {
		for place, m := range carriers(object) {
			data, err := NewEncoder().Append(nil, []api.Message{m})
			if err != nil {
				t.Fatal(err)
			}
			if _, err := NewDecoder().Decode(data); (err == nil) != (damage == "") {
				t.Errorf("%s with the damage %q: got the error %v", place, damage, err)
			}
		}
	}
}
