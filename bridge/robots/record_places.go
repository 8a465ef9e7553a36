package robots

import (
	"encoding/json"
	"slices"

	"callboard/bridge/robots/poses"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/proximity"
)

// placesPart is the robot's places in the queues of fleet_first.
func placesPart() recordPart {
	return recordPart{name: "places", save: (*robot).savePlaces, restore: (*robot).restorePlaces}
}

func (r *robot) queues() poses.Queues { return poses.QueuesOf(r.session.owner.Poses()) }

func (r *robot) placesConfig() *subscribe.PlacesConfig {
	return &subscribe.PlacesConfig{Issue: r.queues().Issue, Changed: r.noteRecordChange, NotesFirst: r.session.server.Turn != 0}
}

func (r *robot) savePlaces() any {
	if all := r.matching.Places().All(); len(all) > 0 {
		return all
	}
	return nil
}

func (r *robot) restorePlaces(encoded []byte) error {
	var all []subscribe.Place
	if err := json.Unmarshal(encoded, &all); err != nil {
		return err
	}
	for i, place := range all {
		r.queues().Observe(place.Ticket)
		if !r.session.configured.Fleet {
			all[i].Behind = ""
		} else if place.Behind != "" {
			r.queues().Expect(r.session.server.World, place.Behind)
		}
	}
	r.matching.Places().Restore(all)
	if !r.isUp() { // ticks must not leave it out as a newcomer
		r.session.report(proximity.Report{Robot: r.name, Kind: proximity.Valued, Values: &proximity.Values{Away: true}})
	}
	return nil
}

// leaveWorld takes the robot of an ended session out of its world.
func (r *robot) leaveWorld(hasSuccessor bool) {
	s := r.session
	s.testing.Lock()
	defer s.testing.Unlock()
	mayMove := s.configured.Fleet && !hasSuccessor
	if mayMove && (r.savePlaces() != nil || r.isNeededByLimit()) {
		r.queues().HandOver(s.server.World, r.name)
	} else {
		s.owner.Poses().Remove(s.server.World, r.name)
	}
}

// endRemovedQueues follows a change of the rules.
func endRemovedQueues(old, next *rulebook, all *roster) {
	var removed []condition.Argument
	for _, sub := range old.compiled.Subscriptions() {
		if !slices.Contains(next.compiled.Subscriptions(), sub) {
			removed = append(removed, sub.Arguments()...)
		}
	}
	if len(removed) == 0 {
		return
	}
	for _, one := range all.byName {
		one.session.testing.Lock()
		subscribe.ForgetUnusedArguments(one.matching, removed)
		one.session.testing.Unlock()
	}
}
