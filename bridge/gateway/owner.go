package gateway

import (
	"context"
	"crypto/rand"
	"time"

	"callboard/bridge/drive/sender"
	"callboard/player"
	"callboard/player/server"
)

// Owner controls the motion of robots. See robots.Robots for its methods.
type Owner interface {
	Forward(ctx context.Context, robot string, h player.Header, body []byte, answer func(player.Header, []byte, error)) error
	Release(ctx context.Context, robot string, devices ...player.Addr)
}

// commandTTL is how long a command can wait in the Owner's queue.
const commandTTL = 2 * time.Second

// origin is a program that has sent something to a robot.
type origin struct {
	ctx     context.Context                    // carries the sender
	dropped func(player.Header, []byte, error) // counts a command that failed
	robots  []string                           // that it has sent something to
}

// origin returns the state of a client. Only the client's own goroutine calls it.
func (r *robot) origin(c server.Client) *origin {
	if o, ok := r.origins.Load(c); ok {
		return o.(*origin)
	}
	o := &origin{
		ctx:     sender.With(context.Background(), sender.Sender{ID: rand.Text(), Name: "gateway " + c.Address(), Tied: true}),
		dropped: func(_ player.Header, _ []byte, err error) { r.counters.failed(&r.counters.commands, err) },
	}
	r.origins.Store(c, o)
	return o
}

// Left ends the program's motion of a device that it has closed.
func (r *robot) Left(dev player.Addr, c server.Client) {
	o, sent := r.origins.Load(c)
	if there, ok := r.there(dev); ok && sent {
		r.remote.gateway.config.Owner.Release(o.(*origin).ctx, r.ownerOf(there).name, there)
	}
}

// Disconnected ends all of the program's motions, including those of devices that it
// never opened.
func (r *robot) Disconnected(c server.Client) {
	if o, sent := r.origins.LoadAndDelete(c); sent {
		for _, name := range o.(*origin).robots {
			r.remote.gateway.config.Owner.Release(o.(*origin).ctx, name)
		}
	}
}
