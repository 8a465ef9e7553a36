package overlaytest

import (
	"testing"

	"callboard/bridge/overlay"
	"callboard/subscribe/protocol"
)

// A queue starts at two brokers at once, and a moving client repeats a request, so both have it.
// One queue ends and fails its copy. The other copy must not start after the acknowledgement.
func TestCopyOfAFailedTaskDoesNotRun(t *testing.T) {
	ones := Draw(func(n int) int { return min(1, n-1) }) // two brokers and three programs, which acknowledge
	err := holds(func() {
		w := newTaskWorld(ones, TaskConfig{})
		for range 3 {
			w.period()
		}
		w.settle()
		requester := w.programs[0]
		workers := w.programs[1:]
		for at, p := range workers {
			p.attach(at)
			w.step(at, &overlay.Serve{Conn: p.conn, ID: "s", Queue: "p", AtOnce: 1})
		}
		requester.attach(0)
		requester.ask("p", "", 60*overlay.Second) // this one occupies the workers
		requester.ask("p", "", 60*overlay.Second)
		requester.detach(false)
		requester.attach(1)
		w.step(1, &overlay.Unserve{Conn: workers[1].conn, ID: "s"})
		for len(w.busy()) > 0 {
			w.deliver(w.busy()[0])
		}
		w.settle()
		if reply := requester.asks["k2"].reply; reply == nil || codeOf(reply) != protocol.Unavailable {
			failf("the reply is %+v, want unavailable", reply)
		}
		for range 3 {
			for _, p := range workers {
				for word, task := range p.hands {
					if string(task.Body) == "c1/k2" {
						failf("%s gets the task after it has failed", p.name)
					}
					delete(p.hands, word)
					w.did[string(task.Body)]++
					w.step(p.at, &overlay.DoneTask{Conn: p.conn, Task: word, Body: []byte("done " + string(task.Body))})
				}
			}
			w.period()
			w.settle()
		}
		w.empty()
	})
	if err != nil {
		t.Fatal(err)
	}
}
