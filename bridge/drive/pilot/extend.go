package pilot

import (
	"time"

	"callboard/bridge/drive/motion"
	"callboard/player"
	"callboard/subscribe/protocol"
)

// extendCommand moves the deadline of its sender's running velocity.
var extendCommand = command{
	name: "extend", args: "FOR in s, from 0 to 3600", interf: player.InterfacePosition2D, least: 1, most: 1,
	valid: func(a []float64) bool { return a[0] >= 0 && a[0] <= longestTTL.Seconds() },
}

func (o *order) extends() bool { return o.known.name == extendCommand.name }

// extend applies an extend command to the device of the given index, and returns its result.
func (o *order) extend(now time.Time, m *motion.Machine, index int) (any, error) {
	switch m.Extend(now, o.From, player.Addr{Interf: o.known.interf, Index: uint16(index)}, o.Issued, o.extension) {
	case motion.Extended:
		return nil, nil
	case motion.Finished:
		return protocol.Finished{Finished: true}, nil
	}
	return nil, fail(protocol.Conflict, "%s: no velocity of this program is running: it has expired, or was stopped or replaced", o.name)
}

func (p *Pilot) extend(o *order) (result any, err error) {
	if !p.robot.IsUp() {
		return nil, fail(protocol.Unavailable, "%s is away", o.name)
	}
	_, index, err := p.target(o.known, o.index)
	if p.drive != nil {
		index = int(driveDevice.Index)
		err = nil
	}
	if err == nil {
		p.update(func(m *motion.Machine) { result, err = o.extend(time.Now(), m, index) })
	}
	return result, err
}
