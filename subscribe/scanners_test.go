package subscribe_test

import (
	"math"
	"slices"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

const (
	behind = "sector(laser, 150, -150)"
	empty  = 8.0 // m, the scanners' maximum
)

// scanner returns a ranger with a heading and a field of view in degrees.
func scanner(index uint16, heading, field float64) *player.Device {
	d := sensor(player.InterfaceRanger, index)
	d.Geometry = &player.Geometry{Pose: player.Pose{Yaw: heading * math.Pi / 180}, Elements: []player.Pose{{}}}
	d.Config = &player.RangerConfig{MinAngle: -field * math.Pi / 360, MaxAngle: field * math.Pi / 360, MaxRange: empty}
	return d
}

// ring returns a ranger with an element for each heading in degrees.
func ring(index uint16, headings ...float64) *player.Device {
	d := sensor(player.InterfaceRanger, index)
	d.Geometry = &player.Geometry{}
	d.Config = &player.RangerConfig{MaxRange: empty}
	for _, heading := range headings {
		d.Geometry.Elements = append(d.Geometry.Elements, player.Pose{Yaw: heading * math.Pi / 180})
	}
	return d
}

func evenScan(distance float64) *iface.RangerDataRange {
	return &iface.RangerDataRange{Ranges: slices.Repeat([]float64{distance}, 181)}
}

func when(condition string, devices ...string) protocol.Subscription {
	return protocol.Subscription{Condition: condition, Devices: devices}
}

func TestFrontAndRearScanner(t *testing.T) {
	front := scanner(0, 0, 180)
	rear := scanner(1, 180, 180)
	for _, c := range []struct {
		spec protocol.Subscription
		want []string
	}{
		{when("laser.front > 2"), nil},
		{when("!(laser.front < 2)"), nil},
		{when("laser.left > 2"), nil},
		{when("corridor(laser, 0.6) > 2"), nil},
		{when(behind + " > 2"), nil},
		{when("prev.laser.front > 2 && " + behind + " < 1"), nil},
		{when("max_over(laser.front, 1) > 2 && " + behind + " < 1"), nil},
		{when("laser.front < 1"), []string{"a ranger:0 1", "a ranger:0 2"}},
		{when("laser.left < 1"), []string{"a ranger:0 1", "a ranger:0 2"}},
		{when("laser.min < 0.65"), []string{"a ranger:0 1", "a ranger:0 2"}},
		{when("laser.front < 1 && " + behind + " < 1"), []string{"a ranger:0 1", "a ranger:1 2", "a ranger:0 2"}},
		{when("laser.front < 1 && "+behind+" < 1", "laser"), []string{"a ranger:0 1", "a ranger:1 2", "a ranger:0 2"}},
		{when("laser.front < 1 && "+behind+" < 1", "ranger:0"), nil},
		{when("laser.front > 2", "ranger:1"), nil},
		{when("laser.front < 1", "ranger:1"), nil},
		{selecting("prev.laser.front < 1", behind+", sector(prev.laser, 150, -150), min_over("+behind+", 1)"), []string{"a ranger:0 2 0.7 0.7 0.7"}},
	} {
		t.Run(c.spec.Condition, func(t *testing.T) {
			p := newProbe(t, []*player.Device{front, rear}, c.spec)
			for time := 1.0; time <= 2; time++ {
				p.send(rear, time, evenScan(0.7))
				p.send(front, time, evenScan(0.6))
			}
			p.expect(c.want...)
		})
	}
}

func TestSectorTerms(t *testing.T) {
	short := scanner(1, 40, 60)
	short.Config.MaxRange = 2
	across := scanner(1, -90, 2)
	across.Geometry.Pose.X = 0.5
	across.Geometry.Pose.Y = 0.5
	for _, c := range []struct {
		name          string
		first, second *player.Device
		ranges        [2]float64
		term          string
		want          [2]string // at each scanner's reading
	}{
		{"both cover it", scanner(0, 0, 180), scanner(1, 0, 270), [2]float64{3, 1}, "laser.front", [2]string{"3", "1"}},
		{"each covers half", scanner(0, 90, 180), scanner(1, -90, 180), [2]float64{3, 1}, "laser.front", [2]string{"1", "1"}},
		{"a partial return", scanner(0, 0, 180), short, [2]float64{3, 1}, "laser.front", [2]string{"1", "1"}},
		{"a short reach is no return", scanner(0, 0, 180), short, [2]float64{empty, 2}, "laser.front", [2]string{"8", "8"}},
		{"none covers it", scanner(0, 0, 180), short, [2]float64{1, 1}, behind, [2]string{"8", "2"}},
		{"across the strip", scanner(0, 0, 180), across, [2]float64{empty, 0.5}, "corridor(laser, 0.6)", [2]string{"0.491", "0.491"}},
		{"computed", scanner(0, 0, 180), scanner(1, 180, 180), [2]float64{3, 1}, "sector(laser, laser.count - 31, -150)", [2]string{"1", "1"}},
		{"rings", ring(0, -50, 0, 50), ring(1, 130, 180, -130), [2]float64{3, 1}, "sector(sonar, -20, 20)", [2]string{"3", "3"}},
		{"full rings", ring(0, 0, 90, 180, -90), ring(1, 0, 90, 180, -90), [2]float64{3, 1}, "sector(sonar, -20, 20)", [2]string{"3", "1"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := newProbe(t, []*player.Device{c.first, c.second}, selecting("time == 2", c.term))
			for time := 1.0; time <= 2; time++ {
				for i, d := range []*player.Device{c.first, c.second} {
					scan := evenScan(c.ranges[i])
					if n := len(d.Geometry.Elements); n > 1 {
						scan.Ranges = scan.Ranges[:n]
					}
					p.send(d, time, scan)
				}
			}
			p.expect("a ranger:0 2 "+c.want[0], "a ranger:1 2 "+c.want[1])
		})
	}
}

func TestSelectionsShareNoSectors(t *testing.T) {
	devices := []*player.Device{scanner(0, 90, 180), scanner(1, -90, 180), sensor(player.InterfacePosition2D, 0)}
	const condition = "laser.front < 2 && position.x == 0"
	p := newProbe(t, devices, when(condition), when(condition, "ranger:0"), when(condition, "ranger:1", "position2d"), when(condition, "position2d"))
	p.send(devices[0], 1, evenScan(3))
	p.send(devices[1], 1, evenScan(1))
	p.send(devices[2], 1, odometry(0, 0, 0))
	p.expect("a ranger:0 1", "a ranger:1 1", "c ranger:1 1", "a position2d:0 1", "c position2d:0 1", "d position2d:0 1")
	p.send(devices[2], 2, odometry(0, 0, 0))
	p.send(devices[0], 2, evenScan(3))
	p.expect("a ranger:0 2")
}

func TestWindowsFollowTheScannerThatSees(t *testing.T) {
	front := scanner(0, 0, 180)
	rear := scanner(1, 180, 180)
	p := newProbe(t, []*player.Device{front, rear}, when("once(laser.front < 1, 5) && "+behind+" < 1"))
	p.send(rear, 1, evenScan(empty))
	p.send(front, 1, evenScan(0.5))
	p.send(front, 2, evenScan(empty))
	p.send(rear, 3, evenScan(0.5))
	p.expect("a ranger:1 3")
}

func TestSilentScannerAnswersNoSector(t *testing.T) {
	left := scanner(0, 90, 180)
	right := scanner(1, -90, 180)
	p := newProbe(t, []*player.Device{left, right}, when("laser.front < 1"), when("laser.front > 2"))
	p.send(left, 1, evenScan(empty))
	p.send(right, 1, evenScan(0.5))
	p.expect("a ranger:1 1")
	p.Changed(annotated(right, player.Annotation{Silent: true}))
	p.send(left, 2, evenScan(empty))
	p.send(left, 3, evenScan(0.5))
	p.expect("a ranger:0 3")
}

func TestSectorsLackWhatTheirScannersLack(t *testing.T) {
	left := scanner(0, 90, 180)
	right := scanner(1, -90, 180)
	for _, c := range []struct {
		when        string
		left, right *iface.RangerDataRange
		want        condition.Lack
	}{
		{"laser.front > 1", evenScan(empty), evenScan(3), condition.Lack{}},
		{"laser.front > 1", evenScan(empty), evenScan(math.NaN()), condition.Lack{Cause: condition.Unseen, Of: "ranger:1"}},
		{"laser.front > 1", evenScan(3), nil, condition.Lack{Cause: condition.NoReading, Of: "ranger:1"}},
		{"historically(laser.front > 1, 0.5)", evenScan(empty), evenScan(math.NaN()), condition.Lack{Cause: condition.Unseen, Of: "ranger:1"}},
		{"laser.front < 1", evenScan(0.5), evenScan(math.NaN()), condition.Lack{}},
		{"laser.front < 1", evenScan(0.5), nil, condition.Lack{}},
		{"laser.left > 1", evenScan(3), evenScan(math.NaN()), condition.Lack{}},
	} {
		m, err := subscribe.New(subscribe.Config{})
		if err != nil {
			t.Fatal(err)
		}
		sub, problem := m.Compile(protocol.Subscription{ID: "rule", Condition: c.when, Trigger: "change"})
		if problem != nil {
			t.Fatal(problem)
		}
		rule, _ := m.NewProbe(sub)
		m.Install(1, []*subscribe.Subscription{sub})
		var got condition.Lack
		p := &probe{t: t}
		p.Session = m.NewSession(subscribe.SessionConfig{Emit: p.note, Observe: func(a *view.Arrival) {
			if lack, tested := p.Examine(rule, a, 0); tested {
				got = lack
			}
		}})
		p.Up([]*player.Device{left, right})
		for time := range 3 {
			if c.right != nil {
				p.send(right, float64(time), c.right)
			}
			p.send(left, float64(time), c.left)
		}
		if got != c.want {
			t.Errorf("%s lacks %+v, want %+v", c.when, got, c.want)
		}
	}
}

func TestKindsSelectRangers(t *testing.T) {
	devices := []*player.Device{scanner(0, 0, 180), ring(1, 0, 180)}
	p := newProbe(t, devices, when("true", "laser"), when("true", "sonar"), when("true", "laser:0", "sonar:*"))
	p.send(devices[0], 1, evenScan(1))
	p.send(devices[1], 1, &iface.RangerDataRange{Ranges: []float64{1, 1}})
	p.expect("a ranger:0 1", "b ranger:1 1")
	sub, _ := p.matcher.Compile(protocol.Subscription{ID: "a", Condition: "laser.min < 1", Devices: []string{"laser"}})
	if lack := sub.Lack("r0", p.Sight()); lack.Cause != "" || !p.Counts(sub) {
		t.Errorf("the subscription lacks %+v, and counts the robot: %t", lack, p.Counts(sub))
	}
}

func TestOnlyTheMirroredRangerStandsAside(t *testing.T) {
	for _, c := range []struct {
		name, driver string
		geometry     *player.Geometry
		headings     [2]float64
		want         []string
		warns        bool
	}{
		{"front", "rangertolaser", &player.Geometry{}, [2]float64{0, 180}, []string{"laser:0", "ranger:1"}, false},
		{"rear", "rangertolaser", &player.Geometry{Pose: player.Pose{Yaw: -3.142}}, [2]float64{0, 180}, []string{"laser:0", "ranger:0"}, false},
		{"same mounts", "rangertolaser", &player.Geometry{}, [2]float64{0, 0}, []string{"laser:0", "ranger:0", "ranger:1"}, true},
		{"no geometry", "rangertolaser", nil, [2]float64{0, 180}, []string{"laser:0", "ranger:0", "ranger:1"}, true},
		{"twin", "twin of ranger:1", &player.Geometry{}, [2]float64{0, 0}, []string{"laser:0", "ranger:0"}, false},
		{"hardware", "sicklms200", &player.Geometry{}, [2]float64{0, 180}, []string{"laser:0", "ranger:0", "ranger:1"}, false},
	} {
		laser := sensor(player.InterfaceLaser, 0)
		laser.Driver = c.driver
		laser.Geometry = c.geometry
		live := []*player.Device{laser, scanner(0, c.headings[0], 180), scanner(1, c.headings[1], 180)}
		var replayed []*player.Device
		for _, d := range live {
			message := iface.AppendAnnotation(nil, player.Header{}, d.Resolved(live))
			annotation, err := iface.ParseAnnotation(message[len(player.Header{}.Append(nil)):])
			if err != nil {
				t.Fatal(err)
			}
			d = annotated(d, annotation)
			d.Driver = "readlog"
			replayed = append(replayed, d)
		}
		for _, devices := range [][]*player.Device{live, replayed} {
			p := newProbe(t, devices)
			var got []string
			for _, d := range p.Sight().Devices {
				got = append(got, d.Name)
			}
			if !slices.Equal(got, c.want) || (p.MirrorWarning() != "") != c.warns {
				t.Errorf("%s, driver %s: conditions see %v, want %v; warning %q", c.name, devices[0].Driver, got, c.want, p.MirrorWarning())
			}
		}
	}
}

func TestMirrorFacesAsItsRangerDoes(t *testing.T) {
	laser := sensor(player.InterfaceLaser, 0)
	laser.Driver = "rangertolaser"
	laser.Geometry = &player.Geometry{}
	ranger := scanner(0, 0, 180)
	ranger.Geometry.Elements[0].Yaw = math.Pi
	p := newProbe(t, []*player.Device{laser, ranger}, when(behind+" < 1"), when("laser.front < 1"))
	p.send(laser, 1, &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 1, MaxRange: 8, Ranges: []float32{0.5, 0.5, 0.5}})
	p.Flush()
	if len(p.got) != 1 {
		t.Errorf("notifications: %v; want one, for the wall behind", p.got)
	}
}

func TestCombiningScannersAllocatesNothing(t *testing.T) {
	devices := []*player.Device{scanner(0, 90, 180), scanner(1, -90, 180)}
	p := newProbe(t, devices, when("corridor(laser, 0.6) < 1"), when("laser.front < 1", "ranger:0"))
	scan := evenScan(5)
	time := 0.0
	send := func() {
		time++
		p.send(devices[0], time, scan)
		p.send(devices[1], time, scan)
	}
	for range 20 {
		send()
	}
	if n := testing.AllocsPerRun(20, send); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func BenchmarkTwoScanners(b *testing.B) {
	m, err := subscribe.New(subscribe.Config{})
	if err != nil {
		b.Fatal(err)
	}
	sub, _ := m.Compile(protocol.Subscription{ID: "a", Condition: "laser.front < 1"})
	m.Install(1, []*subscribe.Subscription{sub})
	devices := []*player.Device{scanner(0, 0, 180), scanner(1, 180, 180)}
	s := m.NewSession(subscribe.SessionConfig{Robot: "r0"})
	s.Up(devices)
	scan := evenScan(5)
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		s.Arrive(player.Reading{Device: devices[i%2], Time: float64(i), Payload: scan})
	}
}
