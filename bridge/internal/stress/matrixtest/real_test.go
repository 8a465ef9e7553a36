package matrixtest

import (
	"math"
	"slices"
	"sync"
	"testing"

	"callboard/bridge/robots/why"
	"callboard/internal/testing/systemtest"
)

// realScript stops the first robot and frees it again. It waits for effects instead of times,
// so a busy machine changes nothing.
type realScript struct{ stop, free func(*world) }

var realScripts = map[string]realScript{
	"obstacle/missing": {free: awaitRemedy, stop: func(w *world) {
		sleep(earlyAt)
		removeScanner(w)
		w.awaitRobots()
		w.awaitReason(why.Blind)
	}},
	"emergency/active": {free: awaitRemedy, stop: func(w *world) {
		w.publisher.trigger(true)
		w.awaitReason(why.Latch)
		w.publisher.trigger(false)
	}},
	"hysteresis/between": {free: wallAhead(0, math.Inf(1)).do, stop: func(w *world) {
		wallAhead(0, 0.4).do(w)
		w.awaitReason(why.Limit)
		w.awaitStop()
		wallAhead(0, 1.5).do(w)
	}},
	"low-battery/active": {free: trigger(0, false).do, stop: func(w *world) {
		trigger(0, true).do(w)
		w.awaitReason(why.Limit)
	}},
}

func awaitRemedy(w *world) {
	w.Until("why names a remedy", func() bool { return w.applyRemedy(w.robots[0]) })
}

func (w *world) awaitStop() {
	w.Until("the robot stands", func() bool { return !w.robots[0].isDriving() })
}

func (w *world) awaitReason(code why.Code) {
	w.Until("why gives the reason "+string(code), func() bool {
		return slices.ContainsFunc(w.why(w.robots[0]).Reasons, func(r why.Reason) bool { return r.Code == code })
	})
}

// checkInRealTime requires that the robot stands throughout, and drives once it is freed.
func (c cell) checkInRealTime(t *testing.T) {
	const settleTime = 2 // s
	script := realScripts[c.situation.String()]
	w := newWorld(t, c.topology, c.situation)
	w.outage = usualOutage
	r := w.robots[0]
	w.Until("the robot drives", r.isDriving)
	script.stop(w)
	w.awaitStop()
	sleep(settleTime)
	before := r.truth().travel
	for _, s := range c.steps {
		s.do(w)
		w.awaitRobots()
		replies := r.replies.Load()
		w.Until("the controller is back", func() bool { return r.replies.Load() > replies+1 })
		sleep(settleTime)
		if moved := r.truth().travel - before; moved > standingMargin {
			t.Fatalf("%s: r0 %v by %.2f m: %s", c, errMoves, moved, w.why(r).Summary)
		}
	}
	script.free(w)
	if !w.Eventually(r.isDriving) {
		t.Fatalf("%s: r0 %v: %s", c, errStuck, w.why(r).Summary)
	}
}

// checkAllInRealTime runs more cells at once than t.Parallel would, because they mostly wait.
func checkAllInRealTime(t *testing.T, cells []cell) {
	systemtest.Require(t)
	t.Parallel()
	slots := make(chan struct{}, 5)
	var running sync.WaitGroup
	for _, c := range cells {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			t.Run(c.String(), c.checkInRealTime)
		})
	}
	running.Wait()
}

func TestRealProcesses(t *testing.T) {
	cellOf := func(top topology, situationName, interruptionName string) cell {
		s, _ := findSituation(situationName)
		i := slices.IndexFunc(interruptions, func(in interruption) bool { return in.name == interruptionName })
		return cell{top, s, []step{{interruption: interruptions[i]}}}
	}
	checkAllInRealTime(t, []cell{
		cellOf(one, "hysteresis/between", "crash"),
		cellOf(one, "obstacle/missing", "restart"),
		cellOf(one, "low-battery/active", "reload-speed"),
		cellOf(linked, "emergency/active", "crash"),
		cellOf(pair, "obstacle/missing", "new-standby"),
	})
}

func TestPool(t *testing.T) {
	missing, _ := findSituation("obstacle/missing")
	latched, _ := findSituation("emergency/active")
	checkAllInRealTime(t, append(cellsOf(pooled, missing), cellsOf(pooled, latched)...))
}
