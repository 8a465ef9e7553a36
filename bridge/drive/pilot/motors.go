package pilot

import (
	"context"
	"time"

	"callboard/bridge/drive/planners"
	"callboard/bridge/drive/sender"
	"callboard/subscribe/protocol"
)

// configured is the sender of the request that motor_power = true causes.
var configured = sender.Sender{ID: "motor_power"}

// drain waits until the drivers have handled the last commands. Player discards a
// driver's queue when its last client leaves, and a request is answered in queue order.
func (p *Pilot) drain(ctx context.Context) {
	if p.drive != nil {
		return
	}
	for a := range p.driven {
		_ = planners.Drain(ctx, &link{pilot: p}, a) // the stop is confirmed, or still owed
	}
}

// wakeAll opens the robot's dormant devices. With the motors on, they have no further effect.
func (p *Pilot) wakeAll(ctx context.Context) {
	listed, _ := p.server.Connection.Devices() // none, if the connection has ended
	for _, a := range listed {
		if !p.robot.IsDormant(a) {
			continue
		}
		if err := (&link{pilot: p}).Wake(ctx, a); err != nil {
			p.config.Logger.Warn("could not open a device", "robot", p.name, "device", a.String(), "error", err)
		}
	}
}

// powerOn enables the motors as configured, unless a client has switched them off.
func (p *Pilot) powerOn(ctx context.Context) {
	const attempts = 3
	var err error
	for range attempts {
		if p.motorsOff.Load() {
			return
		}
		if _, err = p.Do(sender.With(ctx, configured), protocol.Command{Robot: p.name, Name: "motor_power", Args: []any{true}}); err == nil {
			p.wakeAll(ctx)
			return
		}
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return
		}
	}
	p.config.Logger.Warn("could not enable the motors", "robot", p.name, "error", err)
}
