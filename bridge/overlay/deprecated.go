package overlay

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
