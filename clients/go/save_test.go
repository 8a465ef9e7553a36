package callboard

import (
	"strings"
	"testing"
	"testing/synctest"

	"callboard/subscribe/protocol"
)

func TestStateKeepsASourceUntilItsEndIsHandled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		broker := newFakeBroker(t)
		proceed := make(chan struct{})
		client := start(t, broker, Config{Handle: func(e Event) {
			if n, is := e.(*Notification); is && n.Seq == 2 {
				<-proceed
			}
		}})
		peer := broker.accept()
		peer.welcome("one")
		peer.send(notify("s1", 1, 0), notify("s1", 2, 0), protocol.Gap{Op: protocol.OpGap, Source: "s1", From: 3, Why: "lost", Next: "s2"})
		synctest.Wait()
		if state := client.State(); state.Num["s1"] != 1 || state.Belief.Cursors["s1"].Seq != 1 {
			t.Errorf("the state has %v, want s1 at 1", state.Num)
		}
		close(proceed)
		synctest.Wait()
		if _, kept := client.State().Num["s1"]; kept {
			t.Error("the state has s1 after its end")
		}
	})
}

func TestSaveNeedsAHandler(t *testing.T) {
	_, err := New(Config{Brokers: []string{"ws://broker/ws"}, Save: func(State) error { return nil }})
	if err == nil || !strings.Contains(err.Error(), "Handle") {
		t.Errorf("got %v, want an error that asks for Handle", err)
	}
}
