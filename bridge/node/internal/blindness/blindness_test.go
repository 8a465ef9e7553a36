package blindness

import (
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/node/internal/peers/peerstest"
	"callboard/bridge/robots/blind"
)

func TestPollNamesLocalRobots(t *testing.T) {
	local, _ := peerstest.Robots(t)
	supplies := &Supplies{Network: peerstest.Alone(t), Robots: local, IdentifySkipped: func([]blind.Robot) {}}
	supplies.Register()
	peerstest.ExpectAnswer(t, supplies.Network, NewQuestion(blind.Cursor{}), QuestionPrefix+`{"epoch":"","version":0}}`, `"r0"`)
}

// busyRobots have supplies that always change, and that take a while to collect.
type busyRobots struct {
	LocalRobots
	changes    uint64
	backlogged []string
	worlds     chan string // one for each collection
}

func (r *busyRobots) Backlogged() []string { return r.backlogged }

func (r *busyRobots) Supplies() []blind.Robot { return []blind.Robot{{Name: "r0", World: <-r.worlds}} }

func (r *busyRobots) SupplyChanges() uint64 {
	r.changes++
	return r.changes
}

func TestBacklogIsShownWhileSessionsAreBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		local, _ := peerstest.Robots(t)
		busy := &busyRobots{LocalRobots: local, worlds: make(chan string, 1)}
		defer close(busy.worlds)
		supplies := &Supplies{Network: peerstest.Alone(t), Robots: busy, IdentifySkipped: func([]blind.Robot) {}}
		expect := func(world string, isBehind bool) {
			t.Helper()
			time.Sleep(blindEvery)
			if got := supplies.suppliesSince(blind.Cursor{}).Robots[0]; got.World != world || got.Behind != isBehind {
				t.Errorf("the board has %+v, want world %s and behind %t", got, world, isBehind)
			}
		}
		busy.worlds <- "old"
		expect("old", false)
		expect("old", false)
		busy.backlogged = []string{"r0"}
		expect("old", true)
		busy.worlds <- "new"
		expect("new", true)
		busy.backlogged = nil
		expect("new", false)
	})
}

func TestFirstSuppliesShowABacklog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		local, _ := peerstest.Robots(t)
		busy := &busyRobots{LocalRobots: local, backlogged: []string{"r0"}, worlds: make(chan string, 1)}
		supplies := &Supplies{Network: peerstest.Alone(t), Robots: busy, IdentifySkipped: func([]blind.Robot) {}}
		time.AfterFunc(time.Second, func() { busy.worlds <- "cave" })
		if got := supplies.suppliesSince(blind.Cursor{}).Robots; len(got) != 1 || !got[0].Behind {
			t.Errorf("the board has %+v, want r0 behind", got)
		}
	})
}
