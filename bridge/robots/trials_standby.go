package robots

import (
	"context"
	"slices"

	"callboard/bridge/drive/reset"
	"callboard/bridge/robots/annotate"
	"callboard/bridge/robots/layout"
	"callboard/bridge/robots/shadow"
	"callboard/player"
)

// replicateTrial precedes the active's test of a device's reading. It requires the testing lock.
func (r *robot) replicateTrial(d *player.Device) {
	if d.Annotation.Published {
		return
	}
	last := r.trail.Trial()
	hasOldStall := d.Interf == player.InterfacePosition2D && r.session.annotator.HasOldStall(d.Addr)
	if last.Number == d.Annotation.Trial && last.IsResetting == d.Annotation.Resetting && last.HasOldStall(d.Addr) == hasOldStall {
		return
	}
	next := shadow.Trial{Number: d.Annotation.Trial, IsResetting: d.Annotation.Resetting, World: r.session.worldTrial()}
	base := layout.Bare(d.Addr)
	next.OldStalls = slices.DeleteFunc(slices.Clone(last.OldStalls), func(a player.Addr) bool { return a == base })
	if hasOldStall {
		next.OldStalls = append(next.OldStalls, base)
	}
	r.postTrial(next)
}

// replicateWorldTrial reports a change of the world's state ahead of the readings, because the
// standby's rules test those as they arrive.
func (s *session) replicateWorldTrial() {
	if len(s.robots) == 0 || s.robots[0].trail == nil {
		return
	}
	s.testing.Lock()
	defer s.testing.Unlock()
	select {
	case <-s.ending: // the trail has passed to its successor
		return
	default:
	}
	if r := s.robots[0]; !r.behind() {
		r.postTrial(*r.currentTrial())
	}
}

// postTrial does not wait for the next heartbeat. It requires the testing lock.
func (r *robot) postTrial(trial shadow.Trial) {
	r.post()
	r.trail.SetTrial(trial)
	r.session.owner.config.Post(r.name, nil, r.session.decoded, r.trail.Post(nil))
}

// currentTrial returns the shadow.State.Trial of a robot. It requires the testing lock.
func (r *robot) currentTrial() *shadow.Trial {
	if r.session.client == nil {
		return nil
	}
	trial := *r.trail.Trial()
	trial.World = r.session.worldTrial()
	return &trial
}

func (s *session) worldTrial() shadow.WorldTrial {
	world := s.worldName()
	state := s.owner.trials.stateOf(world)
	return shadow.WorldTrial{Name: world, Number: state.Number, IsResetting: state.IsResetting, Next: state.Next, After: state.After}
}

// followTrial gives a standby's annotators the active's trial and old stalls, for its rules and
// for a takeover. It requires the testing lock.
func (r *robot) followTrial(x shadow.Item) {
	trial, _ := x.(*shadow.Trial)
	if state, is := x.(*shadow.State); is {
		trial = state.Trial
	}
	if trial == nil || r.session.client == nil {
		return
	}
	for _, base := range slices.Concat(r.oldStalls, trial.OldStalls) {
		r.session.annotator.SetOldStall(base, trial.HasOldStall(base))
	}
	r.oldStalls = trial.OldStalls

	all := r.session.owner
	state, isNew := all.trials.follow(trial.World)
	sessions := []*session{r.session} // it may have learned its world since it connected
	if isNew {
		sessions = all.roster.Load().players
	}
	for _, s := range sessions {
		if s.worldName() == trial.World.Name && s.isLiveSimulation() {
			s.annotator.SetTrial(state)
		}
	}
}

// follow takes the active's state of a world, and returns the newest. Each robot brings it, in no
// order with the others.
func (t *trials) follow(world shadow.WorldTrial) (state annotate.Trial, isNew bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.prepare()
	old := t.states[world.Name]
	isLater := world.Number > old.Number || world.Number == old.Number && world.IsResetting && !old.IsResetting
	if t.isFollowed[world.Name] && !isLater {
		return old, false
	}
	state = annotate.Trial{Number: world.Number, IsResetting: world.IsResetting, Next: world.Next, After: world.After, IsDue: !world.IsResetting}
	t.isFollowed[world.Name] = true
	t.states[world.Name] = state
	return state, true
}

// unfollow lets the next states replace the known ones, because a restarted active counts from the beginning.
func (t *trials) unfollow() {
	t.mu.Lock()
	defer t.mu.Unlock()
	clear(t.isFollowed)
}

// suspended returns the next trial of each world that is being reset and has no claim.
func (t *trials) suspended() map[string]uint32 {
	t.mu.Lock()
	defer t.mu.Unlock()
	next := map[string]uint32{}
	for world, state := range t.states {
		if state.IsResetting && t.claims[world] == nil {
			next[world] = state.Next
		}
	}
	return next
}

// takeOverResets ends the resets that the active left unfinished, once their placements have had time to show.
func (r *Robots) takeOverResets() {
	for world, next := range r.trials.suspended() {
		c := &claim{id: "takeover", world: world, next: next, ended: make(chan struct{})}
		c.mu.Lock()
		if r.trials.acquire(context.Background(), c) == nil {
			r.holdWorld(c, reset.Grace)
		}
		c.mu.Unlock()
	}
}
