package pair

import "callboard/bridge/extensions/standby"

// HoldCaveat says why a robot's hold that this side has stored may not survive a takeover, or is "".
func (p *Pair) HoldCaveat() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.m.Stands != standby.Both {
		return "the standby is not in sync, and may lack the hold until it is"
	}
	return ""
}

// SendHolds passes a message to Config.OnHolds of the other side. It may be lost.
func (p *Pair) SendHolds(message []byte) {
	for _, which := range []standby.Line{standby.Inner, standby.Outer} {
		if l := p.lines[which].Load(); l != nil {
			l.send(kindHolds, message)
		}
	}
}
