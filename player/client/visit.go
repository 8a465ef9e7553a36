package client

import (
	"context"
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
