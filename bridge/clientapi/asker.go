package clientapi

import "context"

type askerKey struct{}

// WithAsker returns a context for Broker.List that names the connection which asks.
func WithAsker(ctx context.Context, conn uint64) context.Context {
	return context.WithValue(ctx, askerKey{}, conn)
}

// Asker returns the connection of WithAsker.
func Asker(ctx context.Context) (conn uint64, found bool) {
	conn, found = ctx.Value(askerKey{}).(uint64)
	return conn, found
}
