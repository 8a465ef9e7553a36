package api

import (
	"slices"

	"callboard/subscribe/protocol"
)

// Selected reports whether every subscription has selected values instead of the reading.
//
// Deprecated: Check the Values of each element of Subscriptions.
func (n *Notify) Selected() bool {
	return !slices.ContainsFunc(n.Subscriptions, func(m protocol.Matched) bool { return m.Values == nil })
}

// StateAgain is an element of Watch.Again.
//
// Deprecated: Brokers ignore it.
type StateAgain struct {
	Key   Key    `wire:"1"`
	Robot string `wire:"2"`
	ID    string `wire:"3"`
	Seq   uint64 `wire:"4"`
	Since Epoch  `wire:"5"`
}

// Begun is an element of Told.Begun.
//
// Deprecated: Brokers ignore it.
type Begun struct {
	ID    string `wire:"1"`
	Since Epoch  `wire:"2"`
}

// SeenSource is an element of Told.Seen.
//
// Deprecated: Brokers ignore it.
type SeenSource struct {
	Broker  BrokerID `wire:"1"`
	Version uint64   `wire:"2"`
	At      uint64   `wire:"3"`
}

// AwayRobot is an element of Told.Away.
//
// Deprecated: Brokers ignore it.
type AwayRobot struct {
	Robot  string   `wire:"1"`
	Broker BrokerID `wire:"2"`
}
