package simdriver

import (
	"bytes"
	goflag "flag"
	"fmt"
	"image"
	"image/draw"
	"image/png"
	"log/slog"
	"math"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/sim"
	"callboard/sim/internal/nav"
	"callboard/worlds"
)

var (
	floorPath   = goflag.String("floor", "", "PNG floor plan for BenchmarkFloorPlan")
	floorScale  = goflag.Float64("floor-scale", 0.05, "size of a pixel, m")
	floorRobots = goflag.Int("floor-robots", 1, "number of robots, which start 2 m apart along x")
	floorStart  = goflag.Float64("floor-y", 0, "y of the robots at the start, m from the centre")
)

// convoy steps robots that each have a planner.
type convoy struct {
	*Stepper
	t       testing.TB
	states  map[int]iface.PlannerData
	stalled map[int]bool // during the current goal
}

// newConvoy puts robots of 0.44 × 0.38 m on a floor plan, with the options of Stage's wavefront.cfg.
func newConvoy(t testing.TB, floor image.Image, scale float64, vfhOptions string, starts ...sim.Pose) *convoy {
	var picture bytes.Buffer
	if err := png.Encode(&picture, floor); err != nil {
		t.Fatal(err)
	}
	size := floor.Bounds().Size()
	worldText := fmt.Sprintf(`model ( bitmap "a.png" size [ %f %f 1 ] )`, float64(size.X)*scale, float64(size.Y)*scale)
	config := fmt.Sprintf(`driver ( name "stage" provides [ "simulation:0" ] worldfile "a.world" )
		driver ( name "mapfile" provides [ "map:0" ] filename "a.png" resolution %f )`, scale)
	for i, at := range starts {
		worldText += fmt.Sprintf(`
			position ( name "r%d" pose [ %f %f 0 %f ] size [ 0.44 0.38 0.25 ] localization "gps" localization_origin [ 0 0 0 0 ]
			ranger ( pose [ 0 0 -0.1 0 ] size [ 0.1 0.1 0.1 ] sensor ( range [ 0 8 ] fov 180 samples 181 ) ) )`, i, at.X, at.Y, at.A/degree)
		config += strings.ReplaceAll(fmt.Sprintf(`
			driver ( name "stage" provides [ "PORT:position2d:0" "PORT:laser:0" ] model "r%d" )
			driver ( name "vfh" provides [ "PORT:position2d:1" ] requires [ "PORT:position2d:0" "PORT:laser:0" ] distance_epsilon 0.3 angle_epsilon 5 %s )
			driver ( name "wavefront" provides [ "PORT:planner:0" ] safety_dist 0.15 distance_epsilon 0.5 angle_epsilon 10
			requires [ "output::PORT:position2d:1" "input::PORT:position2d:0" "6665:map:0" ] )`, i, vfhOptions), "PORT", fmt.Sprint(firstPort+i))
	}
	return loadConvoy(t, texts(map[string]string{"a.cfg": config, "a.world": worldText, "a.png": picture.String()}), "a.cfg")
}

func loadConvoy(t testing.TB, open func(string) ([]byte, error), name string) *convoy {
	world, plan := loadPlanned(t, open, name)
	stepper, err := NewStepper(Config{World: world}, "a", plan)
	if err != nil {
		t.Fatal(err)
	}
	stepper.simulation.log = slog.New(slog.NewTextHandler(t.Output(), nil))
	return &convoy{Stepper: stepper, t: t, states: map[int]iface.PlannerData{}, stalled: map[int]bool{}}
}

func (c *convoy) Changed(int, *player.Device) {}

func (c *convoy) Arrive(robot int, r player.Reading) {
	if state, ok := r.Payload.(*iface.PlannerData); ok {
		c.states[robot] = *state
		if !c.stalled[robot] && c.model(robot).Position().Stalled() {
			c.stalled[robot] = true
			for other := range c.Robots() {
				c.t.Logf("r%d stalls; r%d is at %.2f with velocity %.2f", robot, other, c.model(other).Global(), c.model(other).Position().Velocity())
			}
		}
	}
}

func (c *convoy) model(robot int) *sim.Model { return c.simulation.world.Find(c.Robots()[robot]) }

// drive hands goals to idle robots in turn. It counts the goals that a true pose reached, and those with a stall.
func (c *convoy) drive(goals ...sim.Pose) (reached, stalls int) {
	active := map[int]sim.Pose{}
	header := player.Header{Addr: plannerDevice, Type: player.Command, Subtype: iface.CmdPlannerGoal}
	for range 6000 * len(goals) {
		for robot := range c.Robots() {
			if _, busy := active[robot]; !busy && len(goals) > 0 {
				active[robot] = goals[0]
				c.stalled[robot] = false
				c.Handle(robot, header, &iface.PlannerCmd{Goal: pose2D(goals[0])})
				goals = goals[1:]
			}
		}
		if len(active) == 0 {
			return reached, stalls
		}
		c.Step(c)
		for robot, goal := range active {
			state := c.states[robot]
			if state.Valid != 0 && state.Done == 0 {
				continue
			}
			delete(active, robot)
			at := c.model(robot).Global()
			if off := at.Sub(goal); state.Done != 0 && math.Hypot(off.X, off.Y) <= 0.5 && math.Abs(off.A) <= 10*degree {
				reached++
			} else {
				c.t.Logf("r%d ended at %.2f, not at %.2f", robot, at, goal)
			}
			if c.stalled[robot] {
				stalls++
			}
		}
	}
	c.t.Fatalf("the goals %v never ended", active)
	return reached, stalls
}

