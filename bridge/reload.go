package bridge

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"callboard/bridge/config"
	"callboard/bridge/extensions"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/poses"
	"callboard/internal/clock"
	"callboard/internal/metric"
)

// Reload applies the configuration that load returns, which must be completed and valid.
// It returns the changed keys that need a restart; those keep their running values.
// If load fails, or a certificate or gateway port is unusable, nothing changes.
// A standby or spare uses the new configuration when it takes over.
func (b *Bridge) Reload(load func() (*config.Config, error)) (restart []string, err error) {
	file, err := load()
	b.reloading.Lock()
	defer b.reloading.Unlock()
	if err == nil {
		restart, err = b.reload(file)
	}
	b.reloads.record(b.clock, restart, err)
	return restart, err
}

func (b *Bridge) reload(file *config.Config) (restart []string, err error) {
	old := b.settings.Load()
	merged, restart := old.Reloaded(file)
	if len(restart) > 0 { // for example, no tokens are only valid with the new listen address
		if err := merged.Validate().Err(); err != nil {
			return restart, fmt.Errorf("invalid until a restart applies %s: %w", strings.Join(restart, ", "), err)
		}
	}
	if err := merged.CheckConditions().Err(); err != nil {
		return restart, err
	}
	return restart, b.apply(merged)
}

// apply puts a valid configuration into effect. It requires the reloading lock.
func (b *Bridge) apply(c *config.Config) error {
	old := b.settings.Load()
	next, err := b.prepare(c, old)
	if err != nil {
		return err
	}
	l, kept := b.newest, keptPlayers(old, next)
	if l != nil && l.gateway != nil { // first, because a port may be taken
		if err := l.gateway.Reconfigure(next.gatewayPlayers(), next.ports, kept); errors.Is(err, net.ErrClosed) {
			l = nil // it has stopped, and its successor is built from the new settings
		} else if err != nil {
			return err
		}
	}
	b.settings.Store(next)
	defer b.switchSources(old, next) // after the last stops of the ended sessions
	b.push.SetAccess(next.access)
	if role, ok := b.role.(extensions.Linked); ok && next.hasOtherAuthorities(old) {
		role.DropUntrusted(next.linkTLS)
	}
	b.warnOfPorts(next)
	if l == nil {
		return nil
	}
	l.node.Reconfigure(next.queues)
	return errors.Join(l.matcher.SetZones(next.Zones), l.reloadRules(next), l.reloadLinks(old, next), l.reloadRobots(old, next, kept))
}

// warnOfPorts names the robots whose gateway port would change with a restart.
func (b *Bridge) warnOfPorts(s *settings) {
	var moved []string
	for i, name := range s.GatewaySlots() {
		if name != "" && s.ports[name] != i {
			moved = append(moved, name)
		}
	}
	if len(moved) > 0 && s.Gateway.Listen != "" && !strings.HasSuffix(s.Gateway.Listen, ":0") {
		b.config.Logger.Warn("gateway ports are not in configuration order; a restart will renumber them", "robots", moved)
	}
}

// reloadRules precedes reloadRobots, so that a new robot is never without its rules.
func (b *life) reloadRules(next *settings) error {
	if b.hooks.Recorder != nil {
		b.hooks.Recorder.SetLimits(next.limits)
	}
	if err := b.ruleMatcher.SetZones(next.Zones); err != nil || b.robots == nil {
		return err
	}
	poses.PublishedOf(b.robots.Poses()).Set(next.Proximity.StageFor(next.Robots).Published)
	return b.robots.SetRules(next.Rules)
}

func (b *life) reloadLinks(old, next *settings) error {
	if b.links == nil {
		return nil
	}
	if len(next.Neighbours) > 0 {
		b.node.SetStandalone(false)
	}
	if len(next.Neighbours) > 0 && len(old.Neighbours) == 0 {
		b.robots.ReviewWorlds()
	}
	set := b.links.Set
	if b.finder != nil {
		set = b.finder.setFixed
	}
	if err := set(neighbours(next.Neighbours)); err != nil {
		return err
	}
	for _, n := range next.Neighbours {
		if slices.ContainsFunc(old.Neighbours, func(o config.Neighbour) bool {
			return o.ID == n.ID && (o.Address != n.Address || o.Compress != n.Compress || o.Uncompressed != n.Uncompressed || !slices.Equal(o.Others, n.Others))
		}) {
			b.links.Reconnect(api.BrokerID(n.ID))
		}
	}
	if next.hasOtherAuthorities(old) {
		b.links.DropUntrusted(next.linkTLS)
	}
	return nil
}

type reloadMetrics struct{ successful, timestamp, restart *metric.Gauge }

func (b *Bridge) measureReloads() {
	b.reloads = reloadMetrics{
		successful: b.metrics.Gauge("callboard_config_last_reload_successful", "0 if the last configuration reload failed, otherwise 1."),
		timestamp:  b.metrics.Gauge("callboard_config_last_reload_success_timestamp_seconds", "Unix time of the last successful reload, or of startup."),
		restart:    b.metrics.Gauge("callboard_config_restart_required", "1 if the last successful reload skipped keys that need a restart."),
	}
	b.reloads.record(b.clock, nil, nil)
	if b.tls {
		b.metrics.Func("callboard_tls_certificate_expiry_timestamp_seconds", "Unix time of the earliest expiry in the loaded tls.cert chain.",
			func() float64 { return float64(b.settings.Load().chain.Expiry().Unix()) })
	}
}

func (m reloadMetrics) record(now clock.Clock, restart []string, err error) {
	m.successful.Set(metric.Bool(err == nil))
	if err == nil {
		m.timestamp.Set(float64(now.Micro()) / 1e6)
		m.restart.Set(metric.Bool(len(restart) > 0))
	}
}
