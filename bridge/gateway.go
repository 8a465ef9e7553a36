package bridge

import (
	"context"

	"callboard/bridge/gateway"
	"callboard/internal/connlimit"
	"callboard/player"
	"callboard/player/iface"
)

// newGateway makes the Player servers that programs attach to, if any.
func (b *life) newGateway() error {
	c := b.settings.Load()
	if c.Gateway.Listen == "" {
		return nil
	}
	cfg := gateway.Config{
		Listen: c.Gateway.Listen, Players: c.gatewayPlayers(), Offsets: c.ports, Broker: b.node, Owner: gatewayOwner{b},
		Limits: connlimit.Limits{Connections: c.Limits.Connections}, Metrics: b.metrics, Logger: b.config.Logger,
		Layouts: iface.Version(c.Gateway.PlayerVersion), Bind: b.config.host().Listen, Shut: b.hooks.IsGatewayShut,
	}
	var err error
	b.gateway, err = gateway.New(cfg)
	return err
}

// gatewayOwner connects the gateway to the robots, which are created after it.
type gatewayOwner struct{ life *life }

func (o gatewayOwner) Forward(ctx context.Context, robot string, h player.Header, body []byte, answer func(player.Header, []byte, error)) error {
	return o.life.robots.Forward(ctx, robot, h, body, answer)
}

func (o gatewayOwner) Release(ctx context.Context, robot string, devices ...player.Addr) {
	o.life.robots.Release(ctx, robot, devices...)
}

func (s *settings) gatewayPlayers() []gateway.Player {
	players := make([]gateway.Player, len(s.Players))
	for i, p := range s.Players {
		players[i].Address = p.Address
		for _, name := range p.Names() {
			players[i].Robots = append(players[i].Robots, gateway.Robot{Name: name, Devices: p.Robots[name]})
		}
	}
	return players
}

// GatewayPorts returns where Player programs find the robots.
func (b *Bridge) GatewayPorts() []gateway.Port {
	l := b.life.Load()
	if l == nil || l.gateway == nil {
		return nil
	}
	return l.gateway.Ports()
}
