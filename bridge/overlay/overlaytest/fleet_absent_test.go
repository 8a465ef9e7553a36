package overlaytest

import (
	"maps"
	"slices"
	"strconv"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/internal/testing/soaktest"
	"callboard/subscribe/protocol"
)

// TestFleetBacklog moves a robot along a route of brokers while the client is absent. The
// client then gets every change of every turn, in order.
func TestFleetBacklog(t *testing.T) {
	for name, route := range map[string][]int{"once": {2}, "twice": {2, 3}, "there and back": {2, 1}, "back and on": {2, 1, 3}} {
		t.Run(name, func(t *testing.T) {
			for seed := range soaktest.Count(t, 120) {
				if err := holds(func() { newFleet(Seed(seed), nil).backlog(route, seed&1 != 0, seed&2 != 0) }); err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
			}
		})
	}
}

// backlog runs one absence. With roams the client returns at another broker, and with first
// the robot also changes before its first move.
func (f *fleet) backlog(route []int, roams, first bool) {
	f.read(false)
	f.rest(1)
	at := f.p.at
	f.p.detach()
	var got, want []float64
	f.p.told = func(m *api.Notify) {
		if *m.Subscriptions[0].State {
			got = append(got, m.Reading.Time)
		}
	}
	pulse := func() {
		for range 3 {
			f.read(true)
			want = append(want, float64(f.reading))
			f.read(false)
		}
		f.rest(1)
	}
	if first {
		pulse()
	}
	for _, to := range route {
		f.step(f.reader, &api.Withdraw{Robot: rover})
		f.give(to)
		f.rest(1)
		pulse()
	}
	if roams {
		at = f.living(at)
	}
	f.p.attach(at)
	if f.rest(5); !slices.Equal(got, want) {
		failf("got readings %v; expected %v", got, want)
	}
}

// absence is a schedule in which several robots move together while the client is absent.
type absence struct {
	*fleet
	robots    []string
	edge      int                  // where the client was attached
	got, want map[string][]float64 // by robot: the times of its matches
}

