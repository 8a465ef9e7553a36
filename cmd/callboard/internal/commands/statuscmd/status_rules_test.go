package statuscmd

import (
	"fmt"
	"strings"
	"testing"

	"callboard/bridge/config"
	"callboard/bridge/node"
	"callboard/bridge/robots"
)

func TestStatusGroupsRuleStates(t *testing.T) {
	var fleet []node.Robot
	for i := range 1000 {
		s := robots.RuleState{Name: "ahead", State: robots.RuleClear, Limit: &config.Limit{Forward: new(0.0)}, Count: 1}
		switch i {
		case 7:
			s.State, s.Limiting = robots.RuleActive, true
		case 9, 10:
			s.State, s.Cause, s.Limiting = robots.RuleBlind, "no laser", true
		}
		fleet = append(fleet, node.Robot{Robot: robots.Robot{Robot: fmt.Sprint("r", i), Rules: []robots.RuleState{s}}})
	}
	var out strings.Builder
	short, whole := ruleTable(fleet, 3), ruleTable(fleet, 0)
	short.Lines(&out, "rule")
	const want = `rule ahead state=active limiting=yes limit=forward=0 events=1 count=1 robots=r7 cause=-
rule ahead state=blind limiting=yes limit=forward=0 events=2 count=2 robots=r9,r10 cause="no laser"
rule ahead state=clear limiting=no limit=forward=0 events=997 count=997 robots=r0,r1,r2,… cause=-
`
	if out.String() != want {
		t.Errorf("got\n%swant\n%s", out.String(), want)
	}
	if n := strings.Count(whole.Rows[2][6], "r"); n != 997 {
		t.Errorf("the whole table names %d clear robots, want 997", n)
	}
}

func TestStatusShowsComputedAndExceededLimits(t *testing.T) {
	limit := &config.Limit{Forward: new(0.3333)}
	computed := &config.Computed{Forward: "laser.front - 1"}
	for want, state := range map[string]robots.RuleState{
		"forward=laser.front-1":  {Limit: limit, Computed: computed},
		"forward=0.33(computed)": {Limit: limit, Computed: computed, Limiting: true},
		"limiting=exceeded":      {Limit: limit, Exceeded: true},
	} {
		var out strings.Builder
		rules := ruleTable([]node.Robot{{Robot: robots.Robot{Robot: "r", Rules: []robots.RuleState{state}}}}, 0)
		rules.Lines(&out, "rule")
		if !strings.Contains(out.String(), want) {
			t.Errorf("got %q, want %s", out.String(), want)
		}
	}
}
