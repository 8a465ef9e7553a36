package link

import (
	"strings"
	"testing"

	"callboard/bridge/overlay/api"
)

func TestRegistryDisagreementIsReported(t *testing.T) {
	for name, tt := range map[string]struct {
		b1, b2   api.BrokerID
		disagree bool
	}{"each its own": {"b1", "b2", true}, "the same": {"b2", "b2", false}, "not stated": {"b1", "", false}} {
		t.Run(name, func(t *testing.T) {
			b1, b2 := pair(t, networks(t)[1], func(c *Config) {
				c.RegistryBroker = map[api.BrokerID]api.BrokerID{"b1": tt.b1, "b2": tt.b2}[c.Self]
			})
			for _, b := range []*broker{b1, b2} {
				b.expect(t, "up")
				status := b.Status()[0]
				if !status.Up || strings.Contains(status.Problem, "registry.broker") != tt.disagree || strings.Contains(b.log.String(), "registry.broker") != tt.disagree {
					t.Errorf("status %+v, log %s", status, b.log)
				}
			}
		})
	}
}
