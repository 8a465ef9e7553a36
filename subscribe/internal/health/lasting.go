package health

// What subscribers are told. With FirstTimeout, it stays within 2 s of a limit.
const (
	reportAfter = 1 // s that a fault must last, so that the reports do not flicker
	recurrences = 3 // brief faults, each within calmAfter of the last, that count as one lasting fault
	calmAfter   = 2 // s without a fault that end such a series

	slack = 1e-6 // s by which times may be inexact
)

// lasting finds out which faults have lasted. The zero value of F is no fault. Each review calls
// Note for the present faults, and then settle.
type lasting[K, F comparable] struct {
	faults map[K]*fault[F]
}

// fault is one fault or a series of them. Its times are in s.
type fault[F comparable] struct {
	present  F // in this review
	reported F

	isUrgent bool // see NoteBriefFault
	isActive bool // in the last review
	episodes int
	began    float64 // the first episode
	since    float64 // from when present has differed from reported
	lastSeen float64
}

// NoteFault takes a fault that is present in this review.
func NoteFault[K comparable, F comparable](l *lasting[K, F], key K, present F) {
	f := l.faults[key]
	if f == nil {
		if l.faults == nil {
			l.faults = map[K]*fault[F]{}
		}
		f = new(fault[F])
		l.faults[key] = f
	}
	f.present = present
}

// NoteBriefFault takes a fault that is reported from the next review on, however short it was.
func NoteBriefFault[K comparable, F comparable](l *lasting[K, F], key K, present F) {
	NoteFault(l, key, present)
	l.faults[key].isUrgent = true
}

// settleFaults ends a review at a time in s, and reports whether a reported fault has changed.
func settleFaults[K comparable, F comparable](l *lasting[K, F], now float64) (changed bool) {
	if len(l.faults) == 0 { // the usual case, and even a loop over an empty map takes time
		return false
	}
	var none F
	for key, f := range l.faults {
		before := f.reported
		switch {
		case f.present != none:
			persistFault(f, now)
		case now-f.lastSeen >= calmAfter:
			f.reported = none
			delete(l.faults, key)
		case f.episodes < recurrences && !f.isUrgent:
			f.reported = none
		}
		f.isActive = f.present != none
		f.present = none
		changed = changed || f.reported != before
	}
	return changed
}

func persistFault[F comparable](f *fault[F], now float64) {
	var none F
	if f.episodes == 0 {
		f.began = now
	}
	if !f.isActive {
		f.episodes++
		f.since = now
	}
	f.lastSeen = now
	from := f.since
	if f.episodes >= recurrences && f.reported == none {
		from = f.began
	}
	if f.present == f.reported || f.isUrgent && f.reported == none || now-from >= reportAfter-slack {
		f.reported = f.present
		f.since = now
	}
}

// reportedFault returns a key's fault, if that has lasted.
func reportedFault[K comparable, F comparable](l *lasting[K, F], key K) (reported F) {
	if f := l.faults[key]; f != nil {
		return f.reported
	}
	return reported
}

// faultRecurs reports whether a key has had a series of brief faults.
func faultRecurs[K comparable, F comparable](l *lasting[K, F], key K) bool {
	var none F
	f := l.faults[key]
	return f != nil && f.reported != none && f.episodes >= recurrences
}

// ReportedFaults returns the faults that have lasted. It is not nil.
func ReportedFaults[K comparable, F comparable](l *lasting[K, F]) map[K]F {
	var none F
	all := map[K]F{}
	for key, f := range l.faults {
		if f.reported != none {
			all[key] = f.reported
		}
	}
	return all
}
