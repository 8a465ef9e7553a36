package ledger

import (
	"context"
	"fmt"
	"slices"

	"callboard/bridge/drive/holds"
)

// StoreHold records the holds of a robot that has inherited. Calls for one robot
// must not overlap. After an error, call it again.
func (l *Ledger) StoreHold(ctx context.Context, r Robot, list holds.List) error {
	l.mu.Lock()
	entry := l.holds.find(r)
	entry.set(list)
	entry.server.changes++
	change := entry.server.changes
	l.mu.Unlock()
	return l.writeHolds(ctx, r.name(), entry.server, change)
}

// Caveat says why a robot's stored hold may not survive a restart or a takeover now, or is "".
func (l *Ledger) Caveat(robot string) string {
	if store := l.config.Holds; store != nil {
		return store.Caveat(robot)
	}
	return "this broker has no store, so a restart ends the hold"
}

// writeHolds brings the store up to date for all robots of a server. They share a write, so the
// record of a robot that was split is replaced by those of all its heirs at once.
func (l *Ledger) writeHolds(ctx context.Context, robot string, server *serverHolds, change uint64) error {
	select {
	case server.writing <- struct{}{}:
		defer func() { <-server.writing }()
	case <-ctx.Done():
		return fmt.Errorf("waiting for the store: %w", ctx.Err())
	}
	l.mu.Lock()
	if server.written >= change {
		l.mu.Unlock()
		return nil
	}
	covered := server.changes
	add, remove := server.beginWrite()
	l.mu.Unlock()
	if store := l.config.Holds; store != nil && len(add)+len(remove) > 0 {
		if err := store.Record(ctx, robot, add, remove); err != nil {
			return err
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	server.endWrite(add, remove)
	server.written = covered
	return nil
}

// UnstoredHolds returns the holds that the store may lack, except those of a fleet's robots.
// last has every robot of the present servers, whose pilots have ended.
func (l *Ledger) UnstoredHolds(last []Legacy) (unstored []StoredHold) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, legacy := range last {
		if e := l.holds.find(legacy.Robot); e != nil && !legacy.Robot.Server.Fleet {
			e.follow(legacy.Holds)
			records := e.records()
			if slices.ContainsFunc(records, func(h StoredHold) bool { return !e.server.records[h] }) {
				unstored = append(unstored, records...)
			}
		}
	}
	return append(unstored, l.holds.left...)
}

// InheritHolds takes over the UnstoredHolds of a predecessor. Call it before Activate.
func (l *Ledger) InheritHolds(records []StoredHold) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.holds.left = append(l.holds.left, records...)
}
