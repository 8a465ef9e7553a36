package overlay

// OnAlive notes that a source has answered a poll, although the answer itself still waits in a
// broker's backlog. A source that counts as unreachable returns only with that answer.
func (b *edge) OnAlive(source BrokerID) {
	if v := b.rosters[source]; v != nil && !v.out {
		v.missed = 0
		v.heard = b.now
	}
}
