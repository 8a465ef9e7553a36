package driving

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"callboard/bridge/config"
	callboard "callboard/clients/go"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
	"callboard/internal/testing/soaktest"
	"callboard/sim/simdriver"
)

const cruiseSpeed = 0.5 // m/s

// schedule is a network whose first broker reads the real robot r0 and the simulated robot s0.
// Programs drive both, one after the other, and are judged by where the robots are.
type schedule struct {
	*rig.Rig
	random *rand.Rand
	robot  *rig.Robot
	speed  float64 // of the simulation
	source *rig.Broker
	edges  []*rig.Broker // the source first; a pair is linked with the second, its witness
	pair   *rig.Pair
	path   memnet.Path // between the source and the others

	program *program
	at      *rig.Broker // of the program
}

func TestSchedules(t *testing.T) {
	first := soaktest.FirstSeed(t)
	for seed := first; seed < first+soaktest.Count(t, 40); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				s := newSchedule(rig.Of(t), seed)
				for range 3 {
					s.runProgram()
				}
			})
		})
	}
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func newSchedule(r *rig.Rig, seed uint64) *schedule {
	s := &schedule{Rig: r, random: rand.New(rand.NewPCG(seed, 0)), robot: &rig.Robot{}}
	s.speed = oneOf(s.random, 0.2, 1, 5)
	s.path = oneOf(s.random, memnet.Path{}, memnet.Path{Kbit: 120, Delay: time.Duration(s.random.IntN(150)) * time.Millisecond})
	tables := r.Player(s.robot).Table("r0") + simulate(r, simdriver.Config{Speed: s.speed})
	layout := oneOf(s.random, "mesh", "row", "pair")
	switch layout {
	case "mesh":
		s.edges = r.Mesh(tables, "", "")
	case "row":
		s.edges = r.Row(tables, "", "")
	case "pair":
		links := r.FreeAddress()
		s.pair = r.Pair(rig.PairConfig{HasWitness: true, WitnessText: fmt.Sprintf("[[neighbour]]\nid = \"source\"\naddress = %q\n", links)})
		witness, problems := config.Load(s.pair.Witness.File, func(*config.Config) {})
		r.Must(problems.Err())
		source := r.Broker("source", fmt.Sprintf("links = %q\n[registry]\nbroker = \"a\"\n[[neighbour]]\nid = \"a\"\naddress = %q\n", links, witness.Broker.Links)+tables)
		s.edges = []*rig.Broker{source, s.pair.Witness}
	}
	s.source = s.edges[0]
	s.Logf("%s, speed %v, path %+v", layout, s.speed, s.path)
	return s
}

// settle waits until the network is whole, and makes the links to the source slow.
func (s *schedule) settle() (brokers []*rig.Broker) {
	for _, b := range s.edges {
		b.AwaitRobots(3)
		if b != s.source {
			b.Cable.SetPath(s.source.Cable, s.path)
		}
	}
	brokers = s.edges
	if s.pair != nil {
		active := s.pair.AwaitSync()
		brokers = []*rig.Broker{s.pair.Sides[active], s.pair.Sides[1-active]}
	}
	time.Sleep(3 * time.Second)
	return brokers
}

func (s *schedule) pause(longest time.Duration) {
	time.Sleep(time.Duration(s.random.Int64N(int64(longest))))
}

