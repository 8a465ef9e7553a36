package failover

import (
	"fmt"
	"testing"
	"time"

	"callboard/internal/testing/rig"
)

// Each robot stalls for a second. Its broker crashes some seconds after the stall began.
func TestRulesContinueAfterACrash(t *testing.T) {
	for name, c := range map[string]struct {
		when, more       string
		crashAt          time.Duration
		standsAt, freeAt time.Duration
	}{
		"once":         {when: "once(position.stall, 20)", crashAt: 8 * time.Second, standsAt: 20 * time.Second, freeAt: 22 * time.Second},
		"historically": {when: "!historically(!position.stall, 20)", crashAt: 8 * time.Second, standsAt: 20 * time.Second, freeAt: 22 * time.Second},
		"elapsed":      {when: "elapsed(position.stall) > 12", crashAt: 8 * time.Second, standsAt: 14 * time.Second},
		"ongoing":      {when: "once(position.stall, 20)", crashAt: time.Second, standsAt: 20 * time.Second, freeAt: 27 * time.Second},
		"countdown":    {when: "position.stall", more: "latch = true\nfor = 2\n", crashAt: time.Second, standsAt: 9 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				r := rig.Of(t)
				robot := &rig.Robot{}
				rule := fmt.Sprintf("[[rule]]\nname = 'rest'\nwhen = %q\nlimit = { speed = 0 }\n%s", c.when, c.more)
				broker := r.Broker("b", r.Player(robot).Table("r0")+rule)
				broker.AwaitRobots(1)
				time.Sleep(3 * time.Second)
				began := time.Now()
				robot.ReportStall(true)
				time.Sleep(time.Second)
				robot.ReportStall(false)
				if c.crashAt > time.Second {
					time.Sleep(time.Second)
					wantNoWritesUntil(r, broker, began.Add(c.crashAt))
				}
				broker.Kill()
				broker.Start()
				client := r.Client(broker)
				movesAt := func(at time.Duration) bool {
					time.Sleep(time.Until(began.Add(at)))
					_ = rig.Drive(client, "r0", 0.5, time.Second) // a latch refuses it
					time.Sleep(100 * time.Millisecond)
					return robot.HasMoved()
				}
				if movesAt(c.standsAt) {
					t.Fatalf("it drives after %v", c.standsAt)
				}
				if c.freeAt > 0 && !movesAt(c.freeAt) {
					t.Fatalf("it stands after %v", c.freeAt)
				}
			})
		})
	}
}

func wantNoWritesUntil(r *rig.Rig, broker *rig.Broker, end time.Time) {
	before, err := r.Metric(broker.URL, "callboard_spool_records_total")
	r.Must(err)
	time.Sleep(time.Until(end))
	after, err := r.Metric(broker.URL, "callboard_spool_records_total")
	r.Must(err)
	if after != before {
		r.Errorf("readings caused %v writes", after-before)
	}
}
