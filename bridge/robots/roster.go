package robots

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"callboard/internal/sorting"
)

// roster is the sessions and robots that there are at one time. Once others can see it,
// it does not change.
type roster struct {
	sessions []*session
	byName   map[string]*robot
	names    []string   // sorted
	players  []*session // those with a Player server and robots

	grouping sync.Once
	worlds   map[string][]*robot // see inWorld
}

// inWorld returns the robots of a world, sorted by name.
func (all *roster) inWorld(world string) []*robot {
	all.grouping.Do(func() {
		all.worlds = map[string][]*robot{}
		for _, name := range all.names {
			one := all.byName[name]
			all.worlds[one.session.server.World] = append(all.worlds[one.session.server.World], one)
		}
	})
	return all.worlds[world]
}

func (all *roster) clone() *roster {
	return &roster{sessions: slices.Clone(all.sessions), players: all.players, byName: maps.Clone(all.byName)}
}

// add adds a session with a server, unless the name of one of its robots is taken.
func (all *roster) add(owner *Robots, server Server) error {
	s, err := newSession(owner, owner.withKnownWorld(server))
	if err != nil {
		return err
	}
	for _, one := range s.robots {
		if other := all.byName[one.name]; other != nil {
			return fmt.Errorf("robots: two robots are named %s, at %s and at %s", one.name, other.session.server.Address, server.Address)
		}
	}
	all.sessions = append(all.sessions, s)
	for _, one := range s.robots {
		all.byName[one.name] = one
	}
	return nil
}

func (r *Robots) publish(all *roster) {
	all.names = sorting.Keys(all.byName)
	all.players = slices.DeleteFunc(slices.Clone(all.sessions), func(s *session) bool { return s.client == nil || len(s.robots) == 0 })
	r.roster.Store(all)
	r.arrangeWorlds()
}

// extend adds the servers that can be added, and returns the sessions that are new.
func (all *roster) extend(r *Robots, servers []Server) (added []*session, err error) {
	before := len(all.sessions)
	for _, server := range servers {
		err = errors.Join(err, all.add(r, server))
	}
	for _, s := range all.sessions {
		if simulation := s.simulation.Load(); simulation == nil || !slices.Contains(all.sessions, simulation) {
			err = errors.Join(err, all.findSimulation(s))
		}
	}
	return all.sessions[before:], err
}

// Run keeps the sessions until ctx ends.
func (r *Robots) Run(ctx context.Context) error {
	defer r.comings.Close()
	defer r.ruleLog.Close()
	defer r.clips.Start()()
	var polling sync.WaitGroup
	defer polling.Wait()
	polling.Go(func() { r.comparing.hub.Run(ctx) })
	polling.Go(func() { r.activateLedger(ctx) })
	polling.Go(func() { r.followOrders(ctx) })
	polling.Go(func() { r.meetDeadlines(ctx) })
	polling.Go(func() { r.keepTime(ctx) })
	polling.Go(func() { r.watchBacklogs(ctx) })
	r.turns.grants = make(chan struct{})
	polling.Go(func() { r.turns.run(ctx) })
	polling.Go(func() { r.followWorlds(ctx) })
	polling.Go(func() { r.atlas.Run(ctx) })
	polling.Go(func() { r.keepRecords(ctx) })
	r.changing.Lock()
	r.running = true
	for _, s := range r.now().sessions {
		s.start()
	}
	r.changing.Unlock()
	<-ctx.Done()
	r.isStopping.Store(true)
	r.changing.Lock()
	defer r.changing.Unlock()
	r.running = false
	stopAll(r.now().sessions)
	r.storeRecordsNow(r.now().players)
	return nil
}

// Add begins to read servers of a fleet: each has a Turn. The error names those that are
// left out.
func (r *Robots) Add(servers []Server) error { return r.Replace(nil, servers) }

// Remove ends the reading of servers that were added, by their addresses. When it returns,
// the sink has had the last of them.
func (r *Robots) Remove(addresses []string) {
	// Only added servers can cause an error.
	_ = r.replace(func(s *session) bool { return s.server.Turn != 0 && slices.Contains(addresses, s.server.Address) }, nil)
}

