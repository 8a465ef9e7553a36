package blind

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

type rig struct {
	*Tracker
	t      testing.TB
	now    time.Duration
	robots map[string]*Robot
}

func newRig(t testing.TB) *rig {
	m, err := subscribe.New(subscribe.Config{})
	if err != nil {
		t.Fatal(err)
	}
	return &rig{Tracker: NewTracker(m), t: t, robots: map[string]*Robot{}}
}

// robot has a device of each kind, and all have given a reading.
func robot(name string, kinds ...string) *Robot {
	r := &Robot{Name: name}
	for _, k := range kinds {
		r.Devices = append(r.Devices, view.Source{Interface: k, Name: k + ":0", Kind: k, Read: true})
	}
	return r
}

func (r *rig) compile(id, condition string, robots ...string) *subscribe.Subscription {
	r.t.Helper()
	s, problem := r.matcher.Compile(protocol.Subscription{ID: id, Condition: condition, Robots: robots})
	if problem != nil {
		r.t.Fatal(problem)
	}
	return s
}

func (r *rig) put(id, condition string, robots ...string) {
	r.t.Helper()
	r.Put(r.now, 1, r.compile(id, condition, robots...), false)
}

func (r *rig) set(all ...*Robot) {
	for _, one := range all {
		r.robots[one.Name] = one
	}
	r.SetRobots(maps.Clone(r.robots))
}

func (r *rig) report(incomplete bool) []*protocol.Blind {
	for !r.Review() {
	}
	return r.Report(r.now, 1, incomplete)
}

func (r *rig) expect(want ...string) {
	r.t.Helper()
	var got []string
	for _, m := range r.report(false) {
		text := strings.Join(m.IDs, ",")
		for _, c := range m.Causes {
			text += fmt.Sprintf(" %v %s", c.Robots, c.Message)
		}
		got = append(got, text)
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		r.t.Fatalf("got %q, want %q", got, want)
	}
}

func TestEachChangeIsReportedOnce(t *testing.T) {
	r := newRig(t)
	r.set(robot("r0", "position"), robot("r1", "position", "bumper"), robot("r2", "position"), robot("r3", "position", "bumper"))
	r.put("hit", "bumper.any || position.stall")
	r.put("same", "position.speed > 1 || !bumper.any")
	r.put("sees", "position.stall")
	r.put("named", `robot == "r1" && bumper.any`)
	r.expect("hit,same [r0 r2] no bumper")
	r.expect()

	silent := robot("r1", "position", "bumper")
	silent.Devices[1].Silent = true
	r.set(silent)
	r.expect("hit,same [r0 r2] no bumper [r1] bumper:0 is silent", "named [r1] bumper:0 is silent")
	if n, robots := r.Counts(); n != 3 || !maps.Equal(robots, map[string]int{"no_device": 4, "silent": 3}) {
		t.Errorf("counts: %d, %v", n, robots)
	}
	r.Remove(1, "same")
	r.put("hit", "position.stall")
	r.set(robot("r1", "position", "bumper"))
	r.expect("hit,named")
	r.set(&Robot{Name: "r0", Away: true}, &Robot{Name: "r2", Silent: true})
	r.expect("hit,sees [r0] the robot is away [r2] the robot is silent")
	if r.Disconnect(1); !r.Idle() || len(r.classes) > 0 {
		t.Errorf("%d classes are left", len(r.classes))
	}
}

func TestTokenHidesRobots(t *testing.T) {
	r := newRig(t)
	r.set(robot("open"), robot("secret"))
	narrow := r.compile("narrow", "laser.min < 1")
	narrow.Allowed = []string{"o*"}
	r.put("wide", "laser.min < 1")
	r.Put(0, 1, narrow, false)
	r.expect("narrow [open] no laser", "wide [open secret] no laser")
}

func TestStartUp(t *testing.T) {
	r := newRig(t)
	starting := robot("r0", "laser")
	starting.Starting, starting.Devices[0].Read = true, false
	r.set(starting)
	r.put("a", "laser.min < 1")
	r.now += Allowance
	r.expect()
	r.set(robot("r0", "laser"))
	r.expect()

	r.set(&Robot{Name: "r0", Away: true})
	r.expect("a [r0] the robot is away")
	r.set(starting)
	r.expect() // it is not all clear yet
	unread := *starting
	unread.Starting = false
	r.set(&unread)
	r.expect("a [r0] no reading of laser")
}

func TestReconnectedRobotIsNotAwayAgain(t *testing.T) {
	const text = "elapsed(laser.min < 1) > 6"
	r := newRig(t)
	r.set(&Robot{Name: "r0", Away: true})
	r.put("a", text)
	r.now += Allowance
	r.expect("a [r0] the robot is away")
	back := robot("r0", "laser")
	back.Starting = true
	r.set(back)
	r.expect("a")
	withGap := *back
	withGap.Windows = map[uint64]condition.Lack{r.compile("a", text).Digest(): {Cause: condition.Filling, Of: "elapsed", Why: "an outage"}}
	r.set(&withGap)
	r.expect("a [r0] the history of elapsed has a gap (an outage)")
}

func TestResumeWaitsForRobots(t *testing.T) {
	r := newRig(t)
	r.Put(0, 1, r.compile("a", "laser.min < 1"), true)
	if got := r.report(true); got != nil {
		t.Fatalf("%+v before the other brokers have answered", got[0])
	}
	r.set(&Robot{Name: "r0", Away: true, Starting: true})
	r.expect()
	r.set(robot("r0", "laser"))
	r.expect("a")

	r.put("typo", "laser.min < 1", "r9")
	r.expect()
	r.now += Allowance
	r.expect("typo [r9] the robot is away")
}

