package subscriptions

import (
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/internal/smallmap"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

func TestOnlyAdditions(t *testing.T) {
	named := func(id string) *api.Subscription {
		return &api.Subscription{Subscription: protocol.Subscription{ID: id}}
	}
	present := &Set{}
	smallmap.Put(&present.members, "old", new(subscribe.Subscription))
	sets := Sets{0: present}
	added := []*api.Subscription{named("new")}
	for name, test := range map[string]struct {
		change   api.Install
		onlyAdds bool
	}{
		"an addition":   {api.Install{Put: added}, true},
		"a new key":     {api.Install{Put: added, Handle: 1}, false},
		"a replacement": {api.Install{Put: []*api.Subscription{named("new"), named("old")}}, false},
		"an end":        {api.Install{Put: added, Drop: []string{"old"}}, false},
		"a whole set":   {api.Install{Put: added, Whole: true}, false},
	} {
		if got := sets.OnlyAdds(new(NewChange(&test.change))); got != test.onlyAdds {
			t.Errorf("%s only adds: %v", name, got)
		}
	}
}