// TestFleetBacklogAfterRestart moves robots at random, and restarts all brokers now and then, so that
// no roster knows the earlier turns. The client gets every match, in order.
func TestFleetBacklogAfterRestart(t *testing.T) {
	for seed := range soaktest.Count(t, 150) {
		err := holds(func() {
			a := newAbsence(Seed(seed), []string{rover, "scout", "tug"}[:1+seed%3])
			a.pulse()
			for range 1 + a.choice.Intn(4) {
				a.withdrawAll()
				if a.choice.Intn(2) == 0 {
					a.restartAll()
				}
				a.giveAll(a.living(0, a.reader))
				if a.choice.Intn(4) > 0 {
					a.pulse()
				}
			}
			a.p.attach(a.edge)
			a.wantAll()
		})
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

// TestFleetBacklogAtNewEdge has the client return at an edge without copies, after a restart.
// The matches of the broker in between are then still in flight when the last turn's arrive.
func TestFleetBacklogAtNewEdge(t *testing.T) {
	for seed := range soaktest.Count(t, 40) {
		err := holds(func() {
			a := newAbsence(Seed(seed), []string{rover})
			thereAndBack := func(restarts bool) {
				a.pulse()
				a.withdrawAll()
				a.giveAll(2)
				a.pulse()
				a.withdrawAll()
				if restarts {
					a.restartAll()
				}
				a.giveAll(1)
				a.pulse()
			}
			a.p.attach(a.edge)
			a.idle(2)
			thereAndBack(false) // the client learns of both sources
			a.p.detach()
			thereAndBack(true)
			a.p.attach(a.living(a.edge))
			a.wantAll()
		})
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

// TestFleetBacklogOfUnreachableBroker has the client get a later turn while a broker is cut off.
// That broker's matches must not follow on the client's next connection, with or without a belief.
func TestFleetBacklogOfUnreachableBroker(t *testing.T) {
	for seed := range soaktest.Count(t, 40) {
		err := holds(func() {
			a := newAbsence(Seed(seed), []string{rover})
			a.p.reports = seed%2 == 0
			a.pulse()
			a.withdrawAll()
			a.giveAll(2)
			a.pulse()
			a.p.at = 0 // so that it stays absent if its edge dies
			a.kill()
			a.giveAll(1)
			a.pulse()
			a.idle(5)
			a.p.attach(a.living(a.edge)) // its edge has copies of those matches
			a.idle(8)
			if last := float64(a.reading - 1); !slices.Contains(a.got[rover], last) {
				failf("got readings %v; expected %v among them", a.got[rover], last)
			}

			a.p.detach()
			a.revive()
			a.idle(5)
			a.p.attach(a.reader)
			a.idle(8)
			if !slices.IsSorted(a.got[rover]) {
				failf("got readings %v; expected them in order", a.got[rover])
			}
		})
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

// TestFleetCrossedBacklogs has two brokers that each hold an earlier turn of one robot after a later
// turn of the other. One of these must expire, so that delivery continues.
func TestFleetCrossedBacklogs(t *testing.T) {
	const scout = "scout"
	for seed := range soaktest.Count(t, 40) {
		err := holds(func() {
			a := newAbsence(Seed(seed), []string{rover, scout})
			a.giveTo(2, scout)
			a.idle(2)
			// Neither broker hears of the other's new turn before it has read both robots.
			a.giveTo(2, rover)
			a.match(rover, true)
			a.match(scout, true)
			a.giveTo(1, scout)
			a.match(scout, true)
			a.match(rover, true)
			a.idle(2)
			a.match(scout, false)
			a.match(scout, true)
			last := float64(a.reading)

			a.p.attach(a.edge)
			a.idle(8)
			if !slices.Contains(a.got[scout], last) {
				failf("got readings %v; expected %v among them", a.got, last)
			}
		})
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

// newAbsence returns a schedule whose client has heard of all robots, and has then left.
func newAbsence(choice Choice, robots []string) *absence {
	a := &absence{fleet: newFleet(choice, nil), robots: robots, got: map[string][]float64{}, want: map[string][]float64{}}
	for _, robot := range robots[1:] {
		a.advertise(robot)
	}
	a.idle(1)
	for _, robot := range robots {
		a.match(robot, true)
		a.match(robot, false)
	}
	a.idle(2)
	a.edge = a.p.at
	a.p.detach()
	a.p.told = func(m *api.Notify) {
		if *m.Subscriptions[0].State {
			a.got[m.Reading.Robot] = append(a.got[m.Reading.Robot], m.Reading.Time)
		}
	}
	return a
}

// idle lets periods pass without a reading.
func (a *absence) idle(periods int) {
	for range periods {
		a.settle()
		a.period()
	}
	a.settle()
}

// match changes a robot's state.
func (a *absence) match(robot string, state bool) {
	a.reading++
	m := &api.Matched{Reading: &api.Reading{Robot: robot, Interface: "laser", Time: float64(a.reading), JSON: []byte(strconv.Itoa(a.reading))}}
	for _, set := range a.brokers[a.reader].sets {
		m.Hits = append(m.Hits, api.Hit{Handle: set.handle, Set: set.set, Names: []protocol.Matched{{ID: "a", State: &state}}})
	}
	a.step(a.reader, m)
}

// pulse has each robot match a few times, in any order.
func (a *absence) pulse() {
	for range 3 {
		first := a.choice.Intn(len(a.robots))
		for _, robot := range slices.Concat(a.robots[first:], a.robots[:first]) {
			a.match(robot, true)
			a.want[robot] = append(a.want[robot], float64(a.reading))
			a.match(robot, false)
		}
	}
	a.idle(1)
}

func (a *absence) withdrawAll() {
	for _, robot := range a.robots {
		a.step(a.reader, &api.Withdraw{Robot: robot})
	}
}

func (a *absence) giveAll(to int) {
	a.reader = to
	a.turn++
	for _, robot := range a.robots {
		a.advertise(robot)
	}
	a.idle(2)
}

// giveTo has a broker begin a new turn of one robot, without notice to its previous reader.
func (a *absence) giveTo(to int, robot string) {
	a.step(to, &api.Withdraw{Robot: robot})
	a.reader = to
	a.turn++
	a.advertise(robot)
}

func (a *absence) advertise(robot string) {
	a.step(a.reader, &api.Advertise{Robot: robot, Devices: []string{"laser:0"}, Turn: a.turn})
	a.step(a.reader, &api.RobotState{Robot: robot, State: protocol.RobotUp, Since: a.now})
}

func (a *absence) restartAll() {
	for x := range a.brokers {
		a.crash(x)
	}
	for _, l := range a.cuts() {
		a.up(l)
	}
	a.idle(2)
}

// wantAll checks that the client gets every match in order.
func (a *absence) wantAll() {
	a.idle(8)
	if !maps.EqualFunc(a.got, a.want, slices.Equal) {
		failf("got readings %v; expected %v", a.got, a.want)
	}
}
