package client

import (
	"context"
	"slices"
	"sync"

	"callboard/player"
)

// Visit connects once, calls ask, and disconnects. It opens no device, so it starts no driver
// and disturbs no other client. It replaces Config.Open and Config.Handler.
func Visit(ctx context.Context, cfg Config, ask func(*Client) error) error {
	connected := make(firstOutcome, 1)
	cfg.Open = func(player.Addr) bool { return false }
	cfg.Handler = connected
	c, err := New(cfg)
	if err != nil {
		return err
	}
	var running sync.WaitGroup
	defer running.Wait()
	ctx, disconnect := context.WithCancel(ctx)
	defer disconnect()
	running.Go(func() { connected.Down(c.Run(ctx)) })
	if err := <-connected; err != nil {
		return err
	}
	return ask(c)
}

// Reply is a server's ACK or NACK.
type Reply struct {
	Header player.Header
	Body   []byte
}

// PassAside is Pass for a request, over a connection of its own, and waits for the reply. On the
// session's connection, that would queue after readings that wait for Config.Room.
func (c *Client) PassAside(ctx context.Context, h player.Header, body []byte) (reply Reply, err error) {
	err = Visit(ctx, Config{Address: c.cfg.Address, Dial: c.cfg.Dial, Ports: c.cfg.Ports}, func(aside *Client) error {
		answered := make(chan error, 1)
		err := aside.Pass(h, body, func(h player.Header, body []byte, err error) {
			reply = Reply{Header: h, Body: slices.Clone(body)}
			answered <- err
		})
		if err != nil {
			return err
		}
		return <-answered // the end of ctx ends the connection
	})
	return reply, err
}

// firstOutcome is a Handler that receives nil when the client connects, or its error.
type firstOutcome chan error

func (c firstOutcome) offer(err error) {
	select {
	case c <- err:
	default:
	}
}

func (c firstOutcome) Up([]Device)              { c.offer(nil) }
func (c firstOutcome) Down(err error)           { c.offer(err) }
func (firstOutcome) Changed(Device)             {}
func (firstOutcome) Message(player.Header, any) {}
func (firstOutcome) Round()                     {}
func (firstOutcome) Overflow(uint64)            {}
