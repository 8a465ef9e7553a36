package overlaytest

import (
	"fmt"
	"slices"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// startRivalQueues starts a new undeclared queue at two brokers at once. A requester asks at one,
// moves to the other and repeats its requests. One of the workers may then leave.
func (w *taskWorld) startRivalQueues() {
	const id = "rv" // of a worker that takes one task at a time
	requester := pick(w.choice, w.programs)
	workers := slices.DeleteFunc(slices.Clone(w.programs), func(p *program) bool {
		return p == requester || p.conn == 0 || p.serves[id] != ""
	})
	if requester.anonymous || len(workers) < 2 || workers[0].at == workers[1].at {
		return
	}
	w.marks["rival queues"]++
	queue := fmt.Sprintf("rival%d", w.marks["rival queues"])
	for _, p := range workers[:2] {
		p.serves[id] = queue
		w.step(p.at, &api.Serve{Conn: p.conn, ID: id, Queue: queue, AtOnce: 1})
	}
	requester.detach(false)
	requester.attach(workers[0].at)
	for range 1 + w.choice.Intn(3) {
		if requester.conn != 0 {
			requester.ask(queue, "", 80_000*api.Second)
		}
	}
	requester.detach(false)
	requester.attach(workers[1].at)
	if p := pick(w.choice, workers); p.serves[id] != "" && p.conn != 0 {
		delete(p.serves, id)
		w.step(p.at, &api.Unserve{Conn: p.conn, ID: id})
	}
}

// checkNotAcknowledged fails if a worker gets a task whose answer was acknowledged in an earlier period.
// Without faults, every message arrives within its period.
func (w *taskWorld) checkNotAcknowledged(worker *program, task *protocol.Task) {
	at, acknowledged := w.acknowledged[string(task.Body)]
	if acknowledged && at < w.now && !w.cfg.Faults {
		failf("%s gets %s after its answer was acknowledged", worker.name, task.Body)
	}
}

// withTwoBrokers runs a script in a new network with three programs, which acknowledge every answer.
// The declared queue is at the second broker, and takes three tasks.
func withTwoBrokers(t *testing.T, script func(w *taskWorld)) {
	t.Helper()
	choice := Draw(func(n int) int {
		if n == 4 {
			return 0
		}
		return min(1, n-1)
	})
	if err := holds(func() { script(newTaskWorld(choice, TaskConfig{})) }); err != nil {
		t.Fatal(err)
	}
}

// wait lets so many periods pass, and delivers all messages.
func (w *taskWorld) wait(periods int) {
	for range periods {
		w.period()
	}
	w.settle()
}

// readAll takes in what the program's connection has brought. No message passes between brokers.
func (p *program) readAll() {
	for len(p.inbox) > 0 {
		p.process()
	}
}

// wantReply fails unless a task has ended with a code.
func (p *program) wantReply(key string, want protocol.Code) {
	if reply := p.asks[key].reply; reply == nil || codeOf(reply) != want {
		failf("the reply to %s is %+v, want the code %q", key, reply, want)
	}
}

// finishTasks lets the workers answer whatever they get, for a few periods.
func (w *taskWorld) finishTasks() {
	for range 3 {
		w.wait(1)
		for _, p := range w.programs {
			for _, word := range sortedKeys(p.hands) {
				body := string(p.hands[word].Body)
				delete(p.hands, word)
				w.did[body]++
				w.step(p.at, &api.DoneTask{Conn: p.conn, Task: word, Body: []byte("done " + body)})
			}
		}
	}
	w.wait(1)
	w.empty()
}

// serve attaches the program to a broker, and serves a queue there.
func (p *program) serve(at int, queue string) {
	p.attach(at)
	p.w.step(at, &api.Serve{Conn: p.conn, ID: "s", Queue: queue, AtOnce: 1})
}

// A queue starts at two brokers at once, and a moving client repeats a request, so both have it.
// One queue ends and fails its copy. The other copy must not start after the acknowledgement.
func TestCopyOfAFailedTaskDoesNotRun(t *testing.T) {
	for name, known := range map[string]bool{"the other home is known": true, "the other home is unknown": false} {
		t.Run(name, func(t *testing.T) {
			withTwoBrokers(t, func(w *taskWorld) {
				w.wait(3)
				requester := w.programs[0]
				w.programs[1].serve(0, "p")
				w.programs[2].serve(1, "p")
				requester.attach(0)
				requester.ask("p", "", 60*api.Second) // this one occupies the workers
				requester.ask("p", "", 60*api.Second)
				requester.detach(false)
				requester.attach(1)
				w.step(1, &api.Unserve{Conn: w.programs[2].conn, ID: "s"})
				for known && len(w.busy()) > 0 {
					w.deliver(w.busy()[0])
				}
				requester.readAll()
				requester.wantReply("k2", protocol.Unavailable)
				w.finishTasks()
			})
		})
	}
}

// refuseRepeat has a full queue refuse the repeat of k4, whose first request is still in transit.
// The queue then has room again.
func refuseRepeat(w *taskWorld) (requester *program) {
	w.wait(3)
	requester = w.programs[0]
	other := w.programs[1]
	other.attach(1)
	for range 3 {
		other.ask(declaredQueue, "", 60*api.Second)
	}
	requester.attach(0)
	requester.ask(declaredQueue, "", 60*api.Second)
	requester.detach(false)
	requester.attach(1)
	requester.readAll()
	requester.wantReply("k4", protocol.Overloaded)
	other.asks["k1"].cancelled = true
	w.step(1, &api.CancelTask{Conn: other.conn, Key: "k1"})
	return requester
}

func TestCopyOfARefusedTaskDoesNotRun(t *testing.T) {
	withTwoBrokers(t, func(w *taskWorld) {
		refuseRepeat(w)
		w.wait(1)
		w.programs[2].serve(1, declaredQueue)
		w.finishTasks()
	})
}

func TestCopyOfARefusedTaskLeavesItsKeyFree(t *testing.T) {
	withTwoBrokers(t, func(w *taskWorld) {
		requester := refuseRepeat(w)
		requester.asks["k4"].reply = nil
		delete(w.acknowledged, "c1/k4")
		requester.say(requester.asks["k4"])
		w.programs[2].serve(1, declaredQueue)
		w.finishTasks()
		requester.wantReply("k4", "")
	})
}

// The client moves to a broker that has just started, and cancels there. The queue's broker has the task.
func TestCopyOfACancelledTaskDoesNotRun(t *testing.T) {
	withTwoBrokers(t, func(w *taskWorld) {
		requester := w.programs[0]
		requester.attach(1)
		requester.ask(declaredQueue, "", 60*api.Second)
		requester.detach(false)
		requester.attach(0)
		requester.asks["k1"].cancelled = true
		w.step(0, &api.CancelTask{Conn: requester.conn, Key: "k1"})
		requester.readAll()
		w.wait(2)
		requester.wantReply("k1", protocol.Cancelled)
		w.programs[1].serve(1, declaredQueue)
		w.finishTasks()
	})
}
