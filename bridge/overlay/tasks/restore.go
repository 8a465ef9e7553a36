package tasks

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
	"callboard/subscribe/protocol"
)

// restore takes a record of an earlier life. What does not fit together is left out.
func (h *taskHome) restore(r api.Record) {
	switch r := r.(type) {
	case *api.TaskRecord:
		key := taskKey{r.Client, r.Key}.digest()
		if h.tasks[r.Number] != nil || h.byKey[key] != nil {
			return
		}
		h.last = max(h.last, r.Number)
		t := &task{
			number: r.Number, key: taskKey{r.Client, r.Key}, digest: key, id: r.ID, body: r.Body, until: r.Until, ttl: r.TTL, stored: true, asker: binding{r.Attachment, r.Edge},
			queue: &taskQueue{name: r.Queue, robot: r.Robot, declared: r.Robot == ""}, // start finds the queue
		}
		h.tasks[t.number], h.byKey[key] = t, t
		h.weigh(t, len(t.body)+taskOverhead)
	case *api.TaskHeldRecord:
		if t := h.tasks[r.Number]; t != nil && t.answer == nil {
			t.tries, t.again = int(r.Tries), r.Server == "" || t.again
			t.heldBy = r.Server
			if r.Server != "" && !slices.Contains(t.had, r.Server) {
				t.had = append(t.had, r.Server)
			}
		}
	case *api.TaskAnsweredRecord:
		if t := h.tasks[r.Number]; t != nil && t.answer == nil {
			o := outcome{r.Body, r.Code, r.Message}
			h.weigh(t, o.size()-len(t.body))
			t.answer, t.body, t.keep = &o, nil, r.Until
		}
	case *api.TaskEndedRecord:
		if t := h.tasks[r.Number]; t != nil {
			size := len(t.body)
			if t.answer != nil {
				size = t.answer.size()
			}
			h.weigh(t, -size-taskOverhead)
			delete(h.tasks, t.number)
			delete(h.byKey, t.digest)
		}
	}
}

// start begins the broker's life with the queues that its configuration declares. A
// task that was in a server's hands stays there for as long as one may be away.
func (h *taskHome) start() {
	h.directory.running = h.Now()
	for _, c := range h.Config.Queues {
		h.declare(c)
	}
	for _, number := range base.SortedKeys(h.tasks) {
		h.startTask(h.tasks[number])
	}
	for _, name := range base.SortedKeys(h.queues) {
		h.pump(h.queues[name])
	}
}

func (h *taskHome) startTask(t *task) {
	t.accepted = h.Now()
	robot, name := t.queue.robot, t.queue.name
	if robot != "" {
		t.queue = h.commandQueue(robot, t.key.client)
	} else if q := h.queues[name]; q != nil {
		t.queue = q
	} else if t.answer == nil {
		t.queue = h.declare(passingLimits(name))
		h.drain(t.queue)
	}
	if t.answer != nil {
		t.keep = min(t.keep, h.Now()+api.Instant(maxTTL)) // the clock may have been set otherwise
		h.timers.Add(t.keep, t)
		return
	}
	t.until = min(t.until, h.Now()+api.Instant(maxTTL))
	h.timers.Add(t.until, t)
	switch {
	case robot != "" && t.heldBy != "":
		h.finish(t, outcome{code: protocol.Unknown, message: "the broker was stopped during the command; it may have been executed"})
	case robot != "":
		t.queue.Push(t)
	case t.heldBy != "":
		s := h.holders[t.heldBy]
		if s == nil {
			s = &taskHolder{client: t.heldBy, heard: h.Now(), away: true, serves: map[string]*taskServer{}, hands: map[uint64]*task{}}
			h.holders[t.heldBy] = s
		}
		t.holder = s
		s.hands[t.number] = t
		t.queue.inHand++
	case t.again:
		t.queue.Requeue(t)
	default:
		t.queue.Push(t)
	}
	t.heldBy = ""
}