// floorWith returns a solid floor plan with rooms cut out of it.
func floorWith(width, height int, rooms ...image.Rectangle) image.Image {
	floor := image.NewGray(image.Rect(0, 0, width, height))
	for _, room := range rooms {
		draw.Draw(floor, room, image.White, image.Point{}, draw.Src)
	}
	return floor
}

// The width and twice safety_dist are 0.68 m.
func TestDoorNeedsTheWidthAndSafetyDistance(t *testing.T) {
	for centimetres, want := range map[int]int{80: 3, 72: 3, 60: 0} {
		floor := floorWith(200, 150, image.Rect(5, 5, 100, 145), image.Rect(105, 5, 195, 145), image.Rect(100, 65, 105, 65+centimetres/4))
		c := newConvoy(t, floor, 0.04, "max_speed 0.4", sim.Pose{X: -2.5})
		goals := []sim.Pose{{X: 2.5}, {X: -0.6, Y: 2}, {X: 0.8, Y: 2}}
		if reached, stalls := c.drive(goals[:max(want, 1)]...); reached != want || stalls > 0 {
			t.Errorf("door of %d cm: %d goals reached, expected %d; %d stalls", centimetres, reached, want, stalls)
		}
	}
}

func TestRobotsPassInACorridor(t *testing.T) {
	for _, y := range [][2]float64{{0, 0}, {0.4, 0.4}, {0.2, -0.2}} {
		west := sim.Pose{X: -4.5, Y: y[0]}
		east := sim.Pose{X: 4.5, Y: y[1], A: math.Pi}
		c := newConvoy(t, floorWith(240, 46, image.Rect(4, 4, 236, 42)), 0.05, "max_speed 0.4", west, east)
		if reached, stalls := c.drive(east, west); reached != 2 || stalls > 0 {
			t.Errorf("from y = %v: %d of 2 goals reached, %d stalls", y, reached, stalls)
		}
	}
}

// BenchmarkFloorPlan drives robots to random reachable goals on the floor plan of -floor.
func BenchmarkFloorPlan(b *testing.B) {
	if *floorPath == "" {
		b.Skip("needs -floor FILE.png")
	}
	data, err := os.ReadFile(*floorPath)
	if err != nil {
		b.Fatal(err)
	}
	picture, err := png.Decode(bytes.NewReader(data))
	if err != nil {
		b.Fatal(err)
	}
	// A world stretches the walls to the model's size. A frame keeps them aligned with the map.
	floor := image.NewGray(picture.Bounds())
	draw.Draw(floor, floor.Bounds().Inset(1), picture, image.Pt(1, 1), draw.Src)
	var starts []sim.Pose
	for i := range *floorRobots {
		starts = append(starts, sim.Pose{X: 2 * float64(i), Y: *floorStart})
	}
	alone := newConvoy(b, floor, *floorScale, "", starts[0])
	points := reachable(alone.simulation.world, alone.model(0), 0.38/2+0.15)
	if len(points) == 0 {
		b.Fatal("the first robot starts at a wall; set -floor-y")
	}
	measureGoals(b, points, func() *convoy { return newConvoy(b, floor, *floorScale, "", starts...) })
}

// BenchmarkOfficeFleet drives all robots of the bundled office at once.
func BenchmarkOfficeFleet(b *testing.B) {
	start := func() *convoy { return loadConvoy(b, worlds.Open, "office.cfg") }
	parked := start()
	measureGoals(b, reachable(parked.simulation.world, parked.model(0), 0.4), start)
}

// measureGoals drives to 100 of the points in each iteration, with another seed each time.
func measureGoals(b *testing.B, points []nav.Point, start func() *convoy) {
	var rounds, allReached, allStalls int
	for b.Loop() {
		rounds++
		random := rand.New(rand.NewPCG(uint64(rounds), 0))
		goals := make([]sim.Pose, 100)
		for i := range goals {
			p := points[random.IntN(len(points))]
			goals[i] = sim.Pose{X: p.X, Y: p.Y, A: (2*random.Float64() - 1) * math.Pi}
		}
		reached, stalls := start().drive(goals...)
		allReached += reached
		allStalls += stalls
	}
	b.ReportMetric(float64(allReached)/float64(rounds), "reached/100")
	b.ReportMetric(float64(allStalls), "stalls")
}
