package annotate

import (
	"time"

	"callboard/player"
)

// declared implements client.Config.Declared.
func (a *Annotator) declared(addr player.Addr) player.Declaration {
	if d := a.devices[key(addr)]; d != nil {
		return d.reported.Declared
	}
	return player.Declaration{}
}

// stageInterval implements client.Config.StageInterval. A driver such as vfh may start any model of its robot.
func (a *Annotator) stageInterval(addr player.Addr) time.Duration {
	start := a.config.Robots[a.config.Client.Group(addr)].Start
	if start == nil {
		return 0
	}
	if own, isKnown := start.Intervals[key(addr)]; isKnown {
		return own
	}
	return start.Interval
}
