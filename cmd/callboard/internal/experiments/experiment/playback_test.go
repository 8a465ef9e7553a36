//go:build unix

package experiment

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"regexp"
	"strings"
	"testing"
	"time"

	"callboard/bridge/recording"
	"callboard/bridge/recording/search"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/player"
	"callboard/player/iface"
)

// tape writes a recording of the robots a and b, which share a port and drive at 1 m/s.
type tape struct {
	out    bytes.Buffer
	writer *recording.MCAPWriter
	bases  map[string]*player.Device
	origin float64   // s, the timestamp of step 0
	now    time.Time // the arrival time of the next records, if it is set
}

func newTape(robots string) *tape {
	p := &tape{bases: map[string]*player.Device{}}
	var err error
	p.writer, err = recording.NewMCAPWriter(recording.MCAPConfig{W: &p.out, Plain: true})
	must(err)
	for i, robot := range strings.Fields(robots) {
		name, world, _ := strings.Cut(robot, "@")
		p.bases[name] = &player.Device{Addr: player.Addr{Robot: 6665, Interf: player.InterfacePosition2D, Index: uint16(i)}, Robot: name, World: world}
		p.event(name, recording.Up)
	}
	return p
}

func (p *tape) write(robot string, rec recording.Record) {
	rec.Robot = robot
	rec.Logged = p.now
	rec.World = p.bases[robot].World
	must(p.writer.Write(&rec))
}

func (p *tape) event(robot string, kind recording.Kind) {
	rec := recording.Record{Kind: kind}
	if kind == recording.Up {
		rec.Devices = []*player.Device{p.bases[robot]}
	}
	p.write(robot, rec)
}

func (p *tape) position(robot string, stamp, x float64) {
	base := p.bases[robot]
	header := player.Header{Addr: base.Addr, Type: player.Data, Subtype: iface.DataPosition2DState, Timestamp: stamp}
	state := &iface.Position2DData{Pos: iface.Pose2D{Px: x}, Vel: iface.Pose2D{Px: 1}}
	p.write(robot, recording.Record{Kind: recording.Data, Device: base, Header: header, Payload: state})
}

// steps writes the readings of some robots from one tenth of a second to another.
func (p *tape) steps(robots string, first, last int) {
	for tenths := first; tenths <= last; tenths++ {
		for robot := range strings.FieldsSeq(robots) {
			p.position(robot, p.origin+float64(tenths)/10, float64(tenths)/10)
		}
	}
}

// config ends the recording, cuts some bytes off it, and returns a run of a behaviour on that.
func (p *tape) config(t *testing.T, cut int, behaviour string) Config {
	t.Helper()
	must(p.writer.Close())
	content := p.out.Bytes()[:p.out.Len()-cut]
	file, err := recording.New(recording.Config{R: bytes.NewReader(content), Size: int64(len(content)), Name: "tape.mcap"})
	must(err)
	trials, err := runs.Run{Sources: []search.Source{{File: file}}}.Divide(t.Context())
	must(err)
	survey, err := file.Survey(t.Context(), nil)
	must(err)
	c := Config{Seeds: []uint64{1}, Controller: playerProgram(behaviour)}
	c.Recording, err = NewRecording(trials[0], survey)
	must(err)
	c.Scenario, err = scenario.Resolve(scenario.Inputs{Recordings: []scenario.Recording{{File: file}}})
	must(err)
	c.Duration = c.Recording.Length()
	return c
}

// play returns the result, and the controller's lines joined by semicolons.
func play(t *testing.T, c Config) (r Result, trace string) {
	t.Helper()
	var out bytes.Buffer
	c.Output = &out
	results, _ := runAll(t, c)
	return results[0], strings.ReplaceAll(strings.TrimSpace(out.String()), "\n", "; ")
}

