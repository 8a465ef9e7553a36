package subscribe

import (
	"math"
	"math/rand/v2"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// crowdedRobot returns a base, a second position device, and some lasers and sonars.
func crowdedRobot(scanners uint16) []*player.Device {
	devices := []*player.Device{position0, {Addr: player.Addr{Interf: player.InterfacePosition2D, Index: 1}}}
	for index := range scanners {
		ring := &player.Geometry{Elements: []player.Pose{{}, {Yaw: 1}}}
		devices = append(devices,
			&player.Device{Addr: player.Addr{Interf: player.InterfaceLaser, Index: index}},
			&player.Device{Addr: player.Addr{Interf: player.InterfaceSonar, Index: index}, Geometry: ring})
	}
	return devices
}

// evenReading returns a reading whose measurements all have one value. Lasers with an odd index face left.
func evenReading(d *player.Device, time float64, value float32) player.Reading {
	r := player.Reading{Device: d, Time: time}
	switch d.Interf {
	case player.InterfaceLaser:
		heading := float32(d.Index % 2)
		r.Payload = &iface.LaserData{MinAngle: heading - 1, MaxAngle: heading + 1, Resolution: 1, MaxRange: 8, Ranges: []float32{value, value, value}}
	case player.InterfaceSonar:
		r.Payload = &iface.SonarData{Ranges: []float32{value, value}}
	default:
		r.Payload = &iface.Position2DData{Pos: iface.Pose2D{Px: float64(value)}, Vel: iface.Pose2D{Px: float64(value)}}
	}
	return r
}

// probedSession returns a session that calls examine for each condition and reading.
func probedSession(t *testing.T, specs []protocol.Subscription, examine func(*Session, *Probe, *view.Arrival)) (s *Session) {
	m := newMatcher(t)
	var subs []*Subscription
	var probes []*Probe
	for _, spec := range specs {
		spec.ID = string(rune('a' + len(subs)))
		sub := compile(t, m, spec)
		probe, problem := m.NewProbe(sub)
		if problem != nil {
			t.Fatal(problem)
		}
		subs = append(subs, sub)
		probes = append(probes, probe)
	}
	m.Install(1, subs)
	s = m.NewSession(SessionConfig{Robot: "r0", Emit: func(*Matched) {}, Observe: func(a *view.Arrival) {
		for _, probe := range probes {
			examine(s, probe, a)
		}
	}})
	return s
}

// sendRandomly sends steps with silences, invalid readings, late devices, reconnects and clock resets.
func sendRandomly(s *Session, random *rand.Rand) {
	devices := crowdedRobot(4)
	silentUntil := make([]int, len(devices))
	connect := func(step int) {
		s.Up(devices[:len(devices)-random.IntN(3)])
		silentUntil[random.IntN(len(devices))] = step + random.IntN(10)
	}
	connect(0)
	time := 100.0
	for step := range 80 {
		time += 0.1
		switch random.IntN(60) {
		case 0:
			s.Down()
			connect(step)
		case 1:
			time -= 20
		}
		for _, i := range random.Perm(len(devices)) {
			value := 0.1 + 2*random.Float32()
			switch random.IntN(150) {
			case 0:
				silentUntil[i] = step + random.IntN(15)
			case 1:
				away := *devices[i]
				away.Annotation.Silent = true
				s.Changed(&away)
				silentUntil[i] = step + 3
			case 2, 3, 4, 5:
				value = float32(math.NaN())
			}
			if step >= silentUntil[i] {
				s.Arrive(evenReading(devices[i], time, value))
			}
		}
	}
}

func TestLackAgreesWithTryingEachCombination(t *testing.T) {
	specs := []protocol.Subscription{
		{Condition: "laser.min < 0.5"},
		{Condition: "laser.min < 0.5", Devices: []string{"laser:1", "laser:2"}},
		{Condition: "laser.min < 0.2 && position.speed > 1"},
		{Condition: "laser.min < 0.2 || position.speed > 2", Devices: []string{"laser", "position2d"}},
		{Condition: "laser.min < 0.2 || sonar.min < 0.2", Trigger: protocol.TriggerChange},
		{Condition: "laser.min < 1 && pose.x > 1"},
		{Condition: "laser.min < 1 && bumper.any"},
		{Condition: "laser.left < 0.3"},
		{Condition: "sector(laser, -50, 100) < 0.3"},
		{Condition: "laser.min < prev.laser.min - 1.5"},
		{Condition: "max_over(laser.min, 0.5) < 1"},
	}
	var shortcuts, lacks int
	for seed := range uint64(15) {
		random := rand.New(rand.NewPCG(seed, 0))
		s := probedSession(t, specs, func(s *Session, p *Probe, a *view.Arrival) {
			if random.IntN(3) == 0 { // a reading counts although it is not examined
				return
			}
			x := s.eval.examiner()
			x.examineWith(p.Subscription, a, func(a *view.Arrival) condition.Lack {
				silent := s.eval.outdated(p.Subscription, p.program.Inputs()).kinds
				got := x.lack(p, a, silent)
				several := x.begin(p.Subscription)
				if x.isFlawless(a, several, silent) {
					shortcuts++
				}
				if got.Cause != "" {
					lacks++
				}
				if want := x.lackInCombinations(p, a, several, silent); got != want {
					t.Fatalf("seed %d, %s at %.1f: %q lacks %q, want %q", seed, a.Name, a.Time, p.Spec.Condition, got, want)
				}
				return got
			})
		})
		sendRandomly(s, random)
	}
	if shortcuts < 1000 || lacks < 1000 {
		t.Errorf("only %d shortcuts and %d lacks were compared", shortcuts, lacks)
	}
}

func TestExaminingValidReadingsDoesNotVisitEveryDevice(t *testing.T) {
	visits := func(scanners uint16) (count int) {
		specs := []protocol.Subscription{{Condition: "laser.min < 0.5 && sonar.min < 0.5 && position.speed > 1"}}
		s := probedSession(t, specs, func(s *Session, p *Probe, a *view.Arrival) { s.Examine(p, a, 0) })
		devices := crowdedRobot(scanners)
		s.Up(devices)
		for step := range 3 {
			for _, d := range devices {
				s.Arrive(evenReading(d, float64(step)/10, 1))
				s.Flush()
			}
		}
		s.eval.scanners().selects = func(_, _ string) bool { // each view of the scanners asks it
			count++
			return true
		}
		s.Arrive(evenReading(position0, 0.3, 1))
		return count
	}
	if few, many := visits(5), visits(15); many != few || few == 0 {
		t.Errorf("%d visits with 5 scanners of each kind, but %d with 15", few, many)
	}
}
