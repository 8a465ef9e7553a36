package link

import (
	"reflect"
	"strings"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// What waits weighs what it holds, within a factor of two and a constant.
func TestWeight(t *testing.T) {
	long := strings.Repeat("x", 10_000)
	register := &api.Register{Robots: make([]api.Advertisement, 1000)}
	for i := range register.Robots {
		register.Robots[i].Devices = []string{long[:100]}
	}
	sources := &api.Sources{Clients: []api.ClientSources{{Client: long}}}
	reading := &api.Reading{JSON: []byte(long)}
	for _, tt := range []struct {
		name    string
		message api.Message
		holds   int
	}{
		{"head", head(1), 200},
		{"notify", &api.NotifyMessage{Reading: reading, Hits: []api.KeyHit{{Names: []protocol.Matched{{Values: []byte(long)}}}}}, 20_000},
		{"without a reading", &api.NotifyMessage{}, 100},
		{"replay", &api.ReplayMessage{Items: []api.Item{{Reading: reading}, {Names: []protocol.Matched{{Values: []byte(long)}}}}}, 20_000},
		{"set", &api.SubscribeMessage{Set: &api.SetChange{Drop: []string{long, long}}}, 20_000},
		{"register", &api.RoutedMessage{Body: register}, 1000 * 180},
		{"sources", &api.RoutedMessage{Body: sources}, 10_000},
	} {
		if got := weigh([]api.Message{tt.message}); got < tt.holds || got > 2*tt.holds+1000 {
			t.Errorf("%s: %d; expected about %d", tt.name, got, tt.holds)
		}
	}
	s := &api.Subscription{Subscription: protocol.Subscription{Condition: long, Select: map[string]string{"a": long}}}
	if got := deepSize(reflect.ValueOf(s)); got < 20_000 || got > 21_000 {
		t.Errorf("a subscription: %d; expected about 20,000", got)
	}
}
