package bench

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"os/exec"
	"strconv"
	"time"

	"callboard/internal/cores"
	"callboard/sim"
	"callboard/sim/worldfile"
)

func simulation() Workload {
	return Workload{
		Name:    "sim",
		Summary: "simulator speed, compared with Stage",
		About: `Simulates a walled grid of robots as fast as possible. Each robot count runs in a separate
process. --sensor selects the kind of robot:

  scanner             one scanner of 8 m; behaves like Stage's wander controller
  ring                a swarm robot with twelve sensors of one ray and 2 m each; behaves
                      like Stage's expand_swarm controller

The results are:

  simulated time      simulated seconds per second of wall time and of CPU time.
                      On a busy machine, use the CPU figure
  threads             threads allowed; a step uses one per 2,000 rays. Stage uses one for
                      sensing and one for motion
  time of a step      cost of one step per robot
  robots in reach     average number of other robots within a scan's range and field
                      of view, which affects the cost of a scan
  peak memory         memory of the whole process, including the world

If Stage is in PATH or given by --stage, it runs the same world headless, and its startup
time is subtracted. The simulators alternate for --turns rounds within --time, and the
median is reported. Stage needs hours for 10,000 robots, so it skips that case unless
--robots requests it.`,
		Examples: []string{
			"callboard bench sim",
			"callboard bench sim --robots 100 --samples 16 --json",
			"callboard bench sim --robots 1000 --sensor ring",
			"callboard bench sim --stage /opt/stage/bin/stage",
		},
		Parameters: []Parameter{
			{"robots", "number `N` of robots; 0: 1, 10, 100, 1,000 and 10,000", 0},
			{"sensor", "`KIND` of sensor on each robot: scanner or ring", "scanner"},
			{"samples", "number `N` of samples of each scanner, over 180 degrees", defaultSamples},
			{"spacing", "distance between robots, in `METRES`; 0: 2 with scanners, 0.5 with rings", 0.0},
			{"resolution", "grid resolution for ranges and collisions, in `METRES`", 0.02},
			{"interval", "length of a step, in `SECONDS`", 100 * time.Millisecond},
			{"time", "CPU time to measure each robot count, in `SECONDS`", 5 * time.Second},
			{"turns", "number `N` of rounds when alternating with Stage", 5},
			{"threads", "number `N` of threads that cast rays; 0: one per core", 0},
			{"seed", "random seed for wandering, a `NUMBER`", 1},
			{"stage", "`PATH` of the Stage binary (default the one in PATH)", ""},
		},
		Run: runSimulation,
	}
}

