package node

import (
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/node/internal/queue"
)

func TestDelayGrowsOverManyQuickBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := begin(t, nil).node
		n.later(func() {
			for range 200 {
				queue.Must(n.queue, item{ask: func() { <-time.After(20 * time.Millisecond) }})
			}
		})
		<-time.After(3 * time.Second)
		if got := n.Delay(); got != 3*time.Second {
			t.Errorf("the delay is %v after 3 s of a backlog", got)
		}
		<-time.After(2 * time.Second)
		if got := n.Delay(); got != 0 {
			t.Errorf("the delay is %v after the backlog", got)
		}
	})
}
