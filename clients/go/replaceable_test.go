package callboard

import (
	"fmt"
	"testing"
	"testing/synctest"

	"callboard/subscribe/protocol"
)

// dialLatest returns a client that uses Events, with the subscription "near" that keeps the latest.
func dialLatest(t *testing.T) (*Client, *peer) {
	f := newFakeBroker(t)
	c, err := New(Config{Brokers: []string{"ws://broker/ws"}, Dial: f.pipes.dial})
	if err != nil {
		t.Fatal(err)
	}
	go c.Run(t.Context())
	t.Cleanup(func() { <-c.Done() })
	p := f.accept()
	welcome := welcomeFor(expect[protocol.Hello](p, protocol.OpHello), "session")
	welcome.Heartbeat = maxHeartbeat
	p.send(welcome)
	<-c.Events()
	go c.Subscribe(t.Context(), Subscription{ID: "near", Condition: "true", Keep: protocol.KeepLatest})
	expect[protocol.Subscribe](p, protocol.OpSubscribe)
	p.send(subscribedTo("near"))
	return c, p
}

func TestLatestReplacesTheNotificationOnOffer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, p := dialLatest(t)
		for seq := uint64(1); seq <= 3; seq++ {
			p.send(notify("s1", seq, 0))
			if ack := expect[protocol.Ack](p, protocol.OpAck); ack.Num != seq {
				t.Fatalf("acknowledged %d, expected %d", ack.Num, seq)
			}
		}
		synctest.Wait()
		if n := (<-c.Events()).(*Notification); n.Seq != 3 || n.Skipped != 2 {
			t.Errorf("got seq %d with %d skipped, expected 3 with 2", n.Seq, n.Skipped)
		}
	})
}

func TestLatestStarvesNoRobot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const robots = 4
		c, p := dialLatest(t)
		var sent, taken uint64
		seen := map[string]bool{}
		for range 3 * robots {
			for robot := range robots {
				sent++
				n := notify("s1", sent, 0)
				n.Robot = fmt.Sprint("r", robot)
				p.send(n)
			}
			synctest.Wait()
			n := (<-c.Events()).(*Notification)
			if n.Seq != taken+1+n.Skipped {
				t.Fatalf("seq %d with %d skipped follows %d", n.Seq, n.Skipped, taken)
			}
			taken = n.Seq
			seen[n.Robot] = true
			synctest.Wait()
		}
		if len(seen) != robots {
			t.Errorf("the program got only %v", seen)
		}
	})
}