func TestOtherRobots(t *testing.T) {
	r := newRig(t)
	elsewhere := robot("r9", "position")
	elsewhere.World = "moon"
	r.set(robot("r0", "position"), robot("r1", "position"), elsewhere)
	r.put("near", "nearest.distance < 1", "r0", "r1")
	r.put("r9", `distance_to("r9") < 1`, "r0")
	r.put("r1", `distance_to("r1") < 1`, "r0")
	r.expect("r9 [r0] r9 cannot be placed")
	r0, r1 := robot("r0", "position"), robot("r1", "position")
	r0.Unplaced, r1.Unplaced = []string{"r1"}, []string{"r1"}
	r.set(r0, r1, robot("r9", "position"))
	r.expect("near [r0] r1 cannot be placed [r1] its pose is not known", "r1 [r0] r1 cannot be placed", "r9")
}

func TestFailureConcernsOneCondition(t *testing.T) {
	r := newRig(t)
	r.set(robot("r0", "laser"), robot("r1", "laser"), robot("r2", "laser"))
	r.put("bad", "laser.ranges[500] < 1")
	r.put("good", "laser.ranges[0] < 1")
	r.expect()
	failing := robot("r0", "laser")
	failing.Failures = map[uint64]string{r.compile("bad", "laser.ranges[500] < 1").Digest(): "out of range"}
	r.set(failing)
	r.expect("bad [r0] the evaluation failed: out of range")
	r.set(robot("r0", "laser"))
	r.expect("bad")
}

func TestBlindWindowConcernsOneCondition(t *testing.T) {
	const long = "min_over(laser.min, 9) < 1"
	r := newRig(t)
	r.set(robot("r0", "laser"), robot("r1", "laser"), robot("r2", "laser"))
	r.put("long", long)
	r.put("short", "min_over(laser.min, 1) < 1")
	r.expect()
	dark := robot("r0", "laser")
	dark.Windows = map[uint64]condition.Lack{r.compile("long", long).Digest(): {Cause: condition.NoValue, Of: "laser.min"}}
	r.set(dark)
	r.expect("long [r0] laser.min has no value")
	r.set(robot("r0", "laser"))
	r.expect("long")
}

// crowd has 1,000 robots without a bumper, and 10,000 subscriptions in 100 different states.
func crowd(t testing.TB) (*rig, []*subscribe.Subscription) {
	r := newRig(t)
	for i := range 1000 {
		name := fmt.Sprint("robot", i)
		r.robots[name] = robot(name, "position")
	}
	r.set()
	var all []*subscribe.Subscription
	for i := range 10_000 {
		all = append(all, r.compile(fmt.Sprint(i), fmt.Sprintf(`robot != "robot%d" && bumper.any`, i%100)))
	}
	return r, all
}

func TestBlindFleetIsPaced(t *testing.T) {
	r, all := crowd(t)
	for _, s := range all {
		r.Put(0, 1, s, false)
	}
	ids, count := 0, 0
	for messages := r.report(false); messages != nil; messages = r.report(false) {
		if text, _ := json.Marshal(messages); len(text) > 2*maxBytes {
			t.Fatalf("%d bytes at once", len(text))
		}
		for _, m := range messages {
			ids, count = ids+len(m.IDs), count+1
		}
	}
	if s := r.Summary(1, "0"); ids != len(all) || count != 100 || s.Robots != 999 || len(s.Causes[0].Robots) != summaryRobots {
		t.Errorf("%d subscriptions in %d messages, summary %+v", ids, count, s)
	}
}

func BenchmarkPut(b *testing.B) {
	r, all := crowd(b)
	for i := 0; b.Loop(); i++ {
		for r.Put(0, 1, all[i%len(all)], false); !r.Review(); {
		}
	}
}

func TestCopyFollowsBoard(t *testing.T) {
	b, c := NewBoard("a"), Copy{}
	follow := func(sent int, want ...string) {
		t.Helper()
		var changes Changes
		text, _ := json.Marshal(b.Since(c.Cursor))
		if err := json.Unmarshal(text, &changes); err != nil {
			t.Fatal(err)
		}
		c.Apply(changes)
		all := map[string]*Robot{}
		c.MergeInto(all, false)
		if got := slices.Sorted(maps.Keys(all)); len(changes.Robots) != sent || !slices.Equal(got, want) {
			t.Fatalf("%v after %s; want %v after %d robots", got, text, want, sent)
		}
	}
	b.SetRobots([]Robot{{Name: "r0"}, {Name: "r1"}})
	follow(2, "r0", "r1")
	b.SetRobots([]Robot{{Name: "r0"}, {Name: "r1", Away: true}})
	follow(1, "r0", "r1")
	b.SetRobots([]Robot{{Name: "r0"}})
	follow(1, "r0")
	b = NewBoard("restarted")
	b.SetRobots([]Robot{{Name: "r2"}})
	follow(1, "r2")
}

func TestBrokerThatIsBehindHidesNoOtherCause(t *testing.T) {
	r := newRig(t)
	behind := func(one *Robot) *Robot {
		one.Behind = true
		return one
	}
	silent := robot("r1", "bumper")
	silent.Devices[0].Silent = true
	r.set(behind(robot("r0", "bumper")), behind(silent), behind(robot("r2", "position")), behind(&Robot{Name: "r3", Away: true}), robot("r4", "bumper"))
	r.put("hit", "bumper.any")
	r.expect("hit [r0] the robot's broker is behind (give it more CPU time or fewer robots) [r1] bumper:0 is silent [r2] no bumper [r3] the robot is away")
}
