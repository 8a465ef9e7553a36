package pilot

import (
	"context"

	"callboard/bridge/drive/motion"
	"callboard/player"
	"callboard/subscribe/protocol"
)

// SetResetter makes the motions of all senders but one wait. "" ends that.
func (p *Pilot) SetResetter(senderID string) {
	p.update(func(m *motion.Machine) { m.Resetter = senderID })
}

// RequestSimulation sends a request to the robot's simulation, after the fence. The request must start no motion.
func (p *Pilot) RequestSimulation(ctx context.Context, subtype uint8, request, reply any) error {
	reset := &command{name: protocol.CommandReset, interf: player.InterfaceSimulation}
	server, index, err := p.simulation(reset, nil)
	if err != nil {
		return err
	}
	if fence := p.config.Fence; fence != nil {
		if err := fence(ctx, p.name); err != nil {
			return err
		}
	}
	return server.Connection.Request(ctx, player.Addr{Interf: player.InterfaceSimulation, Index: uint16(index)}, subtype, request, reply)
}
