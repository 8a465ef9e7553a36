package overlay

import (
	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// forgetDeparted takes robots out of the roster that have departed more than the session time ago,
// with their devices. A client that was absent then has returned by now, or has lost its session.
// Edges get the whole roster afterwards, so this runs only four times in a session time.
func (b *source) forgetDeparted() {
	sessionTime := api.Instant(b.cfg.Inbox.Keep)
	if b.now-b.sweptAt < sessionTime/4 {
		return
	}
	b.sweptAt = b.now
	count := len(b.own.names)
	b.own.removeFunc(func(name string) bool {
		robot, _ := protocol.SplitAwayName(name)
		if b.robots.named[robot] != nil || b.goOn[robot] != nil {
			return false
		}
		a := b.own.robots[robot]
		return a == nil || api.Instant(a.Changed) <= b.now-sessionTime // versions are times
	})
	if len(b.own.names) < count {
		b.ownWhole = b.ownVersion()
	}
}
