package mainjob

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
)

// electorate is a network of the brokers b0, b1 and so on. Broker i reads the robot ri.
type electorate struct {
	*rig.Rig
	links   []string
	brokers []*rig.Broker
	robots  []*rig.Robot
}

func newElectorate(t *testing.T, size int) *electorate {
	e := &electorate{Rig: rig.Of(t), brokers: make([]*rig.Broker, size), robots: make([]*rig.Robot, size)}
	for range size {
		e.links = append(e.links, e.FreeAddress())
	}
	return e
}

func (e *electorate) neighbour(i int) string {
	return fmt.Sprintf("[[neighbour]]\nid = \"b%d\"\naddress = %q\n", i, e.links[i])
}

// start runs broker i. registry is the broker that it names, or "".
func (e *electorate) start(i int, robot, registry string, neighbours ...int) {
	text := fmt.Sprintf("links = %q\n", e.links[i])
	if registry != "" {
		text += fmt.Sprintf("[registry]\nbroker = %q\n", registry)
	}
	for _, other := range neighbours {
		text += e.neighbour(other)
	}
	e.robots[i] = &rig.Robot{}
	e.brokers[i] = e.Broker(fmt.Sprint("b", i), text+e.Player(e.robots[i]).Table(robot))
}

func (e *electorate) watch(i int) *callboard.Client {
	c := e.Client(e.brokers[i])
	_, err := c.Subscribe(e.Context(), callboard.Subscription{ID: "all", Condition: "position.x < 1e9"})
	e.Must(err)
	return c
}

// wantMatches lets the network settle, and checks which robots match during the next seconds.
func (e *electorate) wantMatches(c *callboard.Client, want string) {
	e.Helper()
	matching := map[string]bool{}
	for range 2 {
		clear(matching)
		for end := time.After(4 * time.Second); end != nil; {
			select {
			case event := <-c.Events():
				if n, ok := event.(*callboard.Notification); ok {
					matching[n.Robot] = true
				}
			case <-end:
				end = nil
			}
		}
	}
	if got := strings.Join(slices.Sorted(maps.Keys(matching)), " "); got != want {
		e.Fatalf("matches of %q; want %q", got, want)
	}
}

func (e *electorate) wantDrives(from, robot int) {
	e.Helper()
	e.Must(rig.Drive(e.Client(e.brokers[from]), fmt.Sprint("r", robot), 0.1, time.Second))
	e.Until("the robot has moved", e.robots[robot].HasMoved)
}

// In a row of four, each broker finds all robots, whichever brokers name a registry.
func TestElectionSharesRobots(t *testing.T) {
	for name, named := range map[string][4]string{
		"no table":               {},
		"the last names b2":      {3: "b2"},
		"the last names b1":      {3: "b1"},
		"the last names itself":  {3: "b3"},
		"the middle two name b2": {1: "b2", 2: "b2"},
	} {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				e := newElectorate(t, 4)
				for i, neighbours := range [][]int{{1}, {0, 2}, {1, 3}, {2}} {
					e.start(i, fmt.Sprint("r", i), named[i], neighbours...)
				}
				for i := range e.brokers {
					c := e.watch(i)
					e.wantMatches(c, "r0 r1 r2 r3")
					c.Close()
					e.wantDrives(i, 3-i)
				}
			})
		})
	}
}

func TestElectionSurvivesTheHolder(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		e := newElectorate(t, 3)
		for i, neighbours := range [][]int{{1, 2}, {0, 2}, {0, 1}} {
			e.start(i, fmt.Sprint("r", i), "", neighbours...)
		}
		early := e.watch(2)
		e.wantMatches(early, "r0 r1 r2")
		e.brokers[0].Kill()
		e.wantMatches(early, "r1 r2")
		late := e.watch(2)
		e.wantMatches(late, "r1 r2")
		e.wantDrives(2, 1)
		if err := rig.Drive(late, "r0", 0.1, time.Second); err == nil || !strings.Contains(err.Error(), "unreachable") {
			t.Fatalf("a command to the failed broker's robot: %v; want that it is unreachable", err)
		}
		e.brokers[0].Start()
		e.wantMatches(late, "r0 r1 r2")
		e.wantMatches(early, "r0 r1 r2")
	})
}

// A subscription finds the robots of a neighbour that a reload adds, also after its own broker has restarted.
func TestElectionAfterReloadAndRestart(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		e := newElectorate(t, 2)
		e.start(1, "r1", "")
		c := e.watch(1)
		e.wantMatches(c, "r1")
		e.start(0, "r0", "", 1)
		e.Edit(e.brokers[1].File, "[[player]]", e.neighbour(0)+"[[player]]")
		e.brokers[1].Reload()
		e.wantMatches(c, "r0 r1")
		e.brokers[1].Kill()
		e.brokers[1].Start()
		e.wantMatches(c, "r0 r1")
	})
}

