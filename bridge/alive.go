package bridge

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"callboard/bridge/overlay"
)

// alivePath names an empty file whose modification time says when the broker last ran.
// A record would make an idle broker write to its store each heartbeat.
func (b *Bridge) alivePath() string { return filepath.Join(b.config.Config.Broker.Data, "alive") }

// lastAlive returns when the broker's previous process last ran, or 0 if that is unknown.
func (b *Bridge) lastAlive() overlay.Instant {
	if c := b.config.Config; c.Standby.Side != "" || c.Store != nil {
		return 0 // a process with another directory may have served since
	}
	info, err := os.Stat(b.alivePath())
	if err != nil {
		return 0
	}
	return overlay.Instant(info.ModTime().UnixMicro())
}

// markAlive touches the file each heartbeat, and when ctx ends.
func (b *Bridge) markAlive(ctx context.Context) {
	path := b.alivePath()
	ticker := time.NewTicker(seconds(b.config.Config.Broker.Heartbeat))
	defer ticker.Stop()
	err := os.WriteFile(path, nil, 0o600)
	for err == nil && ctx.Err() == nil {
		select {
		case <-ticker.C:
		case <-ctx.Done():
		}
		err = os.Chtimes(path, time.Time{}, b.clock.Now())
	}
	if err != nil {
		_ = os.Remove(path) // no time is better than an old one
		b.config.Logger.Warn("cannot record that the broker runs: its next outage will be dated from the restart", "error", err)
	}
}
