// Package base declares the scalar types that the overlay's packages share.
package base

// BrokerID names a broker in the network.
type BrokerID string

// Instant is a Unix time in microseconds.
type Instant int64

// Duration is a length of time in microseconds.
type Duration int64

// Second is one second.
const Second Duration = 1_000_000

// Seconds returns t as Unix time in s.
func (t Instant) Seconds() float64 { return float64(t) / float64(Second) }
