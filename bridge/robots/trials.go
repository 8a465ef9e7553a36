package robots

import (
	"context"
	"slices"
	"sync"
	"time"

	"callboard/bridge/drive/reset"
	"callboard/bridge/drive/sender"
	"callboard/bridge/robots/annotate"
	"callboard/internal/longlock"
	"callboard/player"
	"callboard/subscribe/protocol"
)

// simulatorTime is how long a reset waits for a simulator that it only notifies.
const simulatorTime = reset.Grace / 8

// trials holds the trial of each world that has been reset, and the resets in flight. The zero value has none.
type trials struct {
	mu     sync.Mutex
	states map[string]annotate.Trial // by world
	claims map[string]*claim         // likewise

	isFollowed map[string]bool // the worlds whose states a standby has from the present active
}

// claim is this broker's part of one reset of one world.
type claim struct {
	id    string
	world string
	ended chan struct{}

	sessions []*session // guarded by trials.mu

	mu       longlock.Mutex // held during a phase
	expiry   *time.Timer    // ends it if the leading broker fails
	robots   []*robot
	group    reset.Group
	next     uint32 // the trial that follows; 0 before Suspend
	hasBegun bool
}

// Reset carries out a phase of a reset. stop stops a robot, in the order of the client's commands.
// The context supplies the client's sender.
func (r *Robots) Reset(ctx context.Context, step reset.Step, stop func(ctx context.Context, robot string) error) (report reset.Report, err error) {
	ctx, cancel := context.WithTimeout(ctx, step.TimeLeft())
	defer cancel()
	switch step.Phase {
	case reset.Survey:
		return reset.Report{Members: r.surveyReset(ctx, step)}, nil
	case reset.Claim:
		return r.claimWorld(ctx, step, stop)
	}
	c := r.trials.find(step.World, step.ID)
	if c == nil {
		return report, fail(protocol.Unavailable, "the reset has expired there")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if r.trials.find(step.World, step.ID) != c {
		return report, fail(protocol.Unavailable, "the reset has expired there")
	}
	switch step.Phase {
	case reset.Suspend:
		c.next = step.Trial
		r.trials.notifySimulators(c, step.TimeLeft()+reset.Grace)
		r.trials.set(c, annotate.Trial{Number: r.trials.stateOf(c.world).Number, IsResetting: true, Next: c.next})
	case reset.Place:
		report.Stamp, report.Warnings = c.group.Place(ctx, step.Models)
		report.Stamp = max(report.Stamp, r.trials.latestStamp(c))
	case reset.Begin:
		r.trials.begin(c, step.After)
	case reset.Finish:
		r.trials.begin(c, 0)
		report.Results = c.group.Finish(ctx, c.next)
		r.trials.end(c)
	default:
		err = fail(protocol.BadMessage, "unknown phase %.32q of a reset", step.Phase)
	}
	return report, err
}

func (r *Robots) claimWorld(ctx context.Context, step reset.Step, stop func(context.Context, string) error) (reset.Report, error) {
	c := &claim{id: step.ID, world: step.World, ended: make(chan struct{})}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := r.trials.acquire(ctx, c); err != nil {
		return reset.Report{}, err
	}
	deadline, _ := ctx.Deadline()
	r.holdWorld(c, time.Until(deadline)+reset.Grace)
	// The client's own motions must wait too, and a take must not let the nudge pass.
	client := sender.From(ctx)
	from := sender.Sender{ID: "reset " + step.ID, Name: client.Name, Token: client.Token}
	r.addRobots(ctx, c, step.Robots, from)
	return reset.Report{Trial: r.trials.stateOf(c.world).Number, Stopped: c.group.Stop(ctx, stop)}, nil
}

// holdWorld adds the world's sessions to a new claim, which expires after a time. It requires c.mu.
func (r *Robots) holdWorld(c *claim, lifetime time.Duration) {
	c.expiry = time.AfterFunc(lifetime, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		r.trials.begin(c, 0)
		r.trials.end(c)
	})
	for _, s := range r.roster.Load().players {
		if s.worldName() == c.world {
			s.joinTrial()
		}
	}
}

