package subscribe_test

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// probe is one robot. It notes each notification as "id device time", followed
// by the state and the selected value "v" if there are any.
type probe struct {
	*subscribe.Session
	t       *testing.T
	matcher *subscribe.Matcher
	got     []string
	reading string
}

func newProbe(t *testing.T, devices []*player.Device, specs ...protocol.Subscription) *probe {
	t.Helper()
	m, err := subscribe.New(subscribe.Config{Zones: map[string][][2]float64{"dock": {{2, 3}, {4, 3}, {4, 6}, {2, 6}}}})
	if err != nil {
		t.Fatal(err)
	}
	p := &probe{t: t, matcher: m}
	p.install(specs...)
	p.Session = m.NewSession(subscribe.SessionConfig{Robot: "r0", Emit: p.note, Initial: true})
	p.Up(devices)
	return p
}

// install subscribes under the ids a, b, c and so on.
func (p *probe) install(specs ...protocol.Subscription) {
	var subs []*subscribe.Subscription
	for i, spec := range specs {
		spec.ID = string(rune('a' + i))
		sub, problem := p.matcher.Compile(spec)
		if problem != nil {
			p.t.Fatal(problem)
		}
		subs = append(subs, sub)
	}
	p.matcher.Install(1, subs)
}

func (p *probe) note(m *subscribe.Matched) {
	p.reading = string(m.Reading)
	for _, s := range m.Matches[0].Subscriptions {
		line := fmt.Sprintf("%s %s %g", s.ID, m.Device.Addr, m.Time)
		if s.State != nil {
			line += fmt.Sprint(" ", *s.State)
		}
		if s.Values != nil {
			var values struct{ V []float64 }
			if err := json.Unmarshal(protocol.JSON(s.Values), &values); err != nil {
				p.t.Fatal(err)
			}
			for _, v := range values.V {
				line += fmt.Sprint(" ", math.Round(v*1000)/1000+0)
			}
		}
		p.got = append(p.got, line)
	}
}

func (p *probe) send(d *player.Device, time float64, payload any) {
	p.Arrive(player.Reading{Device: d, Subtype: 1, Time: time, Payload: payload})
	p.Flush()
}

func (p *probe) expect(want ...string) {
	p.t.Helper()
	if !slices.Equal(p.got, want) {
		p.t.Errorf("got %q, want %q", p.got, want)
	}
	p.got = nil
}

func sensor(i player.Interface, index uint16) *player.Device {
	return &player.Device{Addr: player.Addr{Interf: i, Index: index}}
}

func annotated(d *player.Device, a player.Annotation) *player.Device {
	n := *d
	n.Annotation = a
	return &n
}

// halfCircle has the angles of a Player log, rounded to four decimals.
func halfCircle(ranges ...float32) *iface.LaserData {
	return &iface.LaserData{MinAngle: -1.5708, MaxAngle: 1.5708, MaxRange: 8, Ranges: ranges}
}

func odometry(x, y, yaw float64) *iface.Position2DData {
	return &iface.Position2DData{Pos: iface.Pose2D{Px: x, Py: y, Pa: yaw}}
}

func selecting(condition, values string) protocol.Subscription {
	return protocol.Subscription{Condition: condition, Select: map[string]string{"v": "[" + values + "]"}}
}

func TestInvalidRanges(t *testing.T) {
	for _, tt := range []struct {
		name, driver, beside string
		declared             float64
		annotation           player.Annotation
		ranges               []float64
		want                 string // min and invalid
	}{
		{name: "error codes", ranges: []float64{3.1, 0, 0.007, 2.5}, want: "2.5 2"},
		{name: "declared minimum", declared: 0.12, ranges: []float64{0.1, 0.12}, want: "0.12 1"},
		{name: "minimum as float32", ranges: []float64{float64(float32(0.02))}, want: "0.02 0"},
		{name: "blinded", ranges: []float64{math.NaN(), -1, 0}, want: "5.6 3"},
		{name: "too close", declared: 0.1, ranges: []float64{math.Inf(-1), math.Inf(1)}, want: "0.1 0"},
		{name: "Stage", driver: "stage", declared: 0.5, ranges: []float64{0, -1}, want: "0 1"},
		{name: "converted from Stage", driver: "lasertoranger", beside: "stage", ranges: []float64{0.01}, want: "0.01 0"},
		{name: "converted from hardware", driver: "lasertoranger", beside: "p2os", ranges: []float64{0.01}, want: "5.6 1"},
		{name: "hardware beside Stage", driver: "hokuyoaist", beside: "stage", ranges: []float64{0.01}, want: "5.6 1"},
		{name: "configured", driver: "stage", annotation: player.Annotation{HasMinRange: true, MinRange: 0.3}, ranges: []float64{0.2, 1}, want: "1 1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			d, base := annotated(sensor(player.InterfaceRanger, 0), tt.annotation), sensor(player.InterfacePosition2D, 0)
			d.Driver, base.Driver = tt.driver, tt.beside
			d.Geometry, d.Config = &player.Geometry{Elements: []player.Pose{{}}}, &player.RangerConfig{MinRange: tt.declared, MaxRange: 5.6}
			p := newProbe(t, []*player.Device{d, base}, selecting("true", "laser.min, laser.invalid"))
			p.send(d, 1, &iface.RangerDataRange{Ranges: tt.ranges})
			p.expect("a ranger:0 1 " + tt.want)
		})
	}
}

