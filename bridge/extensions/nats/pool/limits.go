package pool

import (
	"context"
	"fmt"
	"slices"

	"callboard/bridge/extensions/nats/natsconn"
)

// compareLimits stores the digest of this broker's limits, and reports the living brokers that
// enforce others. A robot that moves to one of those would change its limits.
func (m *Member) compareLimits(ctx context.Context, brokers []string) error {
	own := ""
	if m.config.Limits != nil {
		own = m.config.Limits()
	}
	if key := natsconn.Key(m.config.Broker); m.board.limits[key] != own {
		if _, err := m.bucket.Load().keys.PutString(ctx, limitsKey+key, own); err != nil {
			return fmt.Errorf("storing the digest of the rules: %w", err)
		}
	}
	others := slices.DeleteFunc(slices.Clone(brokers), func(id string) bool {
		return id == m.config.Broker || m.board.limits[natsconn.Key(id)] == own
	})
	if len(others) > 0 && !slices.Equal(others, m.differing) {
		m.log.Warn("other brokers of the pool enforce different limits; give all the same [[rule]] tables and zones", "brokers", others)
	} else if len(others) == 0 && len(m.differing) > 0 {
		m.log.Info("all brokers of the pool enforce the same limits")
	}
	m.differing = others
	m.differ.Set(float64(len(others)))
	return nil
}
