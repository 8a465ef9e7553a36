package pilot

import (
	"fmt"
	"slices"
	"strings"

	"callboard/bridge/drive/motion"
	"callboard/bridge/robots/layout"
	"callboard/player"
	"callboard/subscribe/protocol"
)

// SetMissing precedes Connected, with the configured devices that the connection lacks.
func (p *Pilot) SetMissing(devices []player.Addr) {
	account := p.config.Account
	var movable, arms []player.Addr
	for _, a := range devices {
		index, isStopped := account.Server.Layout.Stopper(a)
		if isArm(a.Interf) {
			arms = append(arms, a)
		} else if layout.Movable(a.Interf) && isStopped && index == account.Index {
			movable = append(movable, a)
		}
	}
	owesStop := p.config.Ledger.SetMissing(account, devices)
	p.update(func(m *motion.Machine) {
		m.SetMissing(movable, arms)
		if owesStop {
			m.Inherit()
		}
	})
}

// describeUnreached names missing devices and their ports.
func (p *Pilot) describeUnreached(devices []player.Addr) string {
	var names []string
	for _, b := range p.config.Account.Server.Borrowed {
		if alias := b.AtHome().Addr(); slices.Contains(devices, alias) {
			names = append(names, fmt.Sprintf("%s at %s", alias, b.Address))
		}
	}
	return fmt.Sprintf("cannot reach %s, so the robot may still move; the stop is sent when the port returns", strings.Join(names, " and "))
}

// checkReach returns the error of an answered command that has not reached all its devices.
func (p *Pilot) checkReach(c *call) error {
	if len(c.Unreached()) == 0 {
		return nil
	}
	return unreachedError{fail(protocol.Unavailable, "%s: %s: %s", p.name, c.known.name, p.describeUnreached(c.Unreached()))}
}

// unreachedError is a protocol.Problem that is also motion.ErrUnreached.
type unreachedError struct{ error }

func (e unreachedError) Unwrap() []error { return []error{e.error, motion.ErrUnreached} }
