package pilot

import (
	"context"
	"slices"
	"time"

	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/ledger"
	"callboard/bridge/drive/motion"
	"callboard/player"
)

// inherit passes on the stop and the holds that an earlier broker or pilot left.
func (p *Pilot) inherit() {
	legacy := p.config.Ledger.Inherit(p.config.Account)
	p.config.Orders.Note(legacy.Holds...)
	p.update(func(m *motion.Machine) {
		if legacy.OwesStop {
			m.Inherit()
		}
		m.SetHolds(legacy.Holds.With(m.HoldState().Holds...))
		p.applyOrders(m)
	})
}

// Succeed takes over from the robot's ended pilot. Recorded stops and holds follow their devices
// instead: see Legacy.
func (p *Pilot) Succeed(old *Pilot) { p.motorsOff.Store(old.motorsOff.Load()) }

// InheritStops takes over the unconfirmed stops of the ended pilot of its devices.
func (p *Pilot) InheritStops(old *Pilot) {
	if p.drive != nil || old.drive != nil { // each stop of a Drive has a record
		return
	}
	old.mu.Lock()
	defer old.mu.Unlock()
	p.update(func(m *motion.Machine) { m.Succeed(&old.machine) })
}

// Legacy returns what the ledger must pass on. Call it after Run has returned.
func (p *Pilot) Legacy() ledger.Legacy {
	p.mu.Lock()
	defer p.mu.Unlock()
	return ledger.Legacy{Robot: p.config.Account, OwesStop: p.machine.Owes(), Holds: p.machine.HoldState().Holds}
}

// record stores that a stop is owed, or no longer is. deferred are missing devices that it is also owed to.
func (p *Pilot) record(ctx context.Context, owed bool, deferred []player.Addr) {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	var err error
	if owed {
		p.mu.Lock()
		devices := slices.Concat(p.movable, deferred)
		p.mu.Unlock()
		err = p.config.Ledger.OweStops(ctx, p.config.Account, devices)
	} else {
		err = p.config.Ledger.ClearStops(ctx, p.config.Account)
	}
	p.update(func(m *motion.Machine) { m.Recorded(time.Now(), owed, err) })
}

func (p *Pilot) keep(ctx context.Context, list holds.List) {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	err := p.config.Ledger.StoreHold(ctx, p.config.Account, list)
	var failedBefore bool
	p.update(func(m *motion.Machine) {
		failedBefore = m.HoldState().StoreErr != nil
		m.Kept(time.Now(), err)
	})
	if err != nil && !failedBefore {
		p.config.RobotLog.Warn("could not store a hold or release; retrying", "robot", p.name, "error", err)
	}
}
