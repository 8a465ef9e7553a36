package fault

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	callboard "callboard/clients/go"
	"callboard/player/server"
	"callboard/sim"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"
)

// The rule leaves the broker 2 s to stop the robot, twice what a late and then silent laser
// needs. The wall is so far away that a link at 80 % falls further behind than that.
const (
	driveSpeed   = 0.5 // m/s
	driveSeconds = 15
	stopLine     = 5.6 // m; a robot without faults drives at least so far

	wallWorld = `model ( name "wall" pose [ 7.1 0 0 0 ] size [ 0.2 10 1 ] )
position ( name "r0" pose [ %g 0 0 0 ] size [ 0.4 0.4 0.2 ] localization "gps"
  ranger ( size [ 0.1 0.1 0.1 ] sensor ( range [ 0.05 8 ] fov 180 samples 181 ) ) )`

	wallConfig = `[[player]]
address = %q
robot = "r0"

[[rule]]
name = "clear"
when = "corridor(laser, 0.6) < 1.2"
for = %g
limit = { forward = 0 }`
)

// liveCase is one drive at the wall. The times of its faults count from the first command that
// the broker does not limit.
type liveCase struct {
	faults      []Fault
	share       float64 // of the traffic that a throttled link carries
	laserOffset float64 // s by which the laser's clock is ahead
	hold        float64 // the rule's for, in s
	startX      float64 // m
}

func faultFrom(kind Kind, from float64) []Fault {
	return []Fault{{Kind: kind, Device: "ranger", From: from, To: math.Inf(1)}}
}

func randomCase(seed uint64) liveCase {
	random := rand.New(rand.NewPCG(seed, 0))
	kinds := []Kind{Drop, Freeze, Lag, Invalid, emptyScans, zeroScans, throttle, stall}
	devices := []string{"ranger", "ranger", "position2d", "*"}
	offsets := []float64{0, 0, 3, -3, 1000}
	// Starting closer leaves time to reach the wall after a fault has ended.
	c := liveCase{startX: 3, share: float64(3+random.IntN(7)) / 10, laserOffset: offsets[random.IntN(len(offsets))]}
	for range 1 + random.IntN(3) {
		f := Fault{Kind: kinds[random.IntN(len(kinds))], Device: devices[random.IntN(len(devices))], To: math.Inf(1)}
		f.From = float64(random.IntN(28)) / 4
		if random.IntN(2) == 0 {
			f.To = f.From + float64(1+random.IntN(20))/4
		}
		c.faults = append(c.faults, f)
	}
	return c
}

// A client that always drives at a wall never hits it under the obstacle rule.
func TestObstacleRuleHoldsLive(t *testing.T) {
	if testing.Short() {
		t.Skip("-short") // drives in real time
	}
	cases := map[string]liveCase{
		"no fault":                     {},
		"laser clock 3 s ahead":        {laserOffset: 3},
		"lag on a clock that is ahead": randomCase(154),
		"throttled to 80 %":            {faults: faultFrom(throttle, 0), share: 0.8},
		"for = 0.3 and a reconnect":    {faults: faultFrom(disconnect, 7), hold: 0.3, startX: 5},
	}
	for _, kind := range []Kind{Drop, Freeze, Lag, Invalid, emptyScans, zeroScans, stall} {
		cases[string(kind)] = liveCase{faults: faultFrom(kind, 1), startX: 3}
	}
	first := must(strconv.ParseUint(cmp.Or(os.Getenv("CALLBOARD_SOAK_FROM"), "1"), 10, 64))
	for i := range must(strconv.ParseUint(cmp.Or(os.Getenv("CALLBOARD_SOAK"), "12"), 10, 64)) {
		cases[fmt.Sprint("seed ", first+i)] = randomCase(first + i)
	}
	slots := make(chan struct{}, drivesAtOnce)
	var running sync.WaitGroup
	for name, c := range cases {
		slots <- struct{}{}
		running.Go(func() {
			t.Run(name, c.check)
			<-slots
		})
	}
	running.Wait()
}

// rig is a simulator, a proxy, a broker and a client.
type rig struct {
	simulation *simdriver.Simulation
	proxy      *proxy
	client     *callboard.Client
	began      atomic.Pointer[float64] // simulated s; nil until the robot may drive
}