func runSimulation(ctx context.Context, v Values, report func(Result)) error {
	c := crowd{
		robots: v.Int("robots"), samples: v.Int("samples"), spacing: v.Float("spacing"),
		resolution: v.Float("resolution"), interval: v.Duration("interval"),
		threads: cmp.Or(cores.Count(v.Int("threads")), cores.All()),
	}
	if err := c.equip(v.Text("sensor")); err != nil {
		return err
	}
	if c.threads > maxThreads {
		return fmt.Errorf("--threads is %d, expected at most %d", c.threads, maxThreads)
	}
	one := c.robots > 0
	sizes := []int{1, 10, 100, 1000, 10_000}
	if one {
		sizes = []int{c.robots}
	}
	program, err := stageProgram(v)
	if err != nil {
		return err
	}
	for _, c.robots = range sizes {
		ours := func(length time.Duration, report func(Result)) error {
			if one {
				return c.simulate(ctx, uint64(v.Int("seed")), length, report)
			}
			return c.process(ctx, v, length, report)
		}
		if program == "" || !one && c.robots > maxBesideStage {
			err = ours(v.Duration("time"), report)
		} else {
			err = c.besideStage(ctx, program, v, ours, report)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

const (
	maxThreads     = 4096
	defaultSamples = 180
)

// maxBesideStage is how many robots real Stage is not slower with than anyone
// would wait for.
const maxBesideStage = 1000

// crowd is how many robots there are, and what they see with.
type crowd struct {
	robots, samples     int
	hasRings            bool    // instead of scanners
	spacing, resolution float64 // m
	interval            time.Duration
	threads             cores.Count
}

// equip gives the robots a kind of sensor, and its spacing unless they have one.
func (c *crowd) equip(sensor string) error {
	switch sensor {
	case "scanner":
		c.spacing = cmp.Or(c.spacing, 2)
	case "ring":
		if c.samples != defaultSamples {
			return fmt.Errorf("--samples applies only to --sensor scanner; a ring has %d rays", ringSensors)
		}
		c.hasRings = true
		c.spacing = cmp.Or(c.spacing, 0.5)
	default:
		return fmt.Errorf("--sensor is %q, expected scanner or ring", sensor)
	}
	return nil
}

func (c crowd) String() string {
	plural := "s"
	if c.robots == 1 {
		plural = ""
	}
	sensor := fmt.Sprintf("%d samples", c.samples)
	if c.hasRings {
		sensor = fmt.Sprintf("rings of %d rays", ringSensors)
	}
	return fmt.Sprintf("%d robot%s, %s, %g m apart", c.robots, plural, sensor, c.spacing)
}

// Metrics of bench sim.
const (
	simulatedWall      = "simulated time per wall time"
	simulatedProcessor = "simulated time per processor time"
	threads            = "threads"
	stepTime           = "processor time of a step, per robot"
	inReach            = "other robots in reach of a scan"
	peakMemory         = "peak memory"
)

// simulate measures in this process.
func (c crowd) simulate(ctx context.Context, seed uint64, length time.Duration, report func(Result)) error {
	world, err := c.load(seed)
	if err != nil {
		return err
	}
	world.SetWorkers(c.threads)
	drive := c.controller(world, seed)
	step := func() {
		drive()
		world.Step()
	}
	for range 20 { // the first steps make room
		step()
	}
	near := c.reached(world)
	var r rates
	steps, often, wall, processor := 0, 1+1000/c.robots, time.Now(), processorTime()
	for steps == 0 || r.spent() < length {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		for range often { // to look at clocks takes time, too
			step()
		}
		steps += often
		r.wall, r.processor = time.Since(wall), processorTime()-processor
	}
	r.simulated, r.memory = time.Duration(steps)*c.interval, peakMemoryOf(nil)
	r.report(c.String(), c.robots, steps, report)
	report(Result{Case: c.String(), Metric: threads, Value: float64(c.threads), Unit: "threads"})
	report(Result{Case: c.String(), Metric: inReach, Value: (near + c.reached(world)) / 2, Unit: "robots"})
	return nil
}

// controller subscribes to the robots, and returns the function that commands them before a step.
func (c crowd) controller(w *sim.World, seed uint64) func() {
	if c.hasRings {
		return newSwarm(w).drive
	}
	return newWanderers(w, seed).drive
}

// reached is how many other robots lie in the range and field of a robot's
// scan now, on the average.
func (c crowd) reached(w *sim.World) float64 {
	reach := scanRange
	if c.hasRings {
		reach = ringRange
	}
	robots, total := w.Robots(), 0
	for _, m := range robots {
		at := m.Global()
		sin, cos := math.Sincos(at.A)
		for _, o := range robots {
			dx, dy := o.Global().X-at.X, o.Global().Y-at.Y
			isInField := c.hasRings || dx*cos+dy*sin > 0
			if o != m && dx*dx+dy*dy < reach*reach && isInField {
				total++
			}
		}
	}
	return float64(total) / float64(len(robots))
}

func (c crowd) load(seed uint64) (*sim.World, error) {
	text := c.world(0)
	file, problems := worldfile.Load(func(string) ([]byte, error) { return []byte(text), nil }, "crowd.world")
	if file == nil {
		return nil, problems.First()
	}
	return sim.New(sim.Config{World: file, Seed: seed})
}

// rates are what a run took.
type rates struct {
	simulated, wall, processor time.Duration
	memory                     int64 // bytes; 0: not known
}

// spent is how long a run took as far as it had a processor, if that is known.
func (r rates) spent() time.Duration {
	if r.processor > 0 {
		return r.processor
	}
	return r.wall
}

func (r rates) report(name string, robots, steps int, report func(Result)) {
	report(Result{Case: name, Metric: simulatedWall, Value: r.simulated.Seconds() / r.wall.Seconds(), Unit: "s/s"})
	if r.processor > 0 {
		report(Result{Case: name, Metric: simulatedProcessor, Value: r.simulated.Seconds() / r.processor.Seconds(), Unit: "s/s"})
		report(Result{Case: name, Metric: stepTime, Value: r.processor.Seconds() * 1e6 / float64(steps) / float64(robots), Unit: "us"})
	}
	if r.memory > 0 {
		report(Result{Case: name, Metric: peakMemory, Value: float64(r.memory) / (1 << 20), Unit: "MiB"})
	}
}

// process measures in a process of its own, so that its memory is that of this
// number of robots only.
func (c crowd) process(ctx context.Context, v Values, length time.Duration, report func(Result)) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	args := []string{
		"bench", "sim", "--json", "--stage", "none", "--robots", strconv.Itoa(c.robots), "--samples", strconv.Itoa(c.samples),
		"--spacing", fmt.Sprint(c.spacing), "--resolution", fmt.Sprint(c.resolution), "--interval", c.interval.String(),
		"--time", length.String(), "--seed", strconv.Itoa(v.Int("seed")), "--threads", fmt.Sprint(c.threads),
		"--sensor", v.Text("sensor"),
	}
	run := exec.CommandContext(ctx, program, args...)
	run.Args[0] = os.Args[0]
	run.Stderr = os.Stderr
	out, err := run.Output()
	if err != nil {
		return fmt.Errorf("%d robots in a process of their own: %w", c.robots, err)
	}
	for line := range bytes.Lines(out) {
		var r Result
		if err := json.Unmarshal(line, &r); err != nil {
			return fmt.Errorf("%d robots in a process of their own: %w", c.robots, err)
		}
		report(r)
	}
	return nil
}