func TestPlaybackSteps(t *testing.T) {
	for name, c := range map[string]struct {
		robots   string
		record   func(*tape)
		cut      int
		duration time.Duration
		trace    string  // a pattern
		outcome  Outcome // of a rule that no reading breaks
		waited   string  // the output of waitingController
	}{
		"whole": {
			record: func(p *tape) { p.steps("a b", 1, 3); p.event("a", recording.Down) },
			trace:  `^0.1 a b; 0.2 a b; 0.3 a b$`, waited: "ended",
		},
		"wall clock": {
			record: func(p *tape) { p.origin = 1.7e9; p.steps("a b", 1, 30) },
			trace:  `^1700000000.1 a b(; [\d.]+ a b){29}$`, waited: "2.1 <nil>",
		},
		"duration": {
			record: func(p *tape) { p.origin = 50; p.steps("a b", 1, 30); p.position("a", 53.1, 200) }, duration: 200 * time.Millisecond,
			trace: `^50.1 a b; 50.2 a b; 50.3 a b$`, waited: "ended",
		},
		"outage": {
			record: func(p *tape) {
				p.steps("a b", 1, 10)
				p.event("a", recording.Down)
				p.steps("b", 11, 19)
				p.event("a", recording.Up)
				p.steps("a b", 20, 30)
			},
			trace: `1.0 a b; 1.\d a:away blind\[away a\]; 1.1 b; .* 2.0 a:up a b blind\[\]; 2.1 a b;`, outcome: Error, waited: "blind",
		},
		"pause": {
			robots: "a", record: func(p *tape) { p.steps("a", 1, 15); p.steps("a", 50, 55) },
			trace: `1.5 a; 2.0; 2.5; 3.0; 3.5 blind\[silent a\]; 4.0; 4.6; 5.0 a blind\[\];`, outcome: Error, waited: "blind",
		},
		"one robot falls silent": {
			record: func(p *tape) { p.steps("a b", 1, 15); p.steps("b", 16, 50) },
			trace:  `b blind\[silent a\];`, outcome: Error, waited: "blind",
		},
		"lost": {
			record: func(p *tape) { p.steps("a b", 1, 10); p.event("a", recording.Lost); p.steps("a b", 12, 30) },
			trace:  `1.0 a b; 1.2 a:overflow a b;`, outcome: Error, waited: "lost",
		},
		"cut": {
			record: func(p *tape) { p.steps("a b", 1, 10) }, cut: 10,
			trace: `1.0 a b a:overflow b:overflow$`, outcome: Error, waited: "lost",
		},
		"invalid timestamp": {
			record: func(p *tape) { p.steps("a b", 1, 2); p.position("b", math.NaN(), -1); p.steps("a b", 3, 30) },
			trace:  `^0.1 a b; 0.2 a b; 0.3 a b; .* 3.0 a b$`, waited: "2.1 <nil>",
		},
		"a slower world": {
			robots: "a@slow b@fast",
			record: func(p *tape) {
				for tenths := 1; tenths <= 60; tenths++ {
					p.now = time.UnixMilli(1.7e12 + 100*int64(tenths))
					p.position("a", 500+float64(tenths)/10, float64(tenths)/10)
					p.steps("b", 2*tenths-1, 2*tenths)
				}
			},
			trace: `^500.1 a; 0.1 b; 0.2 b(; [\d.]+ a; [\d.]+ b; [\d.]+ b){59}$`, waited: "2.1 <nil>",
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newTape(cmp.Or(c.robots, "a b"))
			c.record(p)
			config := p.config(t, c.cut, "trace")
			config.Duration = cmp.Or(c.duration, config.Duration)
			config.Rules = judge.Rule{}.Rules([]string{"position.x > 100"}, nil)
			r, trace := play(t, config)
			if !regexp.MustCompile(c.trace).MatchString(trace) {
				t.Errorf("the controller got %s\nexpected %s", trace, c.trace)
			}
			if r.Outcome != cmp.Or(c.outcome, Pass) {
				t.Errorf("got %s: %s", r.Outcome, r.Message)
			}
			config.Controller = playerProgram("wait")
			if _, waited := play(t, config); waited != c.waited {
				t.Errorf("the wait gave %q, expected %q", waited, c.waited)
			}
		})
	}
}

func TestPlaybackToAPlayerProgram(t *testing.T) {
	p := newTape("a b")
	p.steps("a b", 1, 2)
	p.steps("a", 3, 3)
	p.steps("a b", 4, 4)
	c := p.config(t, 0, "trace-player")
	c.Player = &Player{}
	if r, trace := play(t, c); r.Outcome != Pass || len(r.Warnings) > 0 || trace != "0.1; 0.2; 0.4" {
		t.Errorf("the program got %s; result %+v", trace, r)
	}
}

func TestPlaybackLeavesADeviceToItsPublisher(t *testing.T) {
	p := newTape("a")
	custom := &player.Device{Addr: player.Addr{Robot: 6665, Interf: player.InterfaceCustom}, Robot: "a", Annotation: player.Annotation{Published: true}}
	p.write("a", recording.Record{Kind: recording.Known, Device: custom})
	for tenths := 1; tenths <= 3; tenths++ {
		p.steps("a", tenths, tenths)
		header := player.Header{Addr: custom.Addr, Type: player.Data, Subtype: iface.DataCustomFields, Timestamp: float64(tenths) / 10}
		fields := &iface.CustomData{Fields: []iface.CustomField{{Name: "n", Type: iface.CustomNumber, Number: 99}}}
		p.write("a", recording.Record{Kind: recording.Data, Device: custom, Header: header, Payload: fields})
	}
	r, trace := play(t, p.config(t, 0, "publish"))
	if trace != `0.1 {"n":99}; 0.2 {"n":1}; 0.3 {"n":2}` || !strings.Contains(fmt.Sprint(r.Warnings), "the controller publishes custom:0 of a") {
		t.Errorf("the controller got %s; result %+v", trace, r)
	}
}

func TestPlaybackCountsGoalsFromItsStart(t *testing.T) {
	p := newTape("a")
	p.origin = 50
	p.steps("a", 0, 30)
	c := p.config(t, 0, "trace")
	c.Rules = judge.Rule{}.Rules([]string{"position.x > 2.55"}, []string{"position.x >= 2"})
	c.Measures = []Measure{{Name: "x", Expression: "position.x"}}
	c.WarmUp = time.Second
	r, _ := play(t, c)
	if r.Outcome != Fail || r.Moment() != "52.6" || *r.Rules[1].Time != 2 || r.Measures["x"].Min != 1 || r.Distance != 3 {
		t.Errorf("got %+v", r)
	}
}
