package client

import (
	"context"
	"errors"
	"strings"

	"callboard/player"
	"callboard/player/iface"
)

// Sync returns once the server has read everything sent earlier on the current
// connection. Its errors are those of Request.
func (c *Client) Sync(ctx context.Context) error {
	s, err := c.current()
	if err != nil || len(s.listed) == 0 {
		return err
	}
	if err := c.syncPortOf(ctx, s.listed[0]); err != nil {
		return err
	}
	return c.syncOtherPorts(ctx, s)
}

func (c *Client) syncPortOf(ctx context.Context, device player.Addr) error {
	// The server answers this itself, in order, however busy its drivers are.
	err := c.Request(ctx, player.Addr{Interf: player.InterfacePlayer}, player.PlayerDriverinfo, &iface.DeviceDriverinfo{Addr: device}, nil)
	if refused := new(*NackError); errors.As(err, refused) {
		return nil
	}
	return err
}

// Connected reports whether the client has a session.
func (c *Client) Connected() bool {
	_, err := c.current()
	return err == nil
}

// Native reports whether the client is connected to a Callboard server, such as its simulator.
func (c *Client) Native() bool {
	s, err := c.current()
	return err == nil && strings.HasSuffix(s.version, ours)
}
