package robots_test

import (
	"slices"
	"sync"
	"testing"

	"callboard/bridge/robots/annotate"
	"callboard/internal/testing/plannertest"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

// plannerLog is a gateway that keeps the planner's states.
type plannerLog struct {
	mu     sync.Mutex
	states []iface.PlannerData
}

func (*plannerLog) Listed([]client.Device)                   {}
func (*plannerLog) Annotated(player.Addr, player.Annotation) {}
func (*plannerLog) Burst()                                   {}
func (*plannerLog) Down()                                    {}

func (l *plannerLog) Data(h player.Header, body []byte) {
	var state iface.PlannerData
	if h.Interf == player.InterfacePlanner && iface.Decode(body, &state) == nil {
		l.add(state)
	}
}

func (l *plannerLog) add(state iface.PlannerData) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.states = append(l.states, state)
}

// take returns the states since its last call.
func (l *plannerLog) take() []iface.PlannerData {
	l.mu.Lock()
	defer l.mu.Unlock()
	states := l.states
	l.states = nil
	return states
}

// expectEnded checks that no state is done, and that the last one has no plan.
func (l *plannerLog) expectEnded(g *guided, goalX float64) {
	g.t.Helper()
	states := l.take()
	if i := slices.IndexFunc(states, func(s iface.PlannerData) bool { return s.Done != 0 }); i >= 0 {
		g.t.Fatalf("state %d is an arrival: %+v", i, states[i])
	}
	want := iface.PlannerData{Pos: g.State().Pose, Goal: iface.Pose2D{Px: goalX}, WaypointIdx: -1}
	if got := states[len(states)-1]; got != want {
		g.t.Fatalf("got %+v, want %+v", got, want)
	}
}

// expectArrival checks that the last state is done, and that none is before the goal.
func (l *plannerLog) expectArrival(g *guided, goalX float64) {
	g.t.Helper()
	states := l.take()
	first := slices.IndexFunc(states, func(s iface.PlannerData) bool { return s.Done != 0 })
	if first < 0 || states[first].Pos.Px < goalX-0.5 || states[len(states)-1].Done == 0 {
		g.t.Fatalf("the first arrival is state %d of %+v", first, states)
	}
}

func (g *guided) programGoal(x float64) {
	g.forward(player.Command, iface.CmdPlannerGoal, &iface.PlannerCmd{Goal: iface.Pose2D{Px: x}})
}

// waypoints returns the length of the path that a program behind the gateway gets.
func (g *guided) waypoints() int {
	g.t.Helper()
	var path iface.PlannerWaypointsReq
	request, _ := iface.Append(nil, &path)
	h := player.Header{Addr: plannertest.Planner, Type: player.Request, Subtype: iface.ReqPlannerGetWaypoints}
	decoded := make(chan error, 1)
	err := g.broker.Forward(tied("program"), "r0", h, request, func(_ player.Header, body []byte, _ error) { decoded <- iface.Decode(body, &path) })
	if err == nil {
		err = <-decoded
	}
	if err != nil {
		g.t.Fatal(err)
	}
	return len(path.Waypoints)
}

func TestEndedGoalIsNoArrival(t *testing.T) {
	for name, end := range map[string]func(*guided){
		"stop":       func(g *guided) { g.do("stop") },
		"velocity":   func(g *guided) { g.do("velocity", 0.1, 0.0, 0.0, 1.0) },
		"disconnect": func(g *guided) { g.broker.Release(tied("program"), "r0") },
		"reconnect":  func(g *guided) { g.cut() },
		"takeover":   func(g *guided) { g.kill(); g.start() },
	} {
		for driver := range guides {
			for phase := range 3 { // wavefront reports in every third cycle
				t.Run(name+" "+driver, func(t *testing.T) {
					withGuide(t, driver, func(g *guided) {
						log := &plannerLog{}
						g.relay = log
						g.program()
						g.start()
						g.programGoal(9)
						g.heads(1)
						log.take()
						end(g)
						g.pass(5 + float64(phase)/10)
						log.expectEnded(g, 9)
						if g.Wavefront && g.waypoints() != 0 {
							g.t.Error("the ended goal has waypoints")
						}
						g.programGoal(9)
						g.heads(1)
						if g.Wavefront && g.waypoints() != 2 {
							g.t.Error("the new goal has no waypoints")
						}
						g.pass(20)
						g.do("stop")
						g.pass(5)
						log.expectArrival(g, 9)
					})
				})
			}
		}
	}
}

// The values are those that libplayerc reads directly from Player 3.1's wavefront.
func TestGoalWithoutPathIsNoArrival(t *testing.T) {
	withGuide(t, "wavefront", func(g *guided) {
		log := &plannerLog{}
		g.relay = log
		g.start()
		g.programGoal(50)
		g.pass(5)
		states := log.take()
		want := iface.PlannerData{Goal: iface.Pose2D{Px: 50}}
		if got := states[len(states)-1]; got != want || g.waypoints() != 0 {
			g.t.Errorf("got %+v with %d waypoints", got, g.waypoints())
		}
	})
}

func TestRefusedGoalIsNoArrival(t *testing.T) {
	withGuide(t, "wavefront", func(g *guided) {
		log := &plannerLog{}
		g.relay = log
		g.start()
		g.programGoal(2)
		g.pass(10)
		log.expectArrival(g, 2)
		body, _ := iface.Append(nil, &iface.PlannerCmd{Goal: iface.Pose2D{Px: 1e12}})
		h := player.Header{Addr: plannertest.Planner, Type: player.Command, Subtype: iface.CmdPlannerGoal}
		if g.broker.Forward(tied("program"), "r0", h, body, nil) == nil {
			g.t.Fatal("the goal was accepted")
		}
		g.pass(5)
		log.expectEnded(g, 1e12)
	})
}

// plannerRecorder reads a Player server as callboard record does.
type plannerRecorder struct {
	ignore
	log *plannerLog
}

func (r plannerRecorder) Message(_ player.Header, payload any) {
	if state, ok := payload.(*iface.PlannerData); ok {
		r.log.add(*state)
	}
}

func TestRecorderRecognisesParkingGoal(t *testing.T) {
	withGuide(t, "wavefront", func(g *guided) {
		goal := g.program()
		log := &plannerLog{}
		noSimulation := func() (*client.Client, uint16) { return nil, 0 }
		recorder, err := annotate.New(annotate.Config{Simulation: noSimulation, Client: client.Config{
			Address: "robot", Dial: g.pipe.Dial, Handler: plannerRecorder{log: log}, Group: func(player.Addr) string { return "r0" },
		}})
		if err != nil {
			g.t.Fatal(err)
		}
		g.running.Go(func() { _ = recorder.Client().Run(g.t.Context()) })
		g.start()
		goal(9)
		g.pass(5)
		g.do("stop")
		g.pass(5)
		log.expectEnded(g, 9)
		goal(9)
		g.pass(20)
		log.expectArrival(g, 9)
	})
}