func (s *schedule) runProgram() {
	brokers := s.settle()
	s.at = brokers[0]
	if s.pair == nil {
		s.at = oneOf(s.random, brokers...)
		brokers = []*rig.Broker{s.at}
	}
	if s.path.Kbit > 0 {
		viewer := start(s.Rig, callboard.Config{}, brokers...)
		defer viewer.Close()
		_, err := viewer.Subscribe(s.Context(), callboard.Subscription{ID: "scans", Condition: "laser.min > 0", Messages: true})
		s.Must(err)
		s.pause(5 * time.Second)
	}
	observer := start(s.Rig, callboard.Config{}, s.source)
	defer observer.Close()
	simulatedX := observer.trueX()

	s.program = start(s.Rig, callboard.Config{}, brokers...)
	velocity := callboard.Command{Robot: oneOf(s.random, "r0", "r*"), Name: "velocity", Args: oneOf(s.random, []any{cruiseSpeed}, []any{cruiseSpeed, 0, 0, 600})}
	s.Log(velocity.Robot, velocity.Args, "at", s.at.URL)
	s.program.do(velocity)
	s.program.send("s0", "velocity", 0.2, 0, 0, 2)
	s.Until("the robot drives", func() bool { return s.robot.Speed() == cruiseSpeed })
	began, realX := time.Now(), s.robot.X()
	for range 1 + s.random.IntN(4) {
		s.pause(3 * time.Second)
		s.disturb(observer)
	}
	time.Sleep(max(leaseTime, time.Duration(2.5/s.speed*float64(time.Second))))
	if got, want := s.robot.X()-realX, cruiseSpeed*time.Since(began).Seconds(); math.Abs(got-want) > 1e-6 {
		s.Fatalf("r0 has driven %v m; expected %v", got, want)
	}
	observer.wantX(simulatedX + 0.4)
	s.program.wantTold()
	s.end(observer)
}

// disturb does something that must interrupt no velocity.
func (s *schedule) disturb(observer *program) {
	what := oneOf(s.random, "move", "move", "reload", "pause")
	s.Log(what)
	switch {
	case what == "reload":
		s.at.Reload()
	case what == "pause":
		observer.send("s0", "pause", "on")
		s.pause(6 * time.Second)
		observer.send("s0", "pause", "off")
	case s.pair != nil:
		how := oneOf(s.random, "killed", "ended", "switched", "frozen")
		s.Log(how)
		active := s.pair.AwaitSync()
		mend := s.pair.Lose(how, active)
		s.at = s.pair.Sides[1-active]
		time.Sleep(5 * time.Second)
		mend()
		s.settle()
	default:
		s.at = oneOf(s.random, s.edges...)
		s.Must(s.program.Move(s.Context(), s.at.WebSocketURL()))
	}
}

// end ends the program or its velocity, and checks where the robot stops.
func (s *schedule) end(observer *program) {
	how := oneOf(s.random, "closed", "killed", "stalled", "killed with its broker", "replaced", "source stopped", "source killed")
	s.Log(how)
	within := atOnce
	if s.path.Kbit > 0 && s.at != s.source {
		within += s.path.Delay + time.Second // the message waits behind readings
	}
	x := s.robot.X()
	switch how {
	case "closed":
		s.program.Close()
	case "killed":
		s.program.kill()
	case "stalled":
		s.program.host.Cable.Stall()
		defer s.program.kill()
		within = leaseTime
	case "killed with its broker":
		s.at.Kill()
		s.program.kill()
		s.at.Start()
		within = leaseTime
	case "replaced":
		observer.send("r0", "velocity", -cruiseSpeed)
		s.program.kill()
		time.Sleep(10 * time.Second)
		if s.robot.Speed() != -cruiseSpeed {
			s.Fatal("the end of a lease has stopped another program's velocity")
		}
		observer.send("r0", "stop")
		return
	case "source stopped":
		s.source.Stop()
		s.source.Start()
		within = atOnce
	case "source killed":
		s.source.Kill()
		s.source.Start()
		x = s.robot.X() // nothing can stop it earlier
		within = atOnce
	}
	time.Sleep(10 * time.Second)
	if driven := s.robot.X() - x; driven > cruiseSpeed*within.Seconds() || s.robot.Speed() != 0 {
		s.Fatalf("r0 has driven on for %v s, and has the speed %v; expected a stop within %v", driven/cruiseSpeed, s.robot.Speed(), within)
	}
	if how == "source stopped" || how == "source killed" {
		s.program.wantTold("r0: the robot's broker has")
	}
	s.program.Close()
}
