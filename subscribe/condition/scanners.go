package condition

// outdatedScanners is a Devices that knows which of a robot's scanners are outdated. It is asked only
// while Env.IsSilent is set.
type outdatedScanners interface {
	// IsAnsweredByOutdated reports whether an outdated scanner answers a need.
	IsAnsweredByOutdated(*Need) bool
}

// readsOutdatedScanner reports whether the program reads a sector that an outdated scanner answers.
func (p *Program) readsOutdatedScanner(e *Env) bool {
	scanners, ok := e.Devices.(outdatedScanners)
	needs := p.Needs()
	for i := 0; ok && i < len(needs); i++ {
		if scanners.IsAnsweredByOutdated(&needs[i]) {
			return true
		}
	}
	return false
}

// readsSeveralSectors reports whether different scanners may answer the program's terms.
func (p *Program) readsSeveralSectors() bool {
	sectors := 0
	for _, need := range p.Needs() {
		if need.IsScan() {
			sectors++
		}
	}
	return sectors > 1
}
