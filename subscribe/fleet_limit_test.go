package subscribe_test

import (
	"testing"

	"callboard/subscribe"
	"callboard/subscribe/input/freshness"
	"callboard/subscribe/protocol"
	"callboard/subscribe/proximity"
)

func TestNewLimitHasTheWindowsOfSubscriptions(t *testing.T) {
	const stuck = "fleet_count(moved(1) < 0.1)"
	w := newTickWorld(t, 1, proximity.Config{}, false)
	w.install(protocol.Subscription{Condition: stuck + " > 1"})
	for tenth := range 20 {
		w.send(0, 0, float64(tenth)/10, 0)
	}
	policy := freshness.Policy{Limits: true}
	limit, problem := w.matcher.CompileRule(protocol.Subscription{ID: "limit", Condition: stuck + " == 1 && time > 1.95"}, policy.Encode())
	if problem != nil {
		t.Fatal(problem)
	}
	w.matcher.Install(9, []*subscribe.Subscription{limit})
	w.send(0, 0, 2, 0)
	w.expect("a 2")
}
