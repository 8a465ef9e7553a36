package simdriver

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/player/playercfg"
	"callboard/player/server"
	"callboard/sim"
	"callboard/sim/internal/nav"
	"callboard/sim/worldfile"
	"callboard/worlds"
)

// bench steps a configuration's first port without a server, and keeps each device's last reading.
type bench struct {
	testing.TB
	*Simulation
	port *devices
	last map[address]any
}

func loadPlanned(t testing.TB, open func(string) ([]byte, error), name string) (*sim.World, *Plan) {
	t.Helper()
	f, problems := playercfg.Load(playercfg.Config{Name: name, Open: open})
	if f == nil {
		t.Fatal(problems)
	}
	worldName, _, _ := f.Worldfile()
	file, problems := worldfile.Load(open, worldName)
	if file == nil {
		t.Fatal(problems)
	}
	plan, problems := NewPlan(f, file)
	if text := fmt.Sprint(problems); problems.First() != nil || strings.Contains(text, "not served") {
		t.Fatal(text)
	}
	world, err := sim.New(sim.Config{World: file})
	if err != nil {
		t.Fatal(err)
	}
	return world, plan
}

func newBench(t testing.TB, open func(string) ([]byte, error), name string) *bench {
	t.Helper()
	world, plan := loadPlanned(t, open, name)
	var err error
	b := &bench{TB: t, last: map[address]any{}}
	if b.Simulation, err = New(Config{World: world}); err != nil {
		t.Fatal(err)
	}
	driver, err := b.Serve(plan.Ports[0].Devices)
	if err != nil {
		t.Fatal(err)
	}
	b.port = driver.(*devices)
	driver.Attach(b)
	for _, d := range driver.Devices() {
		if err := driver.Open(player.Addr{Interf: d.Interf, Index: d.Index}); err != nil {
			t.Fatal(err)
		}
	}
	b.mail.drain()
	return b
}

func (b *bench) Opened(player.Addr) bool                         { return true }
func (b *bench) PublishBody(player.Addr, uint8, float64, []byte) {}
func (b *bench) Publish(a player.Addr, subtype uint8, _ float64, payload any) {
	if subtype == 1 {
		b.last[addressOf(a)] = payload
	}
}

func (b *bench) command(a player.Addr, subtype uint8, payload any) {
	b.port.Handle(&server.Call{Header: player.Header{Addr: a, Type: player.Command, Subtype: subtype}, Payload: payload})
	b.mail.drain()
}

// ask returns the answer to a request, and false for a refusal.
func (b *bench) ask(a player.Addr, subtype uint8, payload any) (answer any, ok bool) {
	c := server.LocalRequest(a, subtype, func(t player.Type, reply any) { answer, ok = reply, t == player.Ack })
	c.Payload = payload
	b.port.Handle(c)
	b.mail.drain()
	return answer, ok
}

var plannerDevice = player.Addr{Interf: player.InterfacePlanner}

func (b *bench) state() *iface.PlannerData {
	return b.last[addressOf(plannerDevice)].(*iface.PlannerData)
}

// travel sends r0 to a goal, and steps until the planner is done or has given up.
func (b *bench) travel(goal sim.Pose) (done, stalled bool) {
	b.command(plannerDevice, iface.CmdPlannerGoal, &iface.PlannerCmd{Goal: pose2D(goal)})
	for range 6000 {
		b.step()
		stalled = stalled || b.world.Find("r0").Position().Stalled()
		if s := b.state(); s.Valid == 0 || s.Done != 0 {
			return s.Done != 0, stalled
		}
	}
	b.Fatalf("the goal %+v neither ended nor failed within 600 s", goal)
	return false, stalled
}

// navigable loads office.cfg. For the cave, the same drivers use Stage's map of its walls.
func navigable(t testing.TB, world string) *bench {
	return newBench(t, func(name string) ([]byte, error) {
		data, err := worlds.Open(name)
		if name == "office.cfg" && world == "cave" {
			text, _, _ := strings.Cut(string(data), `driver ( name "stage" provides [ "6666`)
			data = []byte(strings.NewReplacer("office.world", "cave.world", `"mapfile"`, `"stage"`, `filename "office.png" resolution 0.02`, `model "cave"`).Replace(text))
		}
		if name == "cave.world" {
			data = []byte(strings.Replace(string(data), `bitmap "cave.png"`, `bitmap "cave.png" map_resolution 0.02`, 1))
		}
		return data, err
	}, "office.cfg")
}

