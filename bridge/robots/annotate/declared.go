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

// stageInterval implements client.Config.StageInterval. It is that of the whole robot, because a
// driver such as vfh starts the models of other devices.
func (a *Annotator) stageInterval(addr player.Addr) time.Duration {
	if start := a.config.Robots[a.config.Client.Group(addr)].Start; start != nil {
		return start.Interval
	}
	return 0
}
