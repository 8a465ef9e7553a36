package robots

import (
	"slices"

	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// candidates returns, by name, the robots that may notify a subscription. It takes time only for
// those that the subscription names. The caller must not change the map.
func (r *Robots) candidates(sub *subscribe.Subscription) map[string]*robot {
	all := r.now().byName
	names, limited := candidateNames(sub)
	if !limited {
		return all
	}
	named := map[string]*robot{}
	for _, name := range names {
		if one := all[name]; one != nil {
			named[name] = one
		}
	}
	return named
}

func candidateNames(sub *subscribe.Subscription) (names []string, limited bool) {
	names, limited = sub.Candidates()
	if sub.Spec.Trigger == protocol.TriggerChange { // it also reports the robots that its condition excludes
		limited = limited && len(names) > 0 && slices.Equal(names, sub.Spec.Robots)
	}
	return names, limited
}
