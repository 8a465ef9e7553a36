package clientapi

import (
	"context"

	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// WaitConn is a Conn that takes read and wait.
type WaitConn interface {
	// Read has answer called with a protocol.ReadResult, unless it returns an error.
	Read(ctx context.Context, m protocol.Read, answer Answer) error
	// Wait has answer called with a protocol.WaitResult, or with nil for an end, unless it returns an error.
	Wait(ctx context.Context, m protocol.Wait, answer Answer) error
}

// ReadBroker is a live Broker that can look at the present of any robot. The right to see it has been checked.
type ReadBroker interface {
	// Read fails with a NeedsSubscription if only a subscription can supply the values.
	Read(ctx context.Context, grant Grant, m protocol.Read) (protocol.ReadResult, error)
	// RobotClock fails with not_found for a robot that no broker knows.
	RobotClock(ctx context.Context, robot string) (subscribe.RobotClock, error)
}

// NeedsSubscription is an error of Read. The subscription's first match has the values, unless it is a blind state.
type NeedsSubscription struct{ protocol.Subscription }

func (*NeedsSubscription) Error() string { return "the expressions need a subscription" }
