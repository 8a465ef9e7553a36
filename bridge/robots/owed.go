package robots

import (
	"context"
	"time"

	"callboard/bridge/internal/motion"
)

// inherit passes a stop that an earlier broker owes to the machine.
func (p *pilot) inherit() {
	if owed := p.robot.session.owner.config.Owed; owed != nil && owed(p.robot.name) {
		p.update((*motion.Machine).Inherit)
	}
}

// succeed takes over from the ended pilot of a replaced session.
func (p *pilot) succeed(old *pilot) {
	old.mu.Lock()
	defer old.mu.Unlock()
	if old.machine.Owes() {
		p.machine.Inherit()
	}
	p.motorsOff.Store(old.motorsOff.Load())
}

func (p *pilot) record(ctx context.Context, owed bool) {
	var err error
	if owe := p.robot.session.owner.config.Owe; owe != nil {
		ctx, cancel := context.WithTimeout(ctx, storeTime)
		defer cancel()
		err = owe(ctx, p.robot.name, owed)
	}
	p.update(func(m *motion.Machine) { m.Recorded(time.Now(), owed, err) })
}
