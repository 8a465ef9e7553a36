package rules

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"callboard/internal/testing/rig"
)

const (
	realDriver      = "p2os"
	simulatedDriver = "stage"
	shortGap        = 300 * time.Millisecond
)

var runsAll = flag.Bool("all", false, "run every case instead of a fixed sample")

var layouts = []string{"one", "linked", "foreign", "pair"}

type interruption struct {
	name  string
	apply func(*laneSite, *cart)
}

func kill(b *rig.Broker) { b.Kill() }

func brokerInterruptions() []interruption {
	return []interruption{
		{"restart", func(s *laneSite, c *cart) { s.replaceBroker(c, (*rig.Broker).Stop, func() {}) }},
		{"crash", func(s *laneSite, c *cart) { s.replaceBroker(c, kill, func() {}) }},
		{"crash-while-away", func(s *laneSite, c *cart) {
			s.replaceBroker(c, kill, c.player.Stop)
			time.Sleep(3 * time.Second)
			c.player.Start()
		}},
		{"reload", func(s *laneSite, c *cart) {
			setting := c.name() + "\"\nmax_speed = 1."
			s.reload(c, setting, setting+"1")
		}},
		{"rename", func(s *laneSite, c *cart) {
			old := c.name()
			c.renames.Add(1)
			s.reload(c, old, c.name())
		}},
		{"cut", func(s *laneSite, c *cart) {
			cable := s.brokersOf(c)[0].Cable
			cable.Unplug()
			time.Sleep(4 * time.Second)
			cable.Plug()
		}},
		{"crash-twice", func(s *laneSite, c *cart) { // a pair's second takeover is by an unaligned standby
			s.replaceBroker(c, kill, func() {})
			s.replaceBroker(c, kill, func() {})
		}},
	}
}

func laneInterruptions() []interruption {
	all := brokerInterruptions()
	for _, size := range []time.Duration{600 * time.Millisecond, 10 * time.Second, time.Hour} {
		for _, step := range []time.Duration{size, -size} {
			running := func(_ *laneSite, c *cart) { c.stepClock(step) }
			unseen := func(s *laneSite, c *cart) { s.replaceBroker(c, kill, func() { c.stepClock(step) }) }
			all = append(all, interruption{fmt.Sprint("step", step), running}, interruption{fmt.Sprint("crash-step", step), unseen})
		}
	}
	return all
}

func simulateLane(t *testing.T, name, driver string, test func(*laneSite)) {
	t.Run(name, func(t *testing.T) {
		rig.Simulate(t, func(t *testing.T) { test(newSite(t, driver)) })
	})
}

func TestOrderStays(t *testing.T) {
	for row, layout := range layouts {
		for column, one := range laneInterruptions() {
			for number, role := range []string{"waiter", "owner"} {
				isSampled := layout == "one" || (column+number)%len(layouts) == row
				if !isSampled && !*runsAll {
					continue
				}
				simulateLane(t, layout+"/"+one.name+"/"+role, realDriver, func(s *laneSite) {
					s.deploy(layout)
					s.enter(shortGap)
					one.apply(s, s.carts[number])
					s.wantOrderKept()
				})
			}
		}
	}
}

func TestOrderStaysInRunningSimulator(t *testing.T) {
	for _, one := range brokerInterruptions() {
		simulateLane(t, one.name, simulatedDriver, func(s *laneSite) {
			s.deploy("one")
			s.enter(shortGap)
			one.apply(s, s.owner)
			s.wantOrderKept()
		})
	}
}

func TestRestartedSimulatorStartsAfresh(t *testing.T) {
	simulateLane(t, "one", simulatedDriver, func(s *laneSite) {
		s.deploy("one")
		s.enter(shortGap)
		s.replaceBroker(s.owner, kill, func() {
			s.owner.stepClock(-time.Hour)
			s.waiter.stepClock(-time.Hour)
		})
		s.Until("the first name wins the tie", s.waiter.HasMoved)
	})
}

func TestPlaceEndsOutsideTheLane(t *testing.T) {
	simulateLane(t, "one", realDriver, func(s *laneSite) {
		s.deploy("one")
		s.enter(shortGap)
		s.replaceBroker(s.owner, kill, func() { s.owner.Place(-5) })
		time.Sleep(20 * time.Second)
		if x := s.owner.X(); x < 1 || x > 1.2 || !s.waiter.HasMoved() {
			s.Fatalf("the former owner is at %.2f m, and the waiter at %.2f m", x, s.waiter.X())
		}
	})
}

// The robots' clocks differ, and half of the entries are races.
func TestRandomInterruptions(t *testing.T) {
	all := laneInterruptions()
	seeds := 8
	if *runsAll {
		seeds = 40
	}
	for seed := range seeds {
		simulateLane(t, fmt.Sprint(seed), realDriver, func(s *laneSite) {
			random := rand.New(rand.NewPCG(uint64(seed), 1))
			layout := layouts[seed%len(layouts)]
			s.owner.stepClock(time.Duration(random.IntN(200_000)-100_000) * time.Millisecond)
			s.deploy(layout)
			if isRace := random.IntN(2) == 0 && layout != "foreign"; !isRace {
				s.enter(shortGap)
			} else {
				s.race()
			}
			for range 2 + random.IntN(2) {
				time.Sleep(time.Duration(random.IntN(3000)) * time.Millisecond)
				one := all[random.IntN(len(all))]
				c := s.carts[random.IntN(2)]
				s.Log("interruption:", layout, one.name, c.name())
				one.apply(s, c)
			}
			s.wantOrderKept()
		})
	}
}

// race lets both carts enter at once, and makes the one that drives the owner.
func (s *laneSite) race() {
	s.enter(0)
	if s.carts[0].HasMoved() {
		s.owner = s.carts[0]
		s.waiter = s.carts[1]
	}
}
