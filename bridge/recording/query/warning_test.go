package query

import (
	"strings"
	"testing"

	"callboard/subscribe/protocol"
)

func TestWarnings(t *testing.T) {
	q, err := New(Config{Subscriptions: []protocol.Subscription{
		{ID: "a", Condition: "position.yaw > 1"},
		{ID: "b", Condition: "position.yaw > 90", Select: map[string]string{"h": "deg(position.yaw)"}},
	}})
	if err != nil {
		t.Fatal(err)
	}
	if got := q.Warnings(0); got != nil {
		t.Errorf("a: %q; want none", got)
	}
	if got := q.Warnings(1); len(got) != 2 || !strings.Contains(got[0], "deg(90)") || !strings.HasPrefix(got[1], "select h: ") {
		t.Errorf("b: %q; want one for the condition and one for h", got)
	}
}
