package robots

// UseUpTurn makes the only session wait for a turn at its first late reading. Call it before Run,
// and hasWaited after Run has ended.
func UseUpTurn(r *Robots) (hasWaited func() bool) {
	const usedUp = 1000 * readingsPerTurn
	own := &r.now().sessions[0].turn
	own.readings = usedUp
	return func() bool { return own.readings < usedUp }
}
