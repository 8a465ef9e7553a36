package natsconn

import (
	"context"

	"callboard/bridge/config"
	"callboard/internal/deadline"

	"github.com/nats-io/nats.go"
)

// Use connects, and calls work. nats.go closes a connection for good after a server error that it
// does not know. Use then ends the context of work, and calls it again with a new connection.
func Use(ctx context.Context, c config.NATS, o Options, work func(context.Context, *nats.Conn) error) error {
	conn, err := Connect(ctx, c, o)
	for err == nil {
		err = workUntilClosed(ctx, conn, work)
		if !conn.IsClosed() {
			conn.Close()
			return err
		}
		conn, err = reconnect(ctx, c, o)
	}
	return err
}

// reconnect is Connect for settings that have worked, so it also waits for a refusal to end.
func reconnect(ctx context.Context, c config.NATS, o Options) (*nats.Conn, error) {
	for isFirst := true; deadline.Pause(ctx, redialEach); isFirst = false {
		conn, err := Connect(ctx, c, o)
		if err == nil {
			return conn, nil
		}
		if isFirst && o.Logger != nil && ctx.Err() == nil {
			o.Logger.Warn("cannot reconnect to NATS; retrying", "error", err)
		}
	}
	return nil, ctx.Err()
}

func workUntilClosed(ctx context.Context, conn *nats.Conn, work func(context.Context, *nats.Conn) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	conn.SetClosedHandler(func(*nats.Conn) { cancel() })
	if conn.IsClosed() {
		return nats.ErrConnectionClosed
	}
	return work(ctx, conn)
}