func TestMounts(t *testing.T) {
	for _, tt := range []struct {
		name, driver    string
		device, element player.Pose
		want            string // front, left, right, behind, direction
	}{
		{name: "forward", want: "0.4 0.2 0.3 8 1.571"},
		{name: "backward, as a log rounds it", device: player.Pose{Yaw: 3.142}, want: "8 0.3 0.2 0.4 -1.57"},
		{name: "upside down", device: player.Pose{Roll: math.Pi}, want: "0.4 0.3 0.2 8 -1.571"},
		{name: "tipped over backward", device: player.Pose{Pitch: math.Pi}, want: "8 0.2 0.3 0.4 1.571"},
		{name: "reported twice", driver: "hokuyoaist", device: player.Pose{Yaw: -math.Pi / 2}, element: player.Pose{Yaw: -math.Pi / 2}, want: "0.2 8 5 0.3 0"},
		{name: "Stage composes", driver: "stage", device: player.Pose{Yaw: math.Pi / 2}, element: player.Pose{Yaw: math.Pi / 2}, want: "8 0.3 0.2 0.4 -1.571"},
		{name: "element on an inverted device", device: player.Pose{Roll: math.Pi}, element: player.Pose{Yaw: -math.Pi / 2}, want: "0.2 5 8 0.3 0"},
		{name: "uninitialized", device: player.Pose{Roll: 1e200, Pitch: math.NaN()}, want: "0.4 0.2 0.3 8 1.571"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			d := sensor(player.InterfaceRanger, 0)
			d.Driver, d.Geometry = tt.driver, &player.Geometry{Pose: tt.device, Elements: []player.Pose{tt.element}}
			d.Config = &player.RangerConfig{MinAngle: -1.5708, MaxAngle: 1.5708, MaxRange: 8}
			replayed := annotated(d, d.Resolved(nil))
			replayed.Driver = "readlog"
			for _, d := range []*player.Device{d, replayed} {
				p := newProbe(t, []*player.Device{d}, selecting("laser.bearing > 1.57", "laser.front, laser.left, laser.right, sector(laser, 150, -150), laser.direction"))
				p.send(d, 1, &iface.RangerDataRange{Ranges: []float64{0.3, 5, 0.4, 5, 5, 5, 0.2}})
				p.expect("a ranger:0 1 " + tt.want)
			}
		})
	}
}

func TestRingMountedBackward(t *testing.T) {
	d := sensor(player.InterfaceRanger, 0)
	d.Geometry = &player.Geometry{Pose: player.Pose{Yaw: math.Pi}, Elements: []player.Pose{{Yaw: 0.524}, {Yaw: 2}}}
	d.Config = &player.RangerConfig{MaxRange: 5}
	p := newProbe(t, []*player.Device{d}, selecting("true", "sector(sonar, -30, 30), sector(sonar, 150, -150)"))
	p.send(d, 1, &iface.RangerDataRange{Ranges: []float64{1, 2}})
	p.send(d, 2, &iface.RangerDataRange{Ranges: []float64{0, 2}}) // an element that has not fired
	p.expect("a ranger:0 1 5 1", "a ranger:0 2 5 5")
}

