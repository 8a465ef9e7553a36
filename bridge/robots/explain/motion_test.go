package explain

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/sender"
	"callboard/bridge/robots/why"
	"callboard/player"
	"callboard/subscribe/view"
)

var base = player.Addr{Interf: player.InterfacePosition2D}

// rig is a motion owner whose writes all succeed.
type rig struct {
	motion.Machine
	now time.Time
}

func (r *rig) send(from string, kind motion.Kind, forward float64) {
	r.now = r.now.Add(100 * time.Millisecond)
	r.Submit(r.now, &motion.Command{From: sender.Sender{ID: from, Name: from}, Kind: kind, Device: base, Expires: r.now.Add(time.Second), Twist: motion.Twist{Linear: [3]float64{forward}}})
	r.settle()
}

func (r *rig) limit(pauses bool) {
	none := math.Inf(1)
	r.Restrict([]motion.Limit{{Rule: "wall", Backward: none, Sideways: none, Speed: none, Turn: none, Pauses: pauses}})
	r.settle()
}

func (r *rig) settle() {
	for {
		a := r.Next(r.now)
		for a.Op == motion.Fence {
			a = r.Fenced(r.now, nil)
		}
		switch a.Op {
		case motion.Wait:
			return
		case motion.Send:
			r.Sent(r.now, a.Command, nil)
		case motion.Halt:
			r.Halted(r.now, a, nil)
		case motion.Confirm:
			r.Confirmed(r.now, nil)
		case motion.Record:
			r.Recorded(r.now, a.Owed, nil)
		}
	}
}

func TestReasonsOfARobotAtRest(t *testing.T) {
	for name, test := range map[string]struct {
		steps func(*rig)
		want  []why.Code
	}{
		"a stop by another client": {func(r *rig) {
			r.send("a", motion.Velocity, 0.5)
			r.send("b", motion.Stop, 0)
		}, []why.Code{why.Stopped}},
		"two clients that fight": {func(r *rig) {
			for range 2 {
				r.send("a", motion.Velocity, 0.5)
				r.send("b", motion.Stop, 0)
			}
		}, []why.Code{why.OtherSender, why.Stopped}},
		"a paused goal": {func(r *rig) {
			r.send("a", motion.Goal, 0)
			r.limit(true)
		}, []why.Code{why.PausedGoal, why.Limit}},
		"a goal that a limit has ended": {func(r *rig) {
			r.send("a", motion.Goal, 0)
			r.limit(false)
		}, []why.Code{why.EarlierLimit, why.Limit}},
		"a cancelled goal": {func(r *rig) {
			r.send("a", motion.Goal, 0)
			r.Submit(r.now, &motion.Command{From: sender.Sender{ID: "b", GoalsOnly: true}, Kind: motion.Stop, Device: base, Expires: r.now.Add(time.Second)})
			r.settle()
		}, []why.Code{why.Stopped}},
		"a goal that was accepted as paused, and never resumed": {func(r *rig) {
			r.limit(true)
			r.send("a", motion.Goal, 0)
			r.now = r.now.Add(2 * motion.LongestPause)
			r.settle()
		}, []why.Code{why.EarlierLimit, why.Limit}},
		"a paused goal that is cancelled": {func(r *rig) {
			r.send("a", motion.Goal, 0)
			r.limit(true)
			r.Submit(r.now, &motion.Command{From: sender.Sender{ID: "b", GoalsOnly: true}, Kind: motion.Stop, Device: base, Expires: r.now.Add(time.Second)})
			r.settle()
		}, []why.Code{why.Stopped, why.Limit}},
		"a new velocity": {func(r *rig) { r.send("a", motion.Velocity, 0.5) }, []why.Code{why.Starting}},
		"a velocity without effect, that a limit allows": {func(r *rig) {
			r.limit(false)
			r.send("a", motion.Velocity, -0.5)
			r.now = r.now.Add(time.Minute)
		}, []why.Code{why.Unknown}},
		"a lost connection": {func(r *rig) {
			r.send("a", motion.Velocity, 0.5)
			r.Disconnected()
			r.Connected([]player.Addr{base})
		}, []why.Code{why.Ended}},
	} {
		r := &rig{now: time.Unix(1000, 0)}
		r.Connected([]player.Addr{base})
		r.AtRest()
		test.steps(r)
		answer := Motion(Facts{Robot: "r0", Base: &view.Position{}, Live: &Live{Now: r.now, Account: r.Account(r.now)}})
		var got []why.Code
		for _, reason := range answer.Reasons {
			got = append(got, reason.Code)
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got %v; want %v: %s", name, got, test.want, answer.Summary)
		}
	}
}

func TestReplayedRobotIsOfferedNoCommand(t *testing.T) {
	reason := Motion(Facts{Robot: "r0", IsReplayed: true, Live: &Live{}}).Reasons[0]
	if reason.Remedy != "" || !strings.Contains(reason.Message, "replayed") {
		t.Errorf("got %+v, want the replay as the cause", reason)
	}
}
