package robots_test

import (
	"context"
	"reflect"
	"slices"
	"testing"

	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// withPausedGoal runs a test on each driver, with a goal that has run under a limit and then exceeded it.
func withPausedGoal(t *testing.T, test func(*guided, *plannerLog)) {
	for driver := range guides {
		t.Run(driver, func(t *testing.T) {
			withGuide(t, driver, func(g *guided) {
				log := &plannerLog{}
				g.relay = log
				g.start()
				g.drive(9)
				log.take()
				g.broker.RestrictGoals("r0", false)
				g.heads(1)
				g.broker.RestrictGoals("r0", true)
				g.pass(0.5)
				g.broker.RestrictGoals("r0", false)
				g.stands()
				test(g, log)
			})
		})
	}
}

func TestPausedGoalResumes(t *testing.T) {
	withPausedGoal(t, func(g *guided, log *plannerLog) {
		if d := g.broker.List()[0].Driver; d == nil || d.PausedBy == nil || (*d.PausedBy)[0] != "slow" {
			g.t.Errorf("the driver is %+v", d)
		}
		g.broker.Restrict("r0")
		g.heads(1)
		states := log.take()
		if i := slices.IndexFunc(states, func(s iface.PlannerData) bool { return s.Valid == 0 || s.Done != 0 }); i >= 0 {
			g.t.Errorf("state %d of %d shows the end of the goal: %+v", i, len(states), states[i])
		}
		g.pass(60)
		log.expectArrival(g, 9)
	})
}

func TestPausedGoalIsCancelled(t *testing.T) {
	for name, cancel := range map[string]func(*guided){
		"stop":       func(g *guided) { g.do("stop") },
		"velocity":   func(g *guided) { g.do("velocity", 0.1, 0.0, 0.0, 0.5) },
		"disconnect": func(g *guided) { g.broker.Release(tied("client"), "r0") },
		"reconnect":  (*guided).cut,
		"time":       func(g *guided) { g.pass(55) },
		"other rule": func(g *guided) { g.broker.Restrict("r0", holdClear) },
		"hold": func(g *guided) {
			g.do("hold")
			g.do("release")
		},
	} {
		t.Run(name, func(t *testing.T) {
			withPausedGoal(t, func(g *guided, log *plannerLog) {
				cancel(g)
				g.pass(2)
				g.broker.Restrict("r0")
				g.stands()
				if name != "reconnect" { // wavefront is dormant again, and sends no states
					log.expectEnded(g, 9)
				}
			})
		})
	}
}

func TestGoalIsAcceptedAsPaused(t *testing.T) {
	inBubbleWith(t, baseWith(), func(d *driven) {
		d.goes()
		d.RestrictGoals("r0", true)
		result, err := d.Command(context.Background(), protocol.Command{Robot: "r0", Name: "goto", Args: []any{1.0, 2.0, 3.0}})
		if !reflect.DeepEqual(result, protocol.Paused{PausedBy: []string{"slow"}}) {
			t.Errorf("goto returned %v, %v", result, err)
		}
		d.at(59, goes, stops)
		d.Restrict("r0")
		d.at(59, "CMD 2 of position2d:0: {1 2 3} 1")
	})
}
