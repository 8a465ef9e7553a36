package robots

import (
	"context"

	"callboard/bridge/drive/ledger"
)

// OwedStop is a stop that is owed to a device of a Player server.
type OwedStop = ledger.Stop

// StopStore durably records the stops that are owed. It must be safe for concurrent use.
type StopStore = ledger.StopStore

// StoredHold is the record of one hold of a robot.
type StoredHold = ledger.StoredHold

// HoldStore durably records holds. It must be safe for concurrent use.
type HoldStore = ledger.HoldStore

// UnstoredHolds returns the holds that the store may lack, except those of a fleet's robots.
// Call it after Run has returned.
func (r *Robots) UnstoredHolds() []StoredHold {
	return r.ledger.UnstoredHolds(legacies(r.now().players))
}

// InheritHolds takes over the UnstoredHolds of a predecessor. Call it before Run.
func (r *Robots) InheritHolds(holds []StoredHold) { r.ledger.InheritHolds(holds) }

// activateLedger assigns the stored stops and holds once the broker is active, even if it has no robots.
func (r *Robots) activateLedger(ctx context.Context) {
	select {
	case <-r.active.passed():
		r.ledger.Activate()
	case <-ctx.Done():
	}
}

// handOver publishes a roster, and passes on the owed stops and the holds of the ended sessions.
func (r *Robots) handOver(all *roster, gone []*session) {
	r.publish(all)
	var servers []*ledger.Server
	for _, s := range all.players {
		servers = append(servers, &s.configured)
	}
	r.ledger.SetServers(servers, legacies(gone), r.running)
}

// legacies returns what the pilots of ended sessions leave.
func legacies(sessions []*session) (all []ledger.Legacy) {
	for _, s := range sessions {
		if s.client == nil {
			continue
		}
		for _, one := range s.robots {
			all = append(all, one.pilot.Legacy())
		}
	}
	return all
}
