package robots

import "time"

// Prime tests the subscriptions just installed on each robot's latest readings, if they
// ask for that. Like Barrier, it returns when the sink has the matches.
func (r *Robots) Prime() {
	all := r.now()
	for _, name := range all.names {
		one := all.byName[name]
		one.session.testing.Lock()
		one.reviewTopics()
		if !one.behind() {
			one.prime()
		}
		one.session.testing.Unlock()
	}
}

// prime requires the session's testing lock.
func (r *robot) prime() {
	r.session.decoded = time.Now() // the reading's age is not delivery latency
	r.matching.Prime()
	if len(r.matched) > 0 {
		r.trail.Primed(r.matching.Version())
		r.post()
	}
}
