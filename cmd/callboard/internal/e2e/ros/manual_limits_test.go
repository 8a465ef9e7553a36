//go:build unix

package ros

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge/config"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

// limitTrial is a broker with one rule, and a base that is asked to drive at 1 m/s throughout.
type limitTrial struct {
	*rosDriver
	t      *testing.T
	caused atomic.Bool
}

// limitCause says how to bring about the situation that a rule is meant for.
type limitCause struct {
	inputs   func(*limitTrial) // starts the inputs, which follow limitTrial.caused; may be nil
	change   func(*baseState)  // may be nil
	computed float64           // m/s that a computed bound allows then
}

func wallAt(distance float64) func(*baseState) { return func(s *baseState) { s.wall = distance } }

func enterZone(s *baseState) { s.x = 2 }

// limitCauses has an entry for the name of each rule with a limit in the manual.
var limitCauses = map[string]limitCause{
	"stop":    {change: wallAt(0.9)},
	"wall":    {change: wallAt(0.5)},
	"brake":   {change: wallAt(0.9), computed: 0.4},
	"restart": {change: wallAt(0.9)},
	"door": {change: enterZone, inputs: func(l *limitTrial) {
		l.publish("door", "custom", func() map[string]any { return map[string]any{"open": false} })
	}},
	"lane": {change: enterZone, inputs: func(l *limitTrial) {
		l.publish("r1", "position", func() map[string]any { return map[string]any{"x": 2.5, "y": 1, "yaw": 0} })
	}},
	"obstacle": {change: wallAt(0.9)},
	"slow-near-robots": {change: enterZone, inputs: func(l *limitTrial) {
		l.publish("r1", "position", func() map[string]any { return map[string]any{"x": 2.5, "y": 1, "yaw": 0} })
	}},
	"too-close": {inputs: func(l *limitTrial) {
		l.publish("r0", "sonar", func() map[string]any { return map[string]any{"ranges": []float64{2.25 - l.twoIfCaused()}} })
	}},
	"low-battery": {inputs: func(l *limitTrial) {
		l.publish("r0", "power", func() map[string]any { return map[string]any{"percent": 6 - l.twoIfCaused()} })
	}},
	"emergency": {inputs: func(l *limitTrial) { l.publish("r0", "custom", l.button) }},
	"stop-all":  {inputs: func(l *limitTrial) { l.publish("button", "custom", l.button) }},
	"driver-error": {inputs: func(l *limitTrial) {
		repeatROS(l.t, l.base.Bridge, "/diagnostics", "diagnostic_msgs/DiagnosticArray", func(stamp int64) []byte {
			header := recipeHeader(stamp + baseClock)
			return slices.Concat(header, []byte{1, 0, 0, 0, byte(l.twoIfCaused())}, recipeString("motor"), make([]byte, 12))
		})
	}},
	"raised": {inputs: func(l *limitTrial) {
		l.base.Advertise("/lift", "lift_msgs/State", "float64 height")
		l.repeat(func() {
			l.base.Publish("/lift", binary.LittleEndian.AppendUint64(nil, math.Float64bits(l.twoIfCaused())))
		})
	}},
}

func (l *limitTrial) twoIfCaused() float64 {
	if l.caused.Load() {
		return 2
	}
	return 0
}

func (l *limitTrial) button() map[string]any { return map[string]any{"pressed": l.caused.Load()} }

func (l *limitTrial) repeat(send func()) {
	var running sync.WaitGroup
	l.t.Cleanup(running.Wait)
	running.Go(func() {
		for ticks := time.Tick(50 * time.Millisecond); l.t.Context().Err() == nil; <-ticks {
			send()
		}
	})
}

func (l *limitTrial) publish(robot, interf string, fields func() map[string]any) {
	client, err := rig.Of(l.t).Connect(l.t.Context(), callboard.Config{Brokers: []string{"ws" + strings.TrimPrefix(l.URL, "http") + "/ws"}})
	l.Must(err)
	l.t.Cleanup(func() { client.Close() })
	send := func() error {
		return client.Publish(l.t.Context(), callboard.Reading{Robot: robot, Interface: interf, Fields: fields()})
	}
	l.Must(send())
	l.repeat(func() {
		if err := send(); err != nil && l.t.Context().Err() == nil {
			l.t.Error(err)
		}
	})
}

var (
	manualRuleTable  = regexp.MustCompile(`(?m)^\[\[rule\]\]\n(?:[a-z#].*\n|\n*\[rule\..*\n)+`)
	manualZonesTable = regexp.MustCompile(`(?m)^\[zones\].*\n(?:[a-z#].*\n)+`)
)

// TestManualLimits judges each rule with a limit by what a base does: it obeys its controller without
// the rule's cause, and does not average more than the limit with it.
func TestManualLimits(t *testing.T) {
	found := map[string]bool{}
	for _, page := range commandtest.ManualPages(t) {
		for _, block := range commandtest.FencedBlock.FindAllString(commandtest.ReadMarkdown(t, page), -1) {
			for _, table := range manualRuleTable.FindAllString(block, -1) {
				text := manualZonesTable.FindString(block) + table
				c, problems := config.Parse(page, text, nil)
				if err := problems.Err(); err != nil {
					t.Fatal(err)
				}
				if rule := c.Rules[0]; rule.Limit != nil {
					found[rule.Name] = true
					t.Run(filepath.Base(page)+"/"+rule.Name, func(t *testing.T) {
						rig.Simulate(t, func(t *testing.T) { judgeLimit(t, rule, text) })
					})
				}
			}
		}
	}
	for name := range limitCauses {
		if !found[name] {
			t.Errorf("the manual has no rule %q with a limit", name)
		}
	}
}

func judgeLimit(t *testing.T, rule config.Rule, text string) {
	const (
		asked     = 1.0  // m/s
		tolerance = 0.01 // m/s
		steps     = 50
	)
	cause, isKnown := limitCauses[rule.Name]
	if !isKnown {
		t.Fatal("add this rule's cause to limitCauses")
	}
	limit := *cmp.Or(rule.Limit.Forward, rule.Limit.Speed, &cause.computed)
	l := &limitTrial{t: t, rosDriver: driveTwistBase(t, commandtest.WithInput+"[proximity]\nclock = \"arrival\"\n"+text)}
	l.base.change(wallAt(5))
	if cause.inputs != nil {
		cause.inputs(l)
	}
	l.base.change(func(s *baseState) { s.input = asked })
	l.base.awaitSpeed(asked)

	l.caused.Store(true)
	if cause.change != nil {
		l.base.change(cause.change)
	}
	l.Shows("/api/robots", fmt.Sprintf(`"name":%q.*"state":"active"`, rule.Name), true) // not merely blind
	commandtest.Until(t, "the base has slowed down", func() bool { return l.base.state().speed <= limit+tolerance })
	before := l.base.state()
	commandtest.Until(t, "the steps have passed", func() bool { return l.base.state().steps >= before.steps+steps })
	after := l.base.state()
	seconds := float64(after.steps-before.steps) * baseStep.Seconds()
	if average := (after.distance - before.distance) / seconds; average > limit+tolerance {
		t.Errorf("the base averaged %.2f m/s under a limit of %v", average, limit)
	}
}