func (r *Robots) addRobots(ctx context.Context, c *claim, names []string, from sender.Sender) {
	var mu sync.Mutex
	var adding sync.WaitGroup
	for _, name := range names {
		adding.Go(func() {
			var prepared *reset.Robot
			err := noRobot(name)
			one := r.find(name)
			if one != nil && one.session.client != nil {
				prepared, err = one.beginReset(ctx, from.ID)
			}
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				c.group.Refuse(name, err)
				return
			}
			c.robots = append(c.robots, one)
			c.group.Add(prepared, from)
		})
	}
	adding.Wait()
}

// set changes the state of a claim's world.
func (t *trials) set(c *claim, trial annotate.Trial) {
	t.mu.Lock()
	t.states[c.world] = trial
	for _, s := range c.sessions {
		s.annotator.SetTrial(trial)
	}
	sessions := c.sessions
	t.mu.Unlock()
	for _, s := range sessions {
		s.replicateWorldTrial()
	}
}

// notifySimulators reports to each callboard sim of a claim's world for how long the reset may last, so that
// its other clients get the same trials. A simulator that misses this begins a trial at each placement.
func (t *trials) notifySimulators(c *claim, lifetime time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), simulatorTime)
	defer cancel()
	t.mu.Lock()
	sessions := c.sessions
	t.mu.Unlock()
	var notifying sync.WaitGroup
	for _, s := range sessions {
		if i := slices.IndexFunc(s.robots, (*robot).reportsResets); i >= 0 {
			simulation := reset.Simulation(s.robots[i].pilot.RequestSimulation)
			notifying.Go(func() { _ = simulation.SetResetting(ctx, lifetime) })
		}
	}
	notifying.Wait()
}

func (r *robot) reportsResets() bool {
	return slices.ContainsFunc(piloted{r}.Devices(), func(d *player.Device) bool { return d.Annotation.ReportsResets })
}

func (t *trials) latestStamp(c *claim) (latest float64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, s := range c.sessions {
		latest = max(latest, s.annotator.LatestStamp())
	}
	return latest
}

// prepare makes the maps, once. It requires t.mu.
func (t *trials) prepare() {
	if t.claims == nil {
		t.claims = map[string]*claim{}
		t.states = map[string]annotate.Trial{}
		t.isFollowed = map[string]bool{}
	}
}

// acquire waits until the world has no other claim.
func (t *trials) acquire(ctx context.Context, c *claim) error {
	for {
		t.mu.Lock()
		t.prepare()
		other := t.claims[c.world]
		if other == nil {
			t.claims[c.world] = c
		}
		t.mu.Unlock()
		if other == nil {
			return nil
		}
		select {
		case <-other.ended:
		case <-ctx.Done():
			return fail(protocol.Conflict, "another reset of the world has not finished")
		}
	}
}

func (t *trials) find(world, id string) *claim {
	t.mu.Lock()
	defer t.mu.Unlock()
	if c := t.claims[world]; c != nil && c.id == id {
		return c
	}
	return nil
}

func (t *trials) stateOf(world string) annotate.Trial {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.states[world]
}

// begin starts the trial of a suspended claim, once, after a simulated time in s. It requires c.mu.
func (t *trials) begin(c *claim, after float64) {
	if c.next == 0 || c.hasBegun {
		return
	}
	c.hasBegun = true
	t.notifySimulators(c, 0)
	t.set(c, annotate.Trial{Number: c.next, After: max(after, t.latestStamp(c))})
}

// end releases the world, once. It requires c.mu.
func (t *trials) end(c *claim) {
	if t.find(c.world, c.id) != c {
		return
	}
	c.expiry.Stop()
	if c.hasBegun {
		state := t.stateOf(c.world)
		state.IsDue = true
		t.set(c, state)
	}
	for _, r := range c.robots {
		r.endReset()
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.claims, c.world)
	close(c.ended)
}

// joinTrial gives a simulated session the trial of its world, and adds it to the reset in flight.
func (s *session) joinTrial() {
	if !s.isLiveSimulation() {
		return
	}
	world := s.worldName()
	t := &s.owner.trials
	t.mu.Lock()
	defer t.mu.Unlock()
	state, hasState := t.states[world]
	c := t.claims[world]
	if c == nil {
		state.After = 0 // the simulator may have restarted since
	} else if !slices.Contains(c.sessions, s) {
		c.sessions = append(c.sessions, s)
	}
	if hasState {
		s.annotator.SetTrial(state)
	}
}
