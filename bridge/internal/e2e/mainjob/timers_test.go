package mainjob

import (
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/internal/testing/rig"
)

const overdue = "elapsed(position.x < 1) > 6"

const gapCause = "has a gap"

func hasCause(blindFor []string, cause string) bool {
	return slices.ContainsFunc(blindFor, func(message string) bool { return strings.Contains(message, cause) })
}

func TestElapsedIsBlindAfterARestart(t *testing.T) {
	for how, end := range map[string]func(*rig.Broker){"stop": (*rig.Broker).Stop, "kill": (*rig.Broker).Kill} {
		for condition, cause := range map[string]string{
			overdue:                            gapCause,
			overdue + " && neighbours(1) == 0": gapCause,
			"fleet_count(" + overdue + ") > 0": "elapsed has no value",
		} {
			for place, edge := range map[string]int{"source": 0, "other broker": 1} {
				rig.SimulateSite(t, how+", "+condition+" at "+place, func(s *rig.Site) {
					robot := &rig.Robot{}
					brokers := s.Mesh(s.Player(robot).Table("r0"), "")
					source := brokers[0]
					brokers[edge].AwaitRobots(1)
					o := observe(s.TB.(*testing.T), brokers[edge], condition)
					time.Sleep(2 * time.Second)
					robot.Place(2)
					for range 2 {
						time.Sleep(2 * time.Second)
						end(source)
						time.Sleep(time.Second)
						o.drain()
						source.Start()
						time.Sleep(20 * time.Second)
						if matches, blindFor := o.drain(); len(matches) > 0 || !hasCause(blindFor, cause) {
							s.Fatalf("%d matches, blind for %q", len(matches), blindFor)
						}
					}
					robot.Place(0)
					time.Sleep(3 * time.Second)
					robot.Place(2)
					o.drain()
					time.Sleep(10 * time.Second)
					if matches, blindFor := o.drain(); len(matches) == 0 || blindFor != nil {
						s.Errorf("after a true sample: %d matches, blind for %q", len(matches), blindFor)
					}
				})
			}
		}
	}
}

func TestAgeIsBlindAfterARestart(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		robot := &rig.Robot{Bumpers: 1}
		b := r.Broker("b", r.Player(robot).Table("r0"))
		b.AwaitRobots(1)
		o := observe(t, b, "age(bumper) > 30")
		time.Sleep(2 * time.Second)
		robot.MuteBumpers(true)
		time.Sleep(20 * time.Second)
		b.Kill()
		o.drain()
		b.Start()
		time.Sleep(20 * time.Second)
		if matches, blindFor := o.drain(); len(matches) > 0 || !hasCause(blindFor, gapCause) {
			t.Errorf("%d matches, blind for %q", len(matches), blindFor)
		}
		time.Sleep(20 * time.Second)
		if matches, blindFor := o.drain(); len(matches) == 0 || blindFor != nil {
			t.Errorf("the time since the restart decides, but it has %d matches, and is blind for %q", len(matches), blindFor)
		}
	})
}

func TestNewSubscriptionOnlyFillsAfterARestart(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		robot := &rig.Robot{}
		robot.Place(2)
		b := r.Broker("b", r.Player(robot).Table("r0"))
		b.AwaitRobots(1)
		old := observe(t, b, overdue)
		time.Sleep(10 * time.Second)
		if _, blindFor := old.drain(); blindFor != nil {
			t.Errorf("before the restart, it is blind for %q", blindFor)
		}
		b.Kill()
		b.Start()
		fresh := observe(t, b, "elapsed(position.x < 1) > 7")
		time.Sleep(20 * time.Second)
		_, oldBlindFor := old.drain()
		matches, blindFor := fresh.drain()
		if len(matches) > 0 || hasCause(blindFor, gapCause) || !hasCause(oldBlindFor, gapCause) {
			t.Errorf("the new one has %d matches, and is blind for %q; the old one for %q", len(matches), blindFor, oldBlindFor)
		}
	})
}
