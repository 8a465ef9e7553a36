package lockstep

import (
	"testing"

	"callboard/player"
)

func TestCommandIsStoredUnderItsAlias(t *testing.T) {
	base := player.Addr{Interf: player.InterfacePosition2D}
	alias := player.Addr{Interf: player.InterfacePosition2D, Index: 1}
	for _, avoider := range []*device{{addr: base, alias: alias}, {addr: base, owned: alias}} {
		var applied, stored player.Addr
		avoider.port = &port{run: &Programs{}, handle: func(h player.Header, _ any) (any, bool) {
			applied = h.Addr
			return nil, true
		}}
		avoider.port.run.config.Sent = func(_ int, h player.Header, _ any) { stored = h.Addr }
		avoider.apply(player.Header{Type: player.Command}, nil)
		if applied != base || stored != alias {
			t.Errorf("the command goes to %v, and is stored for %v", applied, stored)
		}
	}
}
