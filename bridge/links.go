package bridge

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/link"
	"callboard/bridge/link/multicast/socket"
	"callboard/bridge/overlay/api"
)

// newLinks makes the links. A broker without neighbours has them too, since a reload may add some.
func (b *life) newLinks() error {
	c := b.settings.Load()
	standalone := b.isStandalone()
	b.node.SetStandalone(standalone)
	handler := b.node.Neighbours()
	l := link.Config{
		Self:       api.BrokerID(c.Broker.ID),
		Neighbours: neighbours(c.Neighbours),
		Heartbeat:  time.Duration(c.Broker.Heartbeat * float64(time.Second)),
		Registry:   api.Mode(c.Registry.Mode),
		Transport:  currentTransport{bridge: b.Bridge},
		Handler:    handler,
		Served:     handler.Served,
		Names:      handler.Names,
		Knock:      true,
		Reorder:    true,
		Jitter:     b.config.host().Jitter,
		Logger:     b.config.Logger,

		RegistryBroker: api.BrokerID(c.Registry.Broker),
	}
	if b.votes != nil {
		l.Votes = b.votes
	}
	var err error
	if !standalone {
		if l.Segments, err = b.newSegments(); err != nil {
			return err
		}
	}
	if b.linkListener == nil && c.Broker.Links != "" {
		if b.linkListener, err = b.listenForLinks(); err != nil {
			return err
		}
	}
	if b.linkListener != nil {
		l.Listener = b.linkListener
	}
	if c.Adhoc != nil {
		l.Moving, l.DialMax = true, time.Second // who has come into range is not long in it
	}
	if b.links, err = link.New(l); err == nil && c.Adhoc != nil {
		b.finder, err = b.newFinder(handler)
	}
	return err
}

// hasOtherBrokers reports whether the configuration lets other brokers add robots to this one's worlds.
func (b *life) hasOtherBrokers() bool {
	return !b.isStandalone() || b.settings.Load().Fleet != nil
}

func (b *life) isStandalone() bool {
	return !b.mayHavePeers() && b.linkListener == nil
}

// mayHavePeers reports whether the configuration allows links with other brokers.
func (b *Bridge) mayHavePeers() bool {
	c := b.settings.Load()
	return len(c.Neighbours) > 0 || c.Adhoc != nil || c.Broker.Links != ""
}

func (b *Bridge) listenForLinks() (net.Listener, error) {
	address := b.config.Config.Broker.Links
	socket, err := b.config.host().Listen(address)
	if err != nil {
		return nil, fmt.Errorf("cannot listen on %s for links: %w", address, err)
	}
	return socket, nil
}

// currentTransport secures each new link with the certificates that were loaded last.
type currentTransport struct {
	bridge *Bridge
}

func (t currentTransport) Dial(ctx context.Context, address string) (net.Conn, error) {
	return t.bridge.config.host().Dial(ctx, address)
}

func (t currentTransport) Secure(ctx context.Context, conn net.Conn, dialed bool) (net.Conn, error) {
	return t.bridge.settings.Load().transport.Secure(ctx, conn, dialed)
}

func (t currentTransport) Verify(conn net.Conn, n link.Neighbour) error {
	return t.bridge.settings.Load().transport.Verify(conn, n)
}

// newSegments joins the configured segments.
func (b *life) newSegments() ([]link.Segment, error) {
	var all []link.Segment
	for _, c := range b.config.Config.Segments {
		group, err := netip.ParseAddrPort(c.Group)
		if err != nil {
			return nil, fmt.Errorf("segment %s: %w", c.Group, err)
		}
		s, err := socket.Open(socket.Config{Interface: c.Interface, Group: group, Datagram: c.Datagram, Logger: b.config.Logger})
		if err != nil {
			return nil, err
		}
		b.segments = append(b.segments, s)
		all = append(all, link.Segment{Group: s, Rate: c.Rate, Datagram: c.Datagram})
	}
	return all, nil
}

func neighbours(all []config.Neighbour) []link.Neighbour {
	out := make([]link.Neighbour, len(all))
	for i, n := range all {
		out[i] = link.Neighbour{ID: api.BrokerID(n.ID), Address: n.Address, Others: n.Others, Compress: n.Compress, Uncompressed: n.Uncompressed}
	}
	return out
}
