package robots

import "callboard/subscribe/protocol"

// worldOf identifies a world. Robots without a configured world are compared in one world, but
// are listed under the name of their map.
type worldOf struct{ configured, listed string }

// HasWorld reports whether some robot here has a Player server, and so a world for published robots to join.
func (r *Robots) HasWorld() bool { return len(r.roster.Load().players) > 0 }

// findWorld returns the world that a published robot joins: the named one, else the only one,
// else that of the robots without a world. Other brokers count if this one has no Player
// robots, and published robots if none has.
func (r *Robots) findWorld(named string) worldOf {
	var all []worldOf
	for _, s := range r.roster.Load().players { // now would copy the roster for each new robot
		all = append(all, worldOf{s.server.World, s.worldName()})
	}
	if remote := r.comparing.remote.Load(); remote != nil && all == nil {
		for _, p := range *remote {
			switch {
			case p.Published:
			case p.WorldFromMap:
				all = append(all, worldOf{"", p.World})
			default:
				all = append(all, worldOf{p.World, p.World})
			}
		}
	}
	if named != "" {
		for _, w := range all {
			if w.listed == named {
				return w
			}
		}
		return worldOf{named, named}
	}
	if all == nil {
		r.changes.mu.Lock()
		if len(r.changes.worlds) == 1 {
			for world := range r.changes.worlds {
				all = append(all, worldOf{world, world})
			}
		}
		r.changes.mu.Unlock()
	}
	var only worldOf
	for i, w := range all {
		if i == 0 {
			only = w
		} else if w.configured != only.configured {
			return worldOf{}
		} else if w.listed != only.listed {
			only.listed = ""
		}
	}
	return only
}

// PlacePublished is AddPublished for a robot that may name its world. A published robot that
// is away moves to that world.
func (r *Robots) PlacePublished(name, world string) error {
	if one := r.find(name); one != nil && (one.session.client != nil || one.isUp() || one.checkWorld(world) == nil) {
		return nil
	}
	r.RemovePublished(name)
	return r.addPublished(name, r.findWorld(world))
}

// checkWorld returns an error if a reading names another world than its robot's.
func (r *robot) checkWorld(named string) error {
	return checkWorld(r.name, r.session.worldName(), named)
}

func checkWorld(robot, own, named string) error {
	switch {
	case named == "" || named == own:
		return nil
	case own == "":
		return fail(protocol.Conflict, "%s is up without a world, so it cannot join %.64q", robot, named)
	default:
		return fail(protocol.Conflict, "%s is in the world %.64q, not in %.64q", robot, own, named)
	}
}