// Replace ends the sessions that read any of the named robots, and then connects to
// servers. A robot that is in both is away in between. The error names skipped servers.
func (r *Robots) Replace(robots []string, servers []Server) error {
	return r.replace(func(s *session) bool {
		return slices.ContainsFunc(s.robots, func(one *robot) bool { return slices.Contains(robots, one.name) })
	}, servers)
}

func (r *Robots) replace(ends func(*session) bool, servers []Server) error {
	r.changing.Lock()
	defer r.changing.Unlock()
	return r.replaceLocked(ends, servers)
}

// replaceLocked requires r.changing.
func (r *Robots) replaceLocked(ends func(*session) bool, servers []Server) error {
	for _, server := range servers { // a robot with a Player server has priority
		r.removePublished(append(sorting.Keys(server.Robots), server.Robot))
	}
	all := r.now().clone()
	gone := all.remove(ends)
	added, err := all.extend(r, servers)
	gone = append(gone, all.remove(func(s *session) bool { // with a simulation in which no robot is left
		return len(s.robots) == 0 && !slices.ContainsFunc(all.sessions, func(o *session) bool { return o.simulation.Load() == s })
	})...)
	if r.running {
		stopAll(gone)
		isOwn := func(s *session) bool { return !s.configured.Fleet }
		r.storeRecordsNow(slices.DeleteFunc(slices.Clone(gone), isOwn)) // another broker may read them next
	}
	all.passStops(gone, added)
	var removed []*robot
	for _, s := range gone {
		for _, one := range s.robots {
			if next := all.byName[one.name]; next != nil {
				next.succeed(one)
			}
			if next := all.byName[one.name]; next != nil && next.session.server.Turn == s.server.Turn {
				next.silent = maps.Clone(one.silent) // so that these devices are reported as up again
			} else {
				removed = append(removed, one)
			}
		}
	}
	for _, s := range added {
		for _, one := range s.robots {
			one.queues().TakeBack(s.server.World, one.name)
		}
	}
	r.records.handOver(gone, added) // first, so that no tick lacks both names of a renamed robot
	for _, s := range gone {
		for _, one := range s.robots {
			if next := all.byName[one.name]; next == nil || next.session.server.World != s.server.World {
				one.leaveWorld(next != nil)
			}
		}
	}
	r.handOver(all, gone)
	for _, one := range removed {
		one.tell(Event{Removed: true})
	}
	for _, s := range added {
		for _, one := range s.robots {
			one.tell(Event{})
		}
	}
	if r.running {
		for _, s := range added {
			s.start()
		}
	}
	return err
}

// remove takes the matching sessions out and returns them.
func (all *roster) remove(matches func(*session) bool) (gone []*session) {
	var left []*session
	for _, s := range all.sessions {
		if !matches(s) {
			left = append(left, s)
			continue
		}
		gone = append(gone, s)
		for _, one := range s.robots {
			delete(all.byName, one.name)
		}
	}
	all.sessions = left
	return gone
}

// start starts the session's goroutines. Before stop ends the connection, the robots stop
// whose velocity has an end: nobody would be there to stop them.
func (s *session) start() {
	if s.client == nil {
		return
	}
	connected, disconnect := context.WithCancel(context.Background())
	serving, cancel := context.WithCancel(connected)
	piloting, abandon := context.WithCancel(connected)
	var running, pilots sync.WaitGroup
	running.Go(func() { _ = s.annotator.Run(connected) }) // its error is the context's
	running.Go(func() { s.fetchPlans(serving) })
	for _, one := range s.robots {
		pilots.Go(func() { one.pilot.Run(piloting) })
	}
	s.stop = func() {
		cancel()
		close(s.ending)
		var lastStops time.Duration
		for _, one := range s.robots {
			one.pilot.End()
			lastStops = max(lastStops, one.pilot.LastStopsTime())
		}
		limit := time.AfterFunc(lastStops, abandon)
		pilots.Wait()
		limit.Stop()
		disconnect()
		running.Wait()
	}
}

func stopAll(sessions []*session) {
	var stops sync.WaitGroup
	for _, s := range sessions {
		stops.Go(s.stop)
	}
	stops.Wait()
}
