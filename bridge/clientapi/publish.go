package clientapi

import (
	"context"

	"callboard/subscribe/protocol"
)

// PublishBroker is a Broker that accepts published readings.
type PublishBroker interface {
	// Publish queues a reading whose rights have been checked, and blocks while the queue
	// is full. Unless it returns an error, the answer goes through the Outbox.
	Publish(ctx context.Context, conn uint64, m *protocol.Publish) error
}

// PublishConn is a Conn whose client can publish readings.
type PublishConn interface {
	Publish(ctx context.Context, m *protocol.Publish) error
}
