package robots

import (
	"slices"
	"time"

	"callboard/internal/sorting"
	"callboard/subscribe"
)

// Prime tests the subscriptions just installed on each robot's latest readings, if they
// ask for that. Like Barrier, it returns when the sink has the matches.
func (r *Robots) Prime() { r.primeNamed(r.now().names) }

// PrimeFor is Prime for only the robots that may notify the given subscriptions.
func (r *Robots) PrimeFor(subs []*subscribe.Subscription) {
	var all []string
	for _, sub := range subs {
		names, limited := sub.Notifiers()
		if !limited {
			r.Prime()
			return
		}
		all = append(all, names...)
	}
	sorting.Sort(all)
	r.primeNamed(slices.Compact(all))
}

// CountPrimed returns at most how many pairs of a subscription and a robot of a fleet are primed.
func CountPrimed(subs []*subscribe.Subscription, fleet int) (count int) {
	for _, sub := range subs {
		if names, limited := sub.Notifiers(); limited {
			count += min(len(names), fleet)
		} else {
			count += fleet
		}
	}
	return count
}

func (r *Robots) primeNamed(names []string) {
	for _, name := range names {
		one := r.find(name)
		if one == nil {
			continue
		}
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
	r.session.stopwatch.start(r, &r.session.lane, r.session.decoded)
	defer r.session.stopwatch.stop()
	r.matching.Prime()
	if len(r.matched) > 0 {
		r.trail.Primed(r.matching.Version())
		r.post()
	}
}
