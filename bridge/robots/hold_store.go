package robots

import (
	"context"
	"fmt"

	"callboard/bridge/internal/owed"
	"callboard/subscribe/protocol"
)

// StoredHold is the record of a held robot.
type StoredHold = owed.Hold

// HoldStore durably records holds. It must be safe for concurrent use.
type HoldStore interface {
	// Record adds and removes holds, all or none, for a robot's Player server. Calls for one
	// server never overlap.
	Record(ctx context.Context, robot string, add, remove []StoredHold) error
	// Holds returns the holds that are stored, by any broker. A standby calls it after GoOn.
	Holds() []StoredHold
	// Caveat says why a robot's stored hold may not survive a takeover now, or is "".
	Caveat(robot string) string
}

// storeHold records the robot's hold; nil clears it. Calls for one robot never overlap. After an
// error it is called again.
func (p *pilot) storeHold(ctx context.Context, hold *protocol.Hold) error {
	r := p.robot.session.owner
	r.ledger.mu.Lock()
	entry := r.holdEntry(p.robot)
	entry.set(hold)
	entry.server.changes++
	change := entry.server.changes
	r.ledger.mu.Unlock()
	return r.writeHolds(ctx, p.robot.name, entry.server, change)
}

// currentCaveat says why a stored hold may not survive a restart or a takeover now, or is "".
func (p *pilot) currentCaveat() string {
	if store := p.robot.session.owner.config.Holds; store != nil {
		return store.Caveat(p.robot.name)
	}
	return "this broker has no store, so a restart ends the hold"
}

// inheritedHold returns the hold that an earlier broker or session left, or nil. The pilot calls
// it once, when the broker is active and before it sends anything, and then stores the result again.
func (p *pilot) inheritedHold() *protocol.Hold {
	r := p.robot.session.owner
	r.ledger.mu.Lock()
	defer r.ledger.mu.Unlock()
	entry := r.holdEntry(p.robot)
	entry.piloted = true
	if !entry.held {
		return nil
	}
	return restoredHold(entry.record)
}

func restoredHold(h StoredHold) *protocol.Hold {
	return &protocol.Hold{By: h.By, Rule: h.Rule, Since: h.Since}
}

// writeHolds brings the store up to date for all robots of a server. They share a write, so the
// record of a robot that was split is replaced by those of all its heirs at once.
func (r *Robots) writeHolds(ctx context.Context, robot string, server *serverHolds, change uint64) error {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	select {
	case server.writing <- struct{}{}:
		defer func() { <-server.writing }()
	case <-ctx.Done():
		return fmt.Errorf("waiting for the store: %w", ctx.Err())
	}
	r.ledger.mu.Lock()
	if server.written >= change {
		r.ledger.mu.Unlock()
		return nil
	}
	covered := server.changes
	add, remove := server.beginWrite()
	r.ledger.mu.Unlock()
	if store := r.config.Holds; store != nil && len(add)+len(remove) > 0 {
		if err := store.Record(ctx, robot, add, remove); err != nil {
			return err
		}
	}
	r.ledger.mu.Lock()
	defer r.ledger.mu.Unlock()
	server.endWrite(add, remove)
	server.written = covered
	return nil
}

// UnstoredHolds returns the holds that the store may lack, except those of a fleet's robots.
// Call it after Run has returned.
func (r *Robots) UnstoredHolds() (holds []StoredHold) {
	r.ledger.mu.Lock()
	defer r.ledger.mu.Unlock()
	for _, one := range r.now().byName {
		if e := r.ledger.holds.find(one); e != nil && one.session.server.Turn == 0 {
			e.follow(one.pilot)
			if e.held && !e.server.records[e.record] {
				holds = append(holds, e.record)
			}
		}
	}
	return append(holds, r.ledger.holds.left...)
}

// InheritHolds takes over the UnstoredHolds of a predecessor. Call it before Run.
func (r *Robots) InheritHolds(holds []StoredHold) {
	r.ledger.mu.Lock()
	defer r.ledger.mu.Unlock()
	r.ledger.holds.left = append(r.ledger.holds.left, holds...)
}