func TestTwoLasers(t *testing.T) {
	near, far := sensor(player.InterfaceLaser, 0), sensor(player.InterfaceLaser, 1)
	devices := []*player.Device{near, far}
	specs := []protocol.Subscription{
		{Condition: "laser.min < 1", Trigger: "rising"}, {Condition: "laser.min < 1", Trigger: "change"}, {Condition: "laser.min < 1", For: 28},
	}
	p := newProbe(t, devices, specs...)
	for i := range 30 {
		p.send(near, float64(i), halfCircle(0.4))
		p.send(far, float64(i), halfCircle(5))
	}
	p.expect("a laser:0 0", "b laser:0 0 true", "c laser:0 28", "c laser:0 29")

	standby := newProbe(t, devices, specs...)
	policies, _ := p.Policies()
	standby.SetPolicies(policies)
	standby.send(far, 30, halfCircle(5))
	standby.expect()

	p.Changed(annotated(near, player.Annotation{Silent: true}))
	p.expect("b laser:0 29 false")
	p.send(far, 31, halfCircle(5))
	p.send(near, 32, halfCircle(0.4))
	p.expect("a laser:0 32", "b laser:0 32 true")
}

func TestVerdictsAcrossKinds(t *testing.T) {
	near, far, base := sensor(player.InterfaceLaser, 0), sensor(player.InterfaceLaser, 1), sensor(player.InterfacePosition2D, 0)
	p := newProbe(t, []*player.Device{near, far, base}, protocol.Subscription{Condition: "laser.min < 1 && position.x > 0", Trigger: "change"})
	p.send(near, 1, halfCircle(0.4))
	p.send(base, 2, odometry(1, 0, 0))
	p.send(far, 3, halfCircle(5))
	p.send(near, 4, halfCircle(0.4))
	p.send(base, 5, odometry(0, 0, 0))
	p.expect("a laser:0 1 false", "a position2d:0 2 true", "a position2d:0 5 false")
}

func TestBase(t *testing.T) {
	base, compass, laser := sensor(player.InterfacePosition2D, 0), sensor(player.InterfacePosition2D, 1), sensor(player.InterfaceLaser, 1)
	p := newProbe(t, []*player.Device{compass, base, laser},
		protocol.Subscription{Condition: "distance(0, 0) < 0.5"},
		protocol.Subscription{Condition: "distance(0, 0) < 0.5", Trigger: "change"},
		protocol.Subscription{Condition: "distance(0, 0) < 0.5 && laser.min < 1", Devices: []string{"position2d:1", "laser"}},
		protocol.Subscription{Condition: `inside("dock") && laser.min < 1`},
		selecting("position.x == 0", "pose.x, pose.y"))
	p.send(base, 1, odometry(3, 4, 0))
	p.send(compass, 1, odometry(0, 0, 1))
	p.send(laser, 1, halfCircle(0.4))
	p.expect("b position2d:0 1 false", "e position2d:1 1 3 4", "d position2d:0 1", "c position2d:1 1", "c laser:1 1", "d laser:1 1")

	p.send(annotated(compass, player.Annotation{Base: true}), 2, odometry(0.1, 0, 0))
	p.expect("a position2d:1 2", "b position2d:1 2 true")
	p.send(laser, 2, halfCircle(0.3))
	p.send(base, 2, odometry(3, 4, 0))
	p.expect("c position2d:1 2", "c laser:1 2")
}

func TestWorldFrame(t *testing.T) {
	base := annotated(sensor(player.InterfacePosition2D, 0), player.Annotation{Source: player.SourceSimulation, Pending: true})
	p := newProbe(t, []*player.Device{base},
		protocol.Subscription{Condition: `!inside("dock")`},
		selecting(`inside("dock") && pose.source == "simulation"`, "pose.x, pose.y, pose.yaw, position.x, distance(0, 0)"),
		protocol.Subscription{Condition: "let pose = 1; distance(0, 0) <= pose"},
		protocol.Subscription{Condition: "pose.y - prev.pose.y > 1"})
	p.send(base, 1, odometry(1, 0, 0))
	p.expect("c position2d:0 1")

	base = annotated(base, player.Annotation{Source: player.SourceSimulation, Correction: player.Transform{X: 3, Y: 4, Yaw: math.Pi / 2}})
	p.send(base, 2, odometry(1, 0, 0))
	p.expect("b position2d:0 2 3 5 1.571 1 1", "c position2d:0 2")
	if want := `"pose":{"x":3,"y":5,"yaw":1.5707963267948966,"source":"simulation"}}`; !strings.HasSuffix(p.reading, want) {
		t.Errorf("the reading is %s, want it to end in %s", p.reading, want)
	}
	p.send(base, 3, odometry(3, 0, 0))
	p.expect("a position2d:0 3", "d position2d:0 3")
}