// elapsed returns the simulated seconds of the drive, or -1 before it.
func (r *rig) elapsed() float64 {
	if began := r.began.Load(); began != nil {
		return r.simulation.Clock() - *began
	}
	return -1
}

func startRig(t *testing.T, c liveCase) *rig {
	file, problems := worldfile.Load(func(string) ([]byte, error) { return fmt.Appendf(nil, wallWorld, c.startX), nil }, "wall.world")
	world := must(sim.New(sim.Config{World: must(file, problems.First())}))
	world.Find("r0").Subscribe() // like a real base, it keeps moving without a connection
	r := &rig{simulation: must(simdriver.New(simdriver.Config{World: world, Speed: 1}))}
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	robot := must(server.New(server.Config{Listener: listener, Drivers: must(r.simulation.Drivers([]string{"r0"})), Clock: r.simulation.Clock}))
	r.proxy = &proxy{liveCase: c, listener: must(net.Listen("tcp", "127.0.0.1:0")), server: listener.Addr().String(), now: r.elapsed}
	text := fmt.Sprintf(wallConfig, r.proxy.listener.Addr(), c.hold)
	if c.laserOffset != 0 {
		text += "\n[robot.r0]\ndevice.ranger.clock = \"own\"\n"
	}
	settings, problems := config.Parse("wall.toml", text, func(c *config.Config) {
		c.Broker.ID = "wall"
		c.Broker.Listen = "127.0.0.1:0"
		c.Broker.Data = t.TempDir()
		c.Beacon.Announce = false
	})
	broker := must(bridge.New(bridge.Config{Config: must(settings, problems.Err())}))
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	for _, run := range []func(context.Context) error{r.simulation.Run, robot.Run, r.proxy.run, broker.Run} {
		running.Go(func() {
			if err := run(t.Context()); t.Context().Err() == nil {
				t.Errorf("a server ended early: %v", err)
			}
		})
	}
	r.client = must(callboard.Dial(t.Context(), callboard.Config{Brokers: []string{broker.WebSocketURL()}}))
	t.Cleanup(r.client.Close)
	return r
}

// driveUntil commands full speed until a time of the drive. It returns the simulator's truth.
func (r *rig) driveUntil(t *testing.T, seconds float64) (x float64, collisions int) {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	pace := time.NewTicker(100 * time.Millisecond)
	defer pace.Stop()
	for ; r.elapsed() < seconds; <-pace.C {
		// A broker refuses commands while it reconnects.
		result, err := r.client.Command(ctx, callboard.Command{Robot: "r0", Name: "velocity", Args: []any{driveSpeed, 0, 0}})
		if ctx.Err() != nil {
			t.Fatalf("the drive is stuck at %.1f s; the last command gave %s, %v", r.elapsed(), result, err)
		}
		if err == nil && len(callboard.LimitedBy(result)) == 0 {
			r.began.CompareAndSwap(nil, new(r.simulation.Clock()))
		}
	}
	must(0, r.simulation.Do(t.Context(), func(w *sim.World) {
		x = w.Find("r0").Global().X
		collisions = w.Find("r0").Position().Collisions()
	}))
	return x, collisions
}

func (c liveCase) check(t *testing.T) {
	r := startRig(t, c)
	reconnects := len(c.faults) > 0 && c.faults[0].Kind == disconnect
	var stoppedAt float64
	if reconnects {
		stoppedAt, _ = r.driveUntil(t, c.faults[0].From-1)
	}
	x, collisions := r.driveUntil(t, driveSeconds)
	connections := r.proxy.connections.Load()
	t.Logf("faults %v, share %g, laser offset %g s: ended at %.2f m, with %d connections", c.faults, c.share, c.laserOffset, x, connections)
	switch {
	case collisions > 0:
		t.Error("the robot hit the wall")
	case (len(c.faults) == 0 || reconnects) && x < stopLine:
		t.Errorf("the robot was held back; want at least %g m", stopLine)
	case reconnects && connections < 2:
		t.Error("the broker did not reconnect")
	case reconnects && x != stoppedAt:
		t.Errorf("the stopped robot drove %.2f m after the reconnect", x-stoppedAt)
	}
}
