package callboard

import (
	"encoding/json"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"callboard/subscribe/protocol"
)

// replayLoop is a Steps loop against a broker that is no run.
type replayLoop struct {
	broker *peer
	steps  chan []uint64 // the numbers of each step that has notifications
}

func startReplayLoop(t *testing.T) replayLoop {
	c, p := dialLatest(t)
	loop := replayLoop{broker: p, steps: make(chan []uint64, 10)}
	go func() {
		for step, err := range c.Steps(t.Context()) {
			if err != nil {
				return
			}
			var numbers []uint64
			for _, n := range step.Notifications {
				numbers = append(numbers, n.Seq)
			}
			if numbers != nil {
				loop.steps <- numbers
			}
		}
	}()
	expect[struct{}](p, protocol.OpStep)
	p.send(protocol.Error{Op: protocol.OpError, Code: protocol.BadMessage, Message: `op: "step" works only in a controller`})
	return loop
}

func (l replayLoop) notify(seq uint64, timestamp float64) {
	n := notify("s1", seq, 0)
	n.Time = timestamp
	n.Subscriptions = []protocol.Matched{{ID: "all"}}
	l.broker.send(n)
}

func (l replayLoop) answer(list protocol.List, state string) {
	l.broker.send(protocol.Reply{Op: protocol.OpReply, ID: list.ID, OK: true, Result: json.RawMessage(`{"state": "` + state + `"}`)})
}

func (l replayLoop) expectSteps(t *testing.T, steps ...[]uint64) {
	t.Helper()
	for _, want := range steps {
		if got := <-l.steps; !slices.Equal(got, want) {
			t.Fatalf("the step has the notifications %v, expected %v", got, want)
		}
	}
}

// A slow link delays the answer, and spreads the notifications of one timestamp.
func TestStepsOfAReplayOverASlowLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const delay = 3 * stepQuiet
		loop := startReplayLoop(t)
		list := expect[protocol.List](loop.broker, protocol.OpList)
		loop.notify(1, 1)
		loop.notify(2, 2)
		time.Sleep(delay)
		loop.answer(list, protocol.ReplayPlaying)
		loop.expectSteps(t, []uint64{1})
		time.Sleep(stepIdle - delay)
		loop.notify(3, 2)
		time.Sleep(2 * delay)
		loop.notify(4, 2)
		loop.notify(5, 3)
		loop.expectSteps(t, []uint64{2, 3, 4}, []uint64{5})
	})
}

func TestStepsAskForAReplayAtTheFirstNotification(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loop := startReplayLoop(t)
		loop.answer(expect[protocol.List](loop.broker, protocol.OpList), protocol.ReplayNone)
		synctest.Wait()
		start := time.Now()
		loop.notify(1, 1)
		expect[protocol.List](loop.broker, protocol.OpList)
		if waited := time.Since(start); waited > 0 {
			t.Errorf("it asked after %v", waited)
		}
	})
}