// reachable floods the true world from a robot, with furniture and the other robots, and returns
// the points of a 5 cm lattice that a disc of up to 0.4 m radius can get to. It uses nothing of the planner.
func reachable(w *sim.World, robot *sim.Model, radius float64) (points []nav.Point) {
	const cell = 0.05
	closed := map[[2]int]bool{}
	for _, o := range w.Outlines() {
		for i, p := range o.Points {
			q := o.Points[(i+1)%len(o.Points)]
			n := math.Ceil(math.Hypot(q.X-p.X, q.Y-p.Y)/cell) + 1
			for k := 0.0; k < n && o.Model.Root() != robot; k++ {
				x, y := p.X+(q.X-p.X)*k/n, p.Y+(q.Y-p.Y)*k/n
				for col := int(x/cell) - 9; col <= int(x/cell)+9; col++ {
					for row := int(y/cell) - 9; row <= int(y/cell)+9; row++ {
						if math.Hypot(float64(col)*cell-x, float64(row)*cell-y) < radius {
							closed[[2]int{col, row}] = true
						}
					}
				}
			}
		}
	}
	for queue := [][2]int{{int(robot.Global().X / cell), int(robot.Global().Y / cell)}}; len(queue) > 0; queue = queue[1:] {
		if c := queue[0]; !closed[c] {
			closed[c] = true
			points = append(points, nav.Point{X: float64(c[0]) * cell, Y: float64(c[1]) * cell})
			queue = append(queue, [2]int{c[0] + 1, c[1]}, [2]int{c[0] - 1, c[1]}, [2]int{c[0], c[1] + 1}, [2]int{c[0], c[1] - 1})
		}
	}
	return points
}

// tour sends r0 to n random reachable goals in turn. It counts those that its true pose
// reached with no stall, and returns where it ended.
func tour(t testing.TB, world string, seed uint64, n int) (reached int, end sim.Pose) {
	b := navigable(t, world)
	robot, random := b.world.Find("r0"), rand.New(rand.NewPCG(seed, 0))
	points := reachable(b.world, robot, 0.4)
	for range n {
		p := points[random.IntN(len(points))]
		from, goal := robot.Global(), sim.Pose{X: p.X, Y: p.Y, A: (2*random.Float64() - 1) * math.Pi}
		done, stalled := b.travel(goal)
		if off := robot.Global().Sub(goal); done && !stalled && math.Hypot(off.X, off.Y) <= 0.15 && math.Abs(off.A) <= 8*degree {
			reached++
		} else {
			t.Logf("%s: from %.2f to %.2f: ended at %.2f, done %v, stalled %v", world, from, goal, robot.Global(), done, stalled)
		}
	}
	return reached, robot.Global()
}

func TestRandomGoalsAreReachedRepeatably(t *testing.T) {
	for _, world := range []string{"office", "cave"} {
		reached, end := tour(t, world, 1, 5)
		if _, again := tour(t, world, 1, 5); reached != 5 || again != end {
			t.Errorf("%s: %d of 5 goals reached; ended at %v, and then at %v", world, reached, end, again)
		}
	}
}

// BenchmarkGoals drives to 100 goals in each iteration, with another seed each time.
func BenchmarkGoals(b *testing.B) {
	for _, world := range []string{"office", "cave"} {
		b.Run(world, func(b *testing.B) {
			worst, seed := 100, uint64(0)
			for b.Loop() {
				seed++
				reached, _ := tour(b, world, seed, 100)
				worst = min(worst, reached)
			}
			if b.ReportMetric(float64(worst), "reached/100"); worst < 95 {
				b.Errorf("%d of 100 goals reached with no stall, expected at least 95", worst)
			}
		})
	}
}
