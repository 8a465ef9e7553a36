package holds

import "slices"

// Changes returns what a book lacks of the present orders if it has merged the earlier ones.
// ok is false if an order that stood has been forgotten since, so that no change reports its end.
func Changes(earlier, present []Order) (changes []Order, ok bool) {
	known := make(map[Hold]Order, len(earlier))
	for _, o := range earlier {
		known[o.identity()] = o
	}
	for _, o := range present {
		old, isKnown := known[o.identity()]
		delete(known, o.identity())
		if !isKnown || old.Hold != o.Hold {
			changes = append(changes, o)
			continue
		}
		o.Released = scopesWithout(o.Released, old.Released)
		if len(o.Released) > 0 || o.Ended != old.Ended || o.EndRank != old.EndRank {
			changes = append(changes, o)
		}
	}
	for _, forgotten := range known {
		if !forgotten.Ended {
			return nil, false
		}
	}
	return changes, true
}

func scopesWithout(all, others []Scope) []Scope {
	if slices.Equal(all, others) {
		return nil
	}
	isOther := make(map[Scope]bool, len(others))
	for _, scope := range others {
		isOther[scope] = true
	}
	return slices.DeleteFunc(slices.Clone(all), func(scope Scope) bool { return isOther[scope] })
}
