package engine

import (
	"context"
	"slices"

	"callboard/bridge/config"
	"callboard/player/deadline"

	"github.com/nats-io/nats.go"
)

// Use connects, and calls work. nats.go closes a connection for good after a server error that it
// does not know. Use then ends the context of work, and calls it again with a new connection.
func Use(ctx context.Context, c config.NATS, o Options, work func(context.Context, *nats.Conn) error) error {
	for {
		wasClosed, err := useOnce(ctx, c, o, work)
		if !wasClosed {
			return err
		}
		if !deadline.Pause(ctx, redialEach) {
			return ctx.Err()
		}
	}
}

func useOnce(ctx context.Context, c config.NATS, o Options, work func(context.Context, *nats.Conn) error) (wasClosed bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	o.More = append(slices.Clip(o.More), nats.ClosedHandler(func(*nats.Conn) { cancel() }))
	conn, err := Connect(ctx, c, o)
	if err != nil {
		return false, err
	}
	defer conn.Close()
	err = work(ctx, conn)
	return conn.IsClosed(), err
}
