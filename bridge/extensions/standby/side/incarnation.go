package side

import (
	"context"
	"sync/atomic"

	"callboard/bridge/extensions"
	"callboard/bridge/robots/shadow"

	"golang.org/x/sync/errgroup"
)

// incarnation is a broker of a side. It reads its robots before it is active, so that its
// sessions with them already exist at a takeover.
type incarnation struct {
	extensions.Broker
	isStranded  atomic.Bool  // see side.leaveRobots
	stopGateway func()       // nil before read
	stopReading func() error // likewise; it also stops the gateway
}

func (s *side) newIncarnation() (*incarnation, error) {
	l := &incarnation{}
	broker, err := s.env.Process.NewBroker(extensions.Hooks{
		IsStranded:    l.isStranded.Load,
		Recorder:      shadow.NewRecorder(),
		Sides:         s.sides,
		IsGatewayShut: func() bool { return !s.gate.IsOpen() },
		StoreHolds:    s.courier.store,
		HoldCaveat:    s.pair.HoldCaveat,
	})
	if err != nil {
		return nil, err
	}
	l.Broker = broker
	return l, nil
}

// read starts the robots' sessions and the gateway, which relays to nobody until the side is active.
func (l *incarnation) read(ctx context.Context) error {
	if err := l.BuildRobots(); err != nil {
		return err
	}
	reading, stopReading := context.WithCancel(ctx)
	relaying, stopGateway := context.WithCancel(reading)
	var parts errgroup.Group
	parts.Go(func() error { return l.Robots().Run(reading) })
	parts.Go(func() error { return l.RunGateway(relaying) })
	l.stopGateway = stopGateway
	l.stopReading = func() error {
		stopReading()
		return parts.Wait()
	}
	return nil
}

// resumeRobots makes the sessions those of an active broker, once its node has restored the store.
func (l *incarnation) resumeRobots(ctx context.Context, sound []string, hasMissed bool) {
	select {
	case <-l.Node().Restored():
		l.Robots().GoOn(sound, hasMissed)
	case <-ctx.Done():
	}
}
