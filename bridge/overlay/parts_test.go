package overlay

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/overlay/api"
)

// A frame is cut behind replays only, and nothing is left out or moved.
func TestParts(t *testing.T) {
	replay := func(bytes int, last bool) *api.ReplayMessage {
		m := &api.ReplayMessage{Last: last}
		if bytes > 0 {
			r := &api.Reading{JSON: make([]byte, bytes-api.ItemSize(&api.Reading{}, nil))}
			m.Items = []api.Item{{Kind: api.ItemNotification, From: 1, To: 1, Reading: r}}
		}
		return m
	}
	others := []api.Message{&api.RefreshMessage{}, &api.UnsubscribeMessage{}, &api.NotifyMessage{Reading: &api.Reading{JSON: make([]byte, 5000)}}}
	for _, c := range []struct {
		name     string
		messages []api.Message
		want     []int // messages of each part
	}{
		{"nothing but other messages", others, []int{3}},
		{"replays that are short together", []api.Message{replay(2000, false), replay(2000, true), others[0]}, []int{3}},
		{"the last is a replay", []api.Message{others[0], replay(10_000, false)}, []int{2}},
		{"behind each that is long", []api.Message{others[0], replay(10_000, false), replay(10_000, false), replay(500, true), others[1]}, []int{2, 1, 2}},
		{"behind several that are long together", []api.Message{replay(3000, true), others[0], replay(3000, true), replay(3000, true), replay(0, true)}, []int{3, 2}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var got []int
			var all []api.Message
			for part := range api.Parts(c.messages, 10_000) {
				got, all = append(got, len(part)), append(all, part...)
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Error(diff)
			}
			if !slices.Equal(c.messages, all) {
				t.Error("the parts together are not the frame")
			}
		})
	}
	for range api.Parts([]api.Message{replay(10_000, false), others[0]}, 10_000) {
		break // who stops is asked no more
	}
}

// A frame is taken in behind subscribes that bring much, and nothing is left out or
// moved.
func TestSteps(t *testing.T) {
	brings := func(n int) *api.SubscribeMessage {
		return &api.SubscribeMessage{Set: &api.SetChange{Put: make([]api.Member, n)}}
	}
	other := &api.RefreshMessage{}
	for _, c := range []struct {
		name     string
		messages []api.Message
		want     []int // messages of each step
	}{
		{"none", []api.Message{other, &api.SubscribeMessage{}, other}, []int{3}},
		{"few together", []api.Message{brings(40), other, brings(50)}, []int{3}},
		{"the last", []api.Message{other, brings(1000)}, []int{2}},
		{"behind each that is large", []api.Message{brings(100), other, brings(150), other}, []int{1, 2, 1}},
		{"behind several", []api.Message{brings(60), brings(60), brings(60), other}, []int{2, 2}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var got []int
			var all []api.Message
			for step := range api.Steps(c.messages, 100) {
				got, all = append(got, len(step)), append(all, step...)
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Error(diff)
			}
			if !slices.Equal(c.messages, all) {
				t.Error("the steps together are not the frame")
			}
		})
	}
	for range api.Steps([]api.Message{brings(100), other}, 100) {
		break // who stops is asked no more
	}
}