// A name stays with the broker that had it first, when the holder of the registry changes.
func TestElectionKeepsAContestedName(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		e := newElectorate(t, 3)
		e.start(2, "r2", "", 0, 1)
		e.wantMatches(e.watch(2), "r2")
		e.start(1, "r2", "", 0, 2)
		e.start(0, "r0", "", 1, 2)
		c := e.watch(1)
		e.wantMatches(c, "r0 r2")
		e.wantDrives(0, 2)
		e.brokers[0].Kill()
		e.wantMatches(c, "r2")
		_ = rig.Drive(c, "r2", 0.1, time.Second) // it may be refused, but must not move the namesake
		e.wantMatches(c, "r2")
		if e.robots[1].HasMoved() {
			t.Fatal("the later robot of that name has moved")
		}
	})
}

// A client that restarts without its session learns of a possible loss, although the registry
// that knew its broker has failed with that broker.
func TestElectionReportsASessionLostWithTheHolder(t *testing.T) {
	for _, pause := range []time.Duration{0, 20 * time.Second} {
		rig.Simulate(t, func(t *testing.T) {
			e := newElectorate(t, 2)
			e.start(0, "r0", "", 1)
			e.start(1, "r1", "", 0)
			e.wantMatches(e.watch(1), "r0 r1")
			e.wantPreviousGaps(0, "worker", 0)
			e.wantPreviousGaps(1, "newcomer", 0)
			e.brokers[0].Kill()
			time.Sleep(pause)
			e.wantPreviousGaps(1, "worker", 1)
			e.brokers[0].Start()
			e.wantMatches(e.watch(1), "r0 r1")
			e.wantPreviousGaps(1, "latecomer", 0)
		})
	}
}

// wantPreviousGaps runs a client with an ID at broker i for some seconds, and counts its gaps of the source ~previous.
func (e *electorate) wantPreviousGaps(i int, id string, want int) {
	e.Helper()
	c, err := e.Connect(e.Context(), callboard.Config{Brokers: []string{e.brokers[i].URL}, Client: id})
	e.Must(err)
	defer c.Close()
	_, err = c.Subscribe(e.Context(), callboard.Subscription{ID: "all", Condition: "position.x < 1e9"})
	e.Must(err)
	got := 0
	for end := time.After(10 * time.Second); end != nil; {
		select {
		case event := <-c.Events():
			if gap, ok := event.(*callboard.Gap); ok && gap.Source == "~previous" {
				got++
			}
		case <-end:
			end = nil
		}
	}
	if got != want {
		e.Fatalf("%s got %d gaps of ~previous; want %d", id, got, want)
	}
}

// startBesideNamed links three brokers, of which b0 names itself as the registry.
// b2 reads the given robot.
func (e *electorate) startBesideNamed(robot string) {
	e.start(0, "r0", "b0", 1, 2)
	e.start(1, "r1", "", 0, 2)
	e.wantMatches(e.watch(1), "r0 r1")
	e.start(2, robot, "", 0, 1)
}

func (e *electorate) wantUnreachable(c *callboard.Client, robot string) {
	e.Helper()
	if err := rig.Drive(c, robot, 0.1, time.Second); err == nil || !strings.Contains(err.Error(), "unreachable") {
		e.Fatalf("a command to %s: %v; want that its broker or registry is unreachable", robot, err)
	}
}

func TestElectionReplacesAnUnreachableNamedRegistry(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		e := newElectorate(t, 3)
		e.startBesideNamed("r2")
		early := e.watch(1)
		e.wantMatches(early, "r0 r1 r2")
		e.brokers[0].Stop()
		time.Sleep(100 * time.Millisecond)
		e.wantDrives(1, 2)
		e.wantDrives(2, 1)
		late := e.watch(2)
		e.wantMatches(late, "r1 r2")
		e.wantMatches(early, "r1 r2")
		e.wantUnreachable(early, "r0")
		e.wantUnreachable(late, "r0")
		waiting := e.Client(e.brokers[2])
		answer, err := waiting.Subscribe(e.Context(), callboard.Subscription{ID: "r0", Condition: "position.x < 1e9", Robots: []string{"r0"}})
		e.Must(err)
		if !strings.Contains(answer.Warning, "registry is unreachable") {
			t.Errorf("the warning is %q; want that the registry is unreachable", answer.Warning)
		}
		e.brokers[0].Start()
		e.wantMatches(waiting, "r0")
		e.wantMatches(late, "r0 r1 r2")
		e.wantMatches(early, "r0 r1 r2")
	})
}

// The substitute does not know the robots of the named registry, so it must not give one's name to a namesake.
func TestSubstituteRegistryKeepsARefusal(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		e := newElectorate(t, 3)
		e.startBesideNamed("r0")
		e.wantMatches(e.watch(1), "r0 r1")
		e.brokers[0].Kill()
		c := e.watch(1)
		e.wantMatches(c, "r1")
		e.wantUnreachable(c, "r0")
		if e.robots[2].HasMoved() {
			t.Fatal("the later robot of that name has moved")
		}
		c.Close()
		time.Sleep(11 * time.Minute) // b0 is forgotten
		e.wantMatches(e.watch(1), "r0 r1")
	})
}
