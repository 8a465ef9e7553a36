package mainjob

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/internal/metric/metrictest"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

// The first broker closes the old connection, as it does when it learns of the new one before the client's close frame.
func TestOnlyATakeoverCountsAsAConflict(t *testing.T) {
	for reason, isMove := range map[string]bool{"moved": true, "conflict": false} {
		t.Run(reason, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				puppets := brokertest.NewPuppets(t, "r0")
				brokers := brokertest.Row(t, 2, map[int]config.Player{0: puppets.Player})
				time.Sleep(5 * time.Second) // for the link
				const subscriptions = `"subscriptions":[{"id":"a","condition":"true"}]`
				old := raw(t, brokers[0])
				welcome := say(t, old, `{"op":"hello","client":"c",`+subscriptions+`}`)
				hello := `{"op":"hello","client":"c",` + subscriptions + `}`
				if isMove {
					hello = fmt.Sprintf(`{"op":"hello","client":"c","session":%q,"attachment":%.0f,%s}`, welcome["session"], welcome["attachment"].(float64)+1, subscriptions)
				}
				say(t, raw(t, brokers[1]), hello)
				for say(t, old, "")["code"] != "conflict" {
				}
				old.Close()
				brokertest.Until(t, "the old connection has ended as "+reason, func() bool {
					return hasSample(brokertest.Scrape(t, brokers[0]), "callboard_push_closed_total", "reason", reason)
				})
				if hasSample(brokertest.Scrape(t, brokers[0]), "callboard_push_errors_total", "code", "conflict") == isMove {
					t.Error("expected an error to be counted only for a takeover")
				}
			})
		})
	}
}

func hasSample(families []metrictest.Family, name, label, value string) bool {
	return slices.ContainsFunc(families, func(f metrictest.Family) bool {
		return f.Name == name && slices.ContainsFunc(f.Samples, func(s metrictest.Sample) bool { return s.Labels[label] == value && s.Value > 0 })
	})
}
