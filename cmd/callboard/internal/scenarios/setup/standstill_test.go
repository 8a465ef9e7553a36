package setup

import (
	"fmt"
	"regexp"
	"strconv"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
)

const (
	latch     = "latch = true"
	zeroLimit = "limit.speed = 0"
	ignore    = "\nblind = 'ignore'"
)

func ruleText(when, action string) string {
	return fmt.Sprintf("[[rule]]\nname = 'it'\nwhen = %q\n%s\n", when, action)
}

// suggestedForm returns the condition in a rule's only warning, or "" if it has no warning.
func suggestedForm(t *testing.T, when, action string) string {
	t.Helper()
	warnings := Warnings(Facts{Config: parse(t, ruleText(when, action))})
	if len(warnings) == 0 {
		return ""
	}
	expect(t, when, warnings, "standing still")
	quoted := regexp.MustCompile(`write when = (".*") \(if`).FindStringSubmatch(warnings[0].Error())
	if quoted == nil {
		t.Fatalf("no form in %v", warnings)
	}
	form, err := strconv.Unquote(quoted[1])
	if err != nil {
		t.Fatal(err)
	}
	return form
}

func TestStandstill(t *testing.T) {
	for _, c := range []struct {
		when, action string
		warns        bool
	}{
		{"moved(10) < 0.1", latch, true},
		{"moved(10) < 0.1", latch + ignore, true},
		{"0.1 > moved(10)", "limit.forward = 0", true},
		{"!(moved(10) / 10 >= 0.01)", latch, true},
		{"let d = moved(10); d < 0.1 && laser.min < 1", latch, true},
		{`moved(10) < 0.1 && distance_to("r1") < 0.5`, latch, true},
		{"max_over(position.speed, 5) < 0.01", zeroLimit, true},
		{"max_over(position.speed, 5) < 0.01", zeroLimit + "\n" + latch, true},
		{"position.speed == 0", zeroLimit, true},
		{"position.speed == 0", zeroLimit + "\n" + latch, true},
		{"historically(abs(position.vx) < 0.01, 5)", latch, true},
		{"elapsed(position.speed > 0.1) > 10", latch, true},
		{"count_over(position.speed > 0.1, 10) == 0", latch, true},
		{"abs(delta(pose.x, 5)) < 0.1", latch, true},
		{"abs(position.vyaw) < 0.1", "limit.turn = 0", true},
		{"fleet_avg(moved(10) < 0.1) > 0.3", latch, true},

		{"moved(10) < 0.1", "expect = 'never'", false},
		{"moved(10) < 0.1", "limit.speed = 0.2", false},
		{"moved(10) < 0.1", "limit.turn = 0", false},
		{"moved(10) > 5", latch, false},
		{"position.speed >= 0", latch, false},
		{"position.speed < 0.01 && custom.loading", zeroLimit, false},
		{"moved(10) < 0.1 && custom.driving", latch + ignore, false},
		{`other("r1", position.speed) == 0`, zeroLimit, false},
	} {
		form := suggestedForm(t, c.when, c.action)
		if (form != "") != c.warns {
			t.Errorf("%+v: the form is %q", c, form)
		}
		if form != "" && suggestedForm(t, form, c.action) != "" {
			t.Errorf("%s gets a warning too", form)
		}
	}
}

func TestStandstillFormKeepsOtherCauses(t *testing.T) {
	const want = "laser.min < 0.5 || (moved(10) < 0.1 && position.stall)"
	if got := suggestedForm(t, "laser.min < 0.5 || moved(10) < 0.1", latch); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestStandstillFormsOnARobot(t *testing.T) {
	const stuck = "moved(10) < 0.1"
	printed := ruleText(suggestedForm(t, stuck, latch), latch)
	withoutStalls := ruleText(stuck+" && once(moved(10) > 0.1)", latch+ignore)
	for name, c := range map[string]struct {
		rule         string
		idle         time.Duration
		reportsStall bool
		drives       bool
	}{
		"warned of":             {rule: ruleText(stuck, latch), idle: time.Second},
		"printed":               {rule: printed, idle: time.Second, reportsStall: true, drives: true},
		"printed, parked":       {rule: printed, idle: 15 * time.Second, reportsStall: true, drives: true},
		"in the manual":         {rule: withoutStalls, idle: time.Second, drives: true},
		"in the manual, parked": {rule: withoutStalls, idle: 15 * time.Second, drives: true},
	} {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				r := rig.Of(t)
				robot := &rig.Robot{}
				broker := r.Broker("a", r.Player(robot).Table("r0")+c.rule)
				client := r.Client(broker)
				// drive asks for 0.5 m/s for 12 s, and returns the true distance.
				drive := func(isBlocked bool) float64 {
					start := robot.X()
					robot.ReportStall(isBlocked && c.reportsStall)
					for range 120 {
						_, _ = client.Command(t.Context(), callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.5, 0, 0}}) // a latch refuses it
						time.Sleep(100 * time.Millisecond)
						if isBlocked {
							robot.Place(start)
						}
					}
					return robot.X() - start
				}
				time.Sleep(c.idle)
				if distance := drive(false); (distance > 5.9) != c.drives {
					t.Errorf("the healthy robot drove %g m", distance)
				}
				drive(true)
				if distance := drive(false); distance != 0 {
					t.Errorf("the robot drove %g m after it was stuck", distance)
				}
			})
		})
	}
}
