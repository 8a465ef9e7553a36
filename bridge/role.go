package bridge

import (
	"context"
	"errors"
	"net"
	"slices"

	"callboard/bridge/extensions"
	"callboard/bridge/extensions/standby/side"
	"callboard/bridge/link"
	"callboard/bridge/node"
	"callboard/bridge/robots"
)

// newRole returns the role that the configuration asks for, or nil.
func (b *Bridge) newRole() (extensions.Role, error) {
	c := b.config.Config
	env := extensions.Environment{
		Process: process{b}, Config: c, Store: b.store, Clock: b.clock, Metrics: b.metrics, Logger: b.config.Logger,
		Address: b.listener.Addr().String(), URL: b.WebSocketURL(), Transport: currentTransport{bridge: b}, Listen: b.config.host().Listen,
	}
	if b.config.Host != nil {
		env.Dial = b.config.Host.Dial
	}
	switch {
	case c.Standby.Side != "":
		return side.New(env)
	case c.Store != nil:
		return newSpare(env)
	}
	return nil, nil
}

// process implements extensions.Process.
type process struct{ bridge *Bridge }

func (p process) NewBroker(hooks extensions.Hooks) (extensions.Broker, error) {
	l, err := p.bridge.newLife(nil, hooks)
	if err != nil {
		return nil, err
	}
	return incarnation{l}, nil
}

func (p process) SetActive(broker extensions.Broker) {
	active, _ := broker.(incarnation) // the zero value has no life
	p.bridge.life.Store(active.life)
}

func (p process) Active() extensions.Broker {
	if l := p.bridge.life.Load(); l != nil {
		return incarnation{l}
	}
	return nil
}

func (p process) LimitsDigest() string { return p.bridge.settings.Load().limits }

func (p process) Neighbour(id string) (link.Neighbour, bool) {
	all := neighbours(p.bridge.settings.Load().Neighbours)
	i := slices.IndexFunc(all, func(n link.Neighbour) bool { return string(n.ID) == id })
	if i < 0 {
		return link.Neighbour{}, false
	}
	return all[i], true
}

func (p process) ListenForLinks() (net.Listener, error) { return p.bridge.listenForLinks() }

func (p process) ProbeSegments() error {
	trial := &life{Bridge: p.bridge}
	if trial.isStandalone() {
		return nil
	}
	_, err := trial.newSegments()
	return errors.Join(err, trial.close())
}

// incarnation implements extensions.Broker.
type incarnation struct{ life *life }

func (i incarnation) Node() *node.Node { return i.life.node }

func (i incarnation) Robots() *robots.Robots { return i.life.robots }

func (i incarnation) BuildRobots() error {
	i.life.reloading.Lock()
	defer i.life.reloading.Unlock()
	return i.life.newRobots()
}

func (i incarnation) RunGateway(ctx context.Context) error {
	if i.life.gateway == nil {
		return nil
	}
	return i.life.gateway.Run(ctx)
}

func (i incarnation) Build(tenure extensions.Tenure, links net.Listener) error {
	i.life.tenure = tenure
	return i.life.build(links)
}

func (i incarnation) Run(ctx context.Context, parts extensions.Parts) error {
	return i.life.run(ctx, parts)
}

func (i incarnation) Close() error { return i.life.close() }
