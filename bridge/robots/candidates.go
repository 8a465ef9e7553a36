package robots

import "callboard/subscribe"

// candidates returns, by name, the robots that may notify a subscription. It takes time only for
// those that the subscription names. The caller must not change the map.
func (r *Robots) candidates(sub *subscribe.Subscription) map[string]*robot {
	all := r.now().byName
	names, limited := sub.Notifiers()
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
