package robots

import (
	"context"

	"callboard/bridge/internal/sender"
	"callboard/player"
	"callboard/player/client"
	"callboard/subscribe/protocol"
)

// Forward queues an encoded command or request for a robot, without blocking. h.Addr
// is the address at the robot's Player server, and body is copied. The context only
// supplies the sender. Unless Forward returns an error, answer is called once for a
// request, as by client.Pass, and for a command only if it fails. answer may be nil
// for a command and must not block. Errors include those of client.Pass.
func (r *Robots) Forward(ctx context.Context, robot string, h player.Header, body []byte, answer func(player.Header, []byte, error)) error {
	one := r.now().byName[robot]
	if one == nil {
		return client.ErrAway
	}
	return one.session.client.Pass(h, body, answer)
}

// Release stops a robot's motions that are tied to the context's sender, without
// blocking. With devices, it stops only those.
func (r *Robots) Release(ctx context.Context, robot string, devices ...player.Addr) {
	from := sender.From(ctx)
	from.Release = true
	go r.Command(sender.With(context.Background(), from), protocol.Command{Robot: robot, Name: "stop"})
}
