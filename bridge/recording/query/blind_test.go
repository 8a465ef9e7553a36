package query_test

import (
	"fmt"
	"math"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// darken sends a position and a scan without valid beams every 0.1 s.
func (m *monitored) darken(from, to float64) {
	nan := float32(math.NaN())
	for step := int(from*10 + 0.5); step < int(to*10+0.5); step++ {
		at := float64(step) / 10
		m.Arrive(position(base, at, at))
		m.Arrive(player.Reading{Device: frontLaser, Subtype: iface.DataLaserScan, Time: at, Payload: &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 1, MaxRange: 8, Ranges: []float32{nan, nan, nan}}})
		m.Flush()
	}
}

func TestMeasuresSkipWhatRulesCannotSee(t *testing.T) {
	faults := map[string]func(*monitored){
		"invalid": func(m *monitored) { m.darken(2, 4) },
		"silent":  func(m *monitored) { m.drive(2, 4, 2) },
	}
	for expression, rule := range map[string]string{
		"laser.min":                  "laser.min < 0",
		"laser.min > 1":              "laser.min > 1",
		"laser.min + position.speed": "laser.min + position.speed < 0",
		"max_over(laser.min, 1)":     "max_over(laser.min, 1) > 9", // no sample decides it
	} {
		for name, fault := range faults {
			t.Run(name+" "+expression, func(t *testing.T) {
				var m monitored
				measure := judge.Measure{Name: "m", Expression: expression, Sample: func(_ string, at, value float64) {
					if state, _ := m.Monitor().State(0); state.Blind() != math.IsNaN(value) {
						t.Errorf("at %.1f s the value is %v, but the rule has the state %+v", at, value, state)
					}
				}}
				q, err := query.New(query.Config{Measures: []judge.Measure{measure}, Rules: []judge.Rule{{Name: "r", When: rule}}})
				if err != nil {
					t.Fatal(err)
				}
				m.Robot = q.NewRun().NewRobot("r0", query.Sink{})
				m.Up("w", []*player.Device{base, frontLaser}, false)
				m.drive(0, 2, 2, frontLaser)
				fault(&m)
				m.drive(4, 7, 2, frontLaser)
				m.End()
				v := q.Verdict([]*query.Robot{m.Robot}, 7)
				if diff := cmp.Diff(&v.Rules[0].Coverage, v.Measures[0].Coverage); diff != "" || v.Rules[0].Coverage.Share > 0.8 {
					t.Errorf("coverage %v (-rule +measure):\n%s", v.Rules[0].Coverage.Share, diff)
				}
				if s := v.Measures[0].Statistics; s == nil || s.Max >= 8 {
					t.Errorf("statistics %+v, want those of the valid scans", s)
				}
			})
		}
	}
}

func TestEpisodesShowTheirBlindTime(t *testing.T) {
	for _, condition := range []string{"laser.min < 1", "laser.min < 1 && nearest.distance > 1"} {
		t.Run(condition, func(t *testing.T) {
			q, err := query.New(query.Config{Subscriptions: []protocol.Subscription{{ID: "near", Condition: condition}}, Spans: true, Coverage: true})
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			m := monitored{Robot: q.NewRun().NewRobot("r0", query.Sink{Episode: func(e query.Episode) {
				got = append(got, fmt.Sprintf("%.1f to %.1f, blind %.1f", e.Start, e.End, e.Blind))
			}})}
			m.Up("w", []*player.Device{base, frontLaser}, false)
			m.drive(0, 1, 5, frontLaser)
			m.drive(1, 3, 5) // before the episode
			m.drive(3, 4, 0.5, frontLaser)
			m.drive(4, 6, 0.5) // inside it
			m.drive(6, 7, 0.5, frontLaser)
			m.drive(7, 9, 0.5) // at its end
			m.drive(9, 10, 5, frontLaser)
			m.drive(10, 11, 0.5, frontLaser)
			m.drive(11, 12, 5, frontLaser)
			m.drive(12, 13, 0.5, frontLaser)
			m.drive(13, 15, 0.5) // until the recording ends
			m.End()
			want := []string{"3.0 to 9.0, blind 3.2", "10.0 to 11.0, blind 0.0", "12.0 to 14.9, blind 1.5"}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("episodes (-want +got):\n%s", diff)
			}
		})
	}
}
