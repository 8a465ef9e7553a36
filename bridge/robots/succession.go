package robots

import (
	"slices"

	"callboard/bridge/drive/sender"
)

// passMotions gives the motions of ended robots to the added robots that read their devices, under any
// name. If none does, the robot with the same name gets them, because only its address may have changed.
func (all *roster) passMotions(gone, added []*session) {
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
			atAddress[i].inheritMotions(old)
		}
	}
	for _, old := range unclaimed {
		if next := all.byName[old.name]; next != nil && !hasInherited[next] {
			next.inheritMotions(old)
		}
	}
}

func (r *robot) hasDevicesOf(old *robot) bool {
	return r.session.server.Address == old.session.server.Address && slices.Equal(r.patterns, old.patterns)
}

func (r *robot) inheritMotions(old *robot) {
	r.pilot.InheritMotions(old.pilot)
	r.formerNames = slices.Clone(old.formerNames)
	if old.name != r.name && !slices.Contains(r.formerNames, old.name) {
		r.formerNames = append(r.formerNames, old.name)
	}
}

// abandonRenamed passes the release of a lost sender to the robots that had a name before a reload.
// The sender's broker knows only the name to which the velocity was sent.
func (r *Robots) abandonRenamed(name string, lost sender.Sender) {
	for _, s := range r.now().players {
		for _, one := range s.robots {
			if slices.Contains(one.formerNames, name) {
				one.pilot.Abandon(lost)
			}
		}
	}
}
