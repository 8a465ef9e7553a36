package overlay

import (
	"callboard/bridge/overlay/api"
)

// busyPeriods is how long busy brokers can excuse a source's missing answers.
const busyPeriods = 30

// OnAlive notes that a poll or its answer has met a backlog on its route. That excuses a source
// only while the links, whose heartbeats need no state machine, still lead to it.
func (b *edge) OnAlive(source api.BrokerID) {
	v := b.rosters[source]
	if v == nil || v.out || !b.network.Reaches(source) {
		return
	}
	if b.excusedSince[source] <= v.heard {
		b.excusedSince[source] = b.now
	}
	if b.now-b.excusedSince[source] < busyPeriods*api.Instant(b.cfg.Heartbeat) {
		v.missed = 0
	}
}
