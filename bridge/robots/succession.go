package robots

import "slices"

// passStops gives the unconfirmed stops of ended robots to the added robots that read their devices, under any
// name. If none does, the robot with the same name gets them, because only its address may have changed.
func (all *roster) passStops(gone, added []*session) {
	candidates := map[string][]*robot{} // by address
	for _, s := range added {
		candidates[s.server.Address] = append(candidates[s.server.Address], s.robots...)
	}
	hasInherited := map[*robot]bool{}
	var unclaimed []*robot
	for _, s := range gone {
		atAddress := candidates[s.server.Address]
		for _, old := range s.robots {
			i := slices.IndexFunc(atAddress, func(next *robot) bool { return !hasInherited[next] && next.hasDevicesOf(old) })
			if i < 0 {
				unclaimed = append(unclaimed, old)
				continue
			}
			hasInherited[atAddress[i]] = true
			atAddress[i].pilot.InheritStops(old.pilot)
		}
	}
	for _, old := range unclaimed {
		if next := all.byName[old.name]; next != nil && !hasInherited[next] {
			next.pilot.InheritStops(old.pilot)
		}
	}
}

func (r *robot) hasDevicesOf(old *robot) bool {
	return r.session.server.Address == old.session.server.Address && slices.Equal(r.patterns, old.patterns)
}
