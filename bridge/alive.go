package bridge

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"callboard/bridge/overlay/api"
)

// alivePath names an empty file whose modification time says when the broker last ran.
// A record would make an idle broker write to its store each heartbeat.
func (b *Bridge) alivePath() string { return filepath.Join(b.config.Config.Broker.Data, "alive") }

// markerTime returns when the store's marker was last written. Every release writes it when it
// opens or closes the store.
func (b *Bridge) markerTime() (time.Time, error) {
	info, err := os.Stat(filepath.Join(b.config.Config.Broker.Data, "marker"))
	if err != nil {
		return time.Time{}, err
	}
	return info.ModTime(), nil
}

// lastAlive returns when the broker's previous process last ran, or 0 if that is unknown.
// It must be called before the store is opened.
func (b *Bridge) lastAlive() api.Instant {
	if c := b.config.Config; c.Standby.Side != "" || c.Store != nil {
		return 0 // a process with another directory may have served since
	}
	info, err := os.Stat(b.alivePath())
	if err != nil {
		return 0
	}
	if marked, err := b.markerTime(); err != nil || marked.After(info.ModTime()) {
		return 0 // a process that does not touch the file has used the store since
	}
	return api.Instant(info.ModTime().UnixMicro())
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

// markStopped advances the file to the time at which the store was closed, so that this process's
// own marker does not outdate it. After a failure, the next outage is dated from the restart.
func (b *Bridge) markStopped() {
	info, err := os.Stat(b.alivePath())
	if err != nil {
		return
	}
	if closedAt, err := b.markerTime(); err == nil && closedAt.After(info.ModTime()) {
		_ = os.Chtimes(b.alivePath(), time.Time{}, closedAt)
	}
}