func TestLocalizer(t *testing.T) {
	for _, tt := range []struct {
		annotation player.Annotation
		source     player.PoseSource
		want       string
	}{
		{player.Annotation{}, player.SourceLocalize, "10 22"},
		{player.Annotation{Source: player.SourceWorld}, player.SourceLocalize, "10 22"},
		{player.Annotation{Pinned: true}, player.SourceOdometry, "3 0"},
		{player.Annotation{Source: player.SourceOrigin, Correction: player.Transform{Y: 1}}, player.SourceOrigin, "3 1"},
	} {
		base, amcl := annotated(sensor(player.InterfacePosition2D, 0), tt.annotation), sensor(player.InterfaceLocalize, 0)
		p := newProbe(t, []*player.Device{base, amcl}, selecting("pose.time >= 3", "pose.x, pose.y"))
		p.send(base, 1, odometry(1, 0, 0))
		p.send(base, 2, odometry(2, 0, 0))
		// The estimate is one reading late, and the next one has no hypothesis.
		p.send(amcl, 1, &iface.LocalizeData{Hypoths: []iface.LocalizeHypoth{{Alpha: 0.1}, {Mean: iface.Pose2D{Px: 10, Py: 20, Pa: math.Pi / 2}, Alpha: 0.9}}})
		p.send(amcl, 2, &iface.LocalizeData{})
		p.send(base, 3, odometry(3, 0, 0))
		p.expect("a position2d:0 3 " + tt.want)
		if source, _ := p.PoseSource(); source != tt.source {
			t.Errorf("the source is %v, want %v", source, tt.source)
		}
	}
}

func TestOnlyMatchesThatNeedADueReadingWait(t *testing.T) {
	base, laser, sonar := sensor(player.InterfacePosition2D, 0), sensor(player.InterfaceLaser, 0), sensor(player.InterfaceSonar, 0)
	p := newProbe(t, []*player.Device{base, laser, sonar},
		selecting("position.x == 2", "position.x"),
		when("position.x == 2 || laser.min < 0"),
		when("position.x == 2 && laser.min < 1"),
		selecting("position.x == 2", "laser.min"),
		selecting("position.x == 2", "sonar.min"))
	for _, time := range []float64{1, 1.1} {
		p.send(base, time, odometry(0, 0, 0))
		p.send(laser, time, halfCircle(0.25))
	}
	p.send(base, 1.2, odometry(2, 0, 0))
	p.expect("a position2d:0 1.2 2", "b position2d:0 1.2", "e position2d:0 1.2")
	p.send(laser, 1.2, halfCircle(0.5))
	p.expect("d position2d:0 1.2 0.5", "c position2d:0 1.2", "b laser:0 1.2", "c laser:0 1.2")
}

func TestSubscriptionThatBeginsWithinAStepWaitsForIt(t *testing.T) {
	base, laser := sensor(player.InterfacePosition2D, 0), sensor(player.InterfaceLaser, 0)
	p := newProbe(t, []*player.Device{base, laser})
	for _, time := range []float64{1, 1.1} {
		p.send(base, time, odometry(0, 0, 0))
		p.send(laser, time, halfCircle(0.25))
	}
	p.send(base, 1.2, odometry(2, 0, 0))
	const condition = "laser.min < position.x"
	p.install(protocol.Subscription{Condition: condition, Initial: true}, protocol.Subscription{Condition: condition, Trigger: "change"})
	p.Prime()
	p.expect()
	p.send(laser, 1.2, halfCircle(3))
	p.expect("b laser:0 1.2 false")
}

func TestUpdateKeepsAnAlarmThatWaitsForItsSelection(t *testing.T) {
	base, laser := sensor(player.InterfacePosition2D, 0), sensor(player.InterfaceLaser, 0)
	spec := selecting("position.x == 2", "laser.min")
	p := newProbe(t, []*player.Device{base, laser}, spec)
	for _, time := range []float64{1, 1.1} {
		p.send(base, time, odometry(0, 0, 0))
		p.send(laser, time, halfCircle(0.25))
	}
	p.send(base, 1.2, odometry(2, 0, 0))
	spec.MinInterval = 1
	p.install(spec)
	p.send(laser, 1.2, halfCircle(0.5))
	p.expect("a position2d:0 1.2 0.25")
}
