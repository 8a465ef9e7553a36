package client

import (
	"context"

	"callboard/player"
	"callboard/player/iface"
)

// BoolProperty reads a boolean property of a driver.
//
// Deprecated: Use [Client.Request] with [iface.ReqGetBoolprop].
func (c *Client) BoolProperty(ctx context.Context, addr player.Addr, key string) (bool, error) {
	var got iface.BoolpropReq
	err := c.Request(ctx, addr, iface.ReqGetBoolprop, &iface.BoolpropReq{Key: iface.CString(key)}, &got)
	return got.Value != 0, err
}

// SetBoolProperty writes a boolean property of a driver.
//
// Deprecated: Use [Client.Request] with [iface.ReqSetBoolprop].
func (c *Client) SetBoolProperty(ctx context.Context, addr player.Addr, key string, value bool) error {
	req := &iface.BoolpropReq{Key: iface.CString(key)}
	if value {
		req.Value = 1
	}
	return c.Request(ctx, addr, iface.ReqSetBoolprop, req, nil)
}

// IntProperty reads an integer property of a driver.
//
// Deprecated: Use [Client.Request] with [iface.ReqGetIntprop].
func (c *Client) IntProperty(ctx context.Context, addr player.Addr, key string) (int32, error) {
	var got iface.IntpropReq
	err := c.Request(ctx, addr, iface.ReqGetIntprop, &iface.IntpropReq{Key: iface.CString(key)}, &got)
	return got.Value, err
}

// SetIntProperty writes an integer property of a driver.
//
// Deprecated: Use [Client.Request] with [iface.ReqSetIntprop].
func (c *Client) SetIntProperty(ctx context.Context, addr player.Addr, key string, value int32) error {
	return c.Request(ctx, addr, iface.ReqSetIntprop, &iface.IntpropReq{Key: iface.CString(key), Value: value}, nil)
}

// FloatProperty reads a floating-point property of a driver.
//
// Deprecated: Use [Client.Request] with [iface.ReqGetDblprop].
func (c *Client) FloatProperty(ctx context.Context, addr player.Addr, key string) (float64, error) {
	var got iface.DblpropReq
	err := c.Request(ctx, addr, iface.ReqGetDblprop, &iface.DblpropReq{Key: iface.CString(key)}, &got)
	return got.Value, err
}

// SetFloatProperty writes a floating-point property of a driver.
//
// Deprecated: Use [Client.Request] with [iface.ReqSetDblprop].
func (c *Client) SetFloatProperty(ctx context.Context, addr player.Addr, key string, value float64) error {
	return c.Request(ctx, addr, iface.ReqSetDblprop, &iface.DblpropReq{Key: iface.CString(key), Value: value}, nil)
}

// TextProperty reads a string property of a driver.
//
// Deprecated: Use [Client.Request] with [iface.ReqGetStrprop].
func (c *Client) TextProperty(ctx context.Context, addr player.Addr, key string) (string, error) {
	var got iface.StrpropReq
	err := c.Request(ctx, addr, iface.ReqGetStrprop, &iface.StrpropReq{Key: iface.CString(key)}, &got)
	return iface.GoString(got.Value), err
}

// SetTextProperty writes a string property of a driver.
//
// Deprecated: Use [Client.Request] with [iface.ReqSetStrprop].
func (c *Client) SetTextProperty(ctx context.Context, addr player.Addr, key, value string) error {
	return c.Request(ctx, addr, iface.ReqSetStrprop, &iface.StrpropReq{Key: iface.CString(key), Value: iface.CString(value)}, nil)
}

// Poller has no effect.
//
// Deprecated: Each client reads in its own goroutine, which has the lower latency.
type Poller struct{}

// NewPoller returns a Poller. It never calls burst.
//
// Deprecated: See [Poller].
func NewPoller(burst func(read func())) *Poller { return &Poller{} }

// Run returns when ctx ends.
func (*Poller) Run(ctx context.Context) { <-ctx.Done() }
