package client

import (
	"slices"
	"time"

	"callboard/player"
)

// Opening is a device that the server is still opening.
type Opening struct {
	player.Addr
	Since time.Time // when the client asked for it
}

// Opening returns the devices that are being opened, in the server's order. It
// may be called at any time, also before Handler.Up.
func (c *Client) Opening() []Opening {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.starting)
}
