package mainjob

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/node"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/player/playercfg"
	"callboard/player/server"
	"callboard/sim"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"
)

const pairWorld = `model ( name "wall" size [ 0.2 8 1 ] pose [ 3 0 0 0 ] )
define bot position (
  size [ 0.4 0.4 0.2 ] localization "gps" localization_origin [ 0 0 0 0 ]
  ranger ( sensor ( range [ 0 8 ] fov 180 samples 361 ) size [ 0.05 0.05 0.05 ] )
)
bot ( name "r0" pose [ 0 -2 0 0 ] )
bot ( name "r1" pose [ 0 2 0 0 ] )
`

// spreadConfig has r0's base, scanner and avoider on three ports.
const spreadConfig = `driver ( name "stage" provides [ "%[1]s:simulation:0" ] worldfile "pair.world" )
driver ( name "stage" provides [ "%[1]s:position2d:0" "%[2]s:ranger:0" ] model "r0" )
driver ( name "stage" provides [ "%[4]s:position2d:0" ] model "r1" )
driver ( name "rangertolaser" requires [ "%[2]s:ranger:0" ] provides [ "%[2]s:laser:0" ] )
driver ( name "vfh" requires [ "%[1]s:position2d:0" "%[2]s:laser:0" ] provides [ "%[3]s:position2d:0" "%[3]s:planner:0" ] )
`

// spreadRobots is a simulator that serves spreadConfig.
type spreadRobots struct {
	table      string   // that reads it
	addresses  []string // of r0's base, scanner and avoider, and of r1
	stops      map[int]func()
	starts     map[int]func()
	simulation *simdriver.Simulation
}

func serveSpreadRobots(r *rig.Rig) *spreadRobots {
	s := &spreadRobots{stops: map[int]func(){}, starts: map[int]func(){}}
	var ports []any
	for range 4 {
		_, port, _ := net.SplitHostPort(r.FreeAddress())
		ports = append(ports, port)
		s.addresses = append(s.addresses, "localhost:"+port)
	}
	name := filepath.Join(r.TempDir(), "spread.cfg")
	r.Must(os.WriteFile(name, fmt.Appendf(nil, spreadConfig, ports...), 0o600))
	s.table = fmt.Sprintf("[[player]]\ncfg = %q\n", name)
	drivers, _ := playercfg.Load(playercfg.Config{Name: name, Open: os.ReadFile})
	file, _ := worldfile.Load(func(string) ([]byte, error) { return []byte(pairWorld), nil }, "pair.world")
	plan, problems := simdriver.NewPlan(drivers, file)
	r.Must(problems.Err())
	world, err := sim.New(sim.Config{World: file})
	r.Must(err)
	s.simulation, err = simdriver.New(simdriver.Config{World: world, Speed: 1})
	r.Must(err)
	host := r.NewHost()
	for _, port := range plan.Ports {
		driver, err := s.simulation.Serve(port.Devices)
		r.Must(err)
		part := slices.Index(ports, any(fmt.Sprint(port.Port)))
		s.starts[part] = func() {
			listener, err := host.Listen(fmt.Sprint("127.0.0.1:", port.Port))
			r.Must(err)
			served, err := server.New(server.Config{Listener: listener, Drivers: []server.Driver{driver}, Clock: s.simulation.Clock})
			r.Must(err)
			s.stops[part] = r.Go(served.Run)
		}
		s.starts[part]()
	}
	r.Go(s.simulation.Run)
	return s
}

func (s *spreadRobots) x(r *rig.Rig) (x float64) {
	r.Must(s.simulation.Do(r.Context(), func(w *sim.World) { x = w.Find("r0").Global().X }))
	return x
}

func TestRobotOnThreePortsIsOneRobot(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		robots := serveSpreadRobots(r)
		b := r.Broker("b", robots.table)
		b.AwaitRobots(2)
		if all := brokertest.APIList[node.Robot](t, b.URL, "robots"); len(all) != 2 || all[0].Base != "position2d:0" {
			t.Fatalf("the robots are %+v", all)
		}
		collisions := observe(t, b, "nearest.distance < 0.5")
		combined := observe(t, b, "laser.min < 5 && position.x < 1")
		time.Sleep(2 * time.Second)
		wrong, _ := collisions.drain()
		right, _ := combined.drain()
		if len(wrong) > 0 || len(right) == 0 {
			t.Errorf("r0 meets itself at %v, and its scanner and base match at %v", wrong, right)
		}

		client := r.Client(b)
		_, err := client.Command(t.Context(), callboard.Command{Robot: "r0", Name: "goal", Args: []any{2, -2, 0}, Detach: true})
		r.Must(err)
		r.Until("the avoider drives the base", func() bool { return robots.x(r) > 0.3 })
		_, err = client.Command(t.Context(), callboard.Command{Robot: "r0", Name: "stop"})
		r.Must(err)
		time.Sleep(time.Second)
		stoppedAt := robots.x(r)
		time.Sleep(2 * time.Second)
		if x := robots.x(r); x != stoppedAt {
			t.Errorf("the avoider has driven on from %v to %v", stoppedAt, x)
		}

		robots.stops[1]()
		r.Until("it names the port that is gone", func() bool {
			return strings.Contains(b.Log.String(), "port="+robots.addresses[1])
		})
	})
}

func TestStoredHoldPassesToTheWholeRobot(t *testing.T) {
	for part, devices := range map[int]string{1: `"ranger:0", "laser:0"`, 2: `"position2d:0"`} {
		rig.Simulate(t, func(t *testing.T) {
			r := rig.Of(t)
			robots := serveSpreadRobots(r)
			apart := fmt.Sprintf("[[player]]\naddress = %q\nrobots = { part = [%s] }\n", robots.addresses[part], devices)
			file := r.Configure("b", apart)
			b := r.Serve(file)
			b.AwaitRobots(1)
			client := r.Client(b)
			_, err := client.Command(t.Context(), callboard.Command{Robot: "part", Name: "hold"})
			r.Must(err)
			client.Close()
			b.Stop()
			r.Edit(file, apart, robots.table)
			for range 2 { // the second start reads the record that the first has written
				b.Start()
				b.AwaitRobots(2)
				all := brokertest.APIList[node.Robot](t, b.URL, "robots")
				if all[0].Hold == nil || all[1].Hold != nil {
					t.Errorf("after a hold of %s, the holds are %v and %v", devices, all[0].Hold, all[1].Hold)
				}
				b.Stop()
			}
		})
	}
}
