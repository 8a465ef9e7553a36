package robots

import (
	"testing"

	"callboard/bridge/config"
	"callboard/subscribe"
	"callboard/subscribe/query"
)

// idleSink is for robots that never run.
type idleSink struct{ Sink }

func TestStandbyLatchesRiseDuringOutage(t *testing.T) {
	matcher, err := subscribe.New(subscribe.Config{})
	if err != nil {
		t.Fatal(err)
	}
	all, err := New(Config{Servers: []Server{{Address: "127.0.0.1:1", Robot: "r0"}}, Matcher: matcher, RuleMatcher: matcher, Sink: idleSink{}, Shadow: true})
	if err != nil {
		t.Fatal(err)
	}
	if err := all.SetRules([]config.Rule{{Name: "bump", When: "bumper.any", Latch: true}}); err != nil {
		t.Fatal(err)
	}
	r := all.find("r0")
	r.guard.noteActiveProgress()
	r.guard.changed(0, query.RuleState{Holds: true}, 1)
	r.guard.changed(0, query.RuleState{}, 2)
	if hold := r.pilot.Hold(); hold != nil {
		t.Fatalf("a standby has the hold %+v", hold)
	}
	r.guard.takeOver()
	if hold := r.pilot.Hold(); hold == nil || hold.Rule != "bump" {
		t.Errorf("after the takeover, the hold is %+v", hold)
	}
}
