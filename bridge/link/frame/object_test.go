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

func scanWithNaN() []byte {
	return protocol.Seal([]byte(`{"min":NaN,"ranges":[` + strings.Repeat("1.25,1.537,", 180) + `8]}`))
}

func wantDecoded(t *testing.T, objects map[string][]byte, isAccepted bool) {
	t.Helper()
	for name, object := range objects {
		for place, m := range carriers(object) {
			data, err := NewEncoder().Append(nil, []api.Message{m})
			if err != nil {
				t.Fatal(err)
			}
			if _, err := NewDecoder().Decode(data); (err == nil) != isAccepted {
				t.Errorf("%s, %s: got the error %v", place, name, err)
			}
		}
	}
}

func TestIntactObjectIsAccepted(t *testing.T) {
	wantDecoded(t, map[string][]byte{
		"packed":    packedScan(),
		"CBOR":      scanWithNaN(),
		"deep CBOR": protocol.Seal([]byte(`{"a":` + strings.Repeat("[", 2000) + "NaN" + strings.Repeat("]", 2000) + "}")),
	}, true)
}

func TestDamagedObjectIsRefused(t *testing.T) {
	scan := packedScan()
	withNaN := scanWithNaN()
	wantDecoded(t, map[string][]byte{
		"kind":           bytes.Replace(scan, []byte("rangesf"), []byte("rangesz"), 1),
		"name":           bytes.Replace(scan, []byte("rangesf"), []byte("rangezf"), 1),
		"text":           bytes.Replace(scan, []byte("1.25"), []byte("1,25"), 1),
		"closing zero":   slices.Concat(scan[:len(scan)-1], []byte{1}),
		"CBOR key":       bytes.Replace(withNaN, []byte("\x63min"), []byte("\x43min"), 1),
		"truncated CBOR": withNaN[:len(withNaN)-1],
		"extended CBOR":  slices.Concat(withNaN, []byte{1}),
	}, false)
}

func BenchmarkCheckObject(b *testing.B) {
	for name, object := range map[string][]byte{"packed": packedScan(), "CBOR": scanWithNaN()} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if err := protocol.CheckObject(object); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
