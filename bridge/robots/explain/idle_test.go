package explain

import (
	"strings"
	"testing"
	"time"

	"callboard/bridge/drive/motion"
	"callboard/subscribe/view"
)

func TestSummaryOfARobotWithoutACommand(t *testing.T) {
	now := time.Unix(1000, 0)
	moving := &view.Position{VX: 0.5}
	resting := &view.Position{}
	halt := []motion.Limit{{Rule: "slow", Forward: 1, Speed: 1}, {Rule: "halt"}}
	stopped := func(ago time.Duration, limits ...motion.Limit) *Live {
		return &Live{Now: now, Account: motion.Account{Kind: motion.Stop, Since: now.Add(-ago), Limits: limits}}
	}
	for name, test := range map[string]struct {
		facts Facts
		want  string
	}{
		"demo":                   {Facts{Wanders: true, Base: moving, Live: &Live{}}, "it wanders by itself"},
		"demo, just stopped":     {Facts{Wanders: true, Base: moving, Live: stopped(0)}, "still braking"},
		"demo, stopped long ago": {Facts{Wanders: true, Base: moving, Live: stopped(time.Minute)}, "it wanders by itself"},
		"demo, held":             {Facts{Wanders: true, Base: moving, Live: &Live{Holds: "a"}}, "still braking"},
		"demo, stalled":          {Facts{Wanders: true, Base: &view.Position{Stall: true}, Live: &Live{}}, "stall"},
		"demo, halted later":     {Facts{Wanders: true, Base: resting, Live: stopped(time.Minute, halt...)}, `rule "halt"`},
		"simulator":              {Facts{IsSimulated: true, Base: moving, Live: &Live{}}, "sim --wander), or another program"},
		"real":                   {Facts{Base: moving, Live: &Live{}}, "something else drives it"},
		"real, just stopped":     {Facts{Base: moving, Live: stopped(0)}, ": it was just stopped, and is still braking."},
		"real, stopped long ago": {Facts{Base: moving, Live: stopped(time.Minute)}, "something else drives it"},
		"real, halted":           {Facts{Base: resting, Live: &Live{Account: motion.Account{Limits: halt}}}, `rule "halt"`},
		"real, slowed":           {Facts{Base: resting, Live: &Live{Account: motion.Account{Limits: halt[:1]}}}, "no command"},
	} {
		if got := Motion(test.facts).Summary; !strings.Contains(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
