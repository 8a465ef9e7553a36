package foxglove

import (
	"encoding/json"
	"testing"
)

func TestIdentifiersInAnyNotation(t *testing.T) {
	var m asking
	text := `{"subscriptions":[{"id":1.0,"channelId":2e1}],"subscriptionIds":[1.0],"channels":[{"id":1.0}],"channelIds":[1.0]}`
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		t.Fatal(err)
	}
	if got := *(*m.Subscriptions)[0].ChannelID; got != 20 {
		t.Errorf("2e1 is %d", got)
	}
	if json.Unmarshal([]byte(`{"channelIds":[1.5]}`), &m) == nil {
		t.Error("1.5 is accepted")
	}
}
