package tasks

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
	"callboard/bridge/overlay/env"
	"callboard/bridge/overlay/tasks/taskqueue"
	"callboard/subscribe/protocol"
)

// taskHome is the broker as the home of queues: what waits, whose hands tasks are in,
// and how they have ended.
type taskHome struct {
	env.Env
	source    Source
	network   Network
	registry  Registry
	directory *queueDirectory

	queues   map[string]*taskQueue
	tasks    map[uint64]*task
	byKey    map[keyDigest]*task
	holders  map[string]*taskHolder // by client
	draining []*taskQueue
	tombs    taskqueue.Tombstones
	barred   bars
	timers   taskqueue.Timers

	last  uint64 // number that was given
	bytes int64  // of bodies and answers
	disk  int64  // of those that are stored
	count api.TaskCounts
}

// taskKey names a task as its client does.
type taskKey struct{ client, key string }

// keyDigest stands for a taskKey in maps. Nobody can find two keys that have the same.
type keyDigest [16]byte

func (k taskKey) digest() keyDigest {
	text := binary.AppendUvarint(make([]byte, 0, 128), uint64(len(k.client)))
	sum := sha256.Sum256(append(append(text, k.client...), k.key...))
	return keyDigest(sum[:])
}

// task is one task at its home.
type task struct {
	number   uint64
	key      taskKey
	digest   keyDigest // of key
	id       string    // of the request
	queue    *taskQueue
	body     []byte
	until    api.Instant
	ttl      api.Duration
	asker    binding // where its client hangs, as far as is known
	accepted api.Instant

	taskqueue.Entry
	stored    bool // it has a TaskRecord
	tries     int  // how often it has come back
	again     bool // somebody had it in hand before
	cancelled bool // it is not wanted any more
	had       []string
	holder    *taskHolder // whose hands it is in; nil: nobody's
	server    *taskServer // of those, what it was given for; nil: that has ended
	sent      api.Instant // when it was given, or given again
	confirmed bool        // the holder's edge has it

	answer *outcome    // nil: it goes on
	keep   api.Instant // until when the answer is kept
	gone   bool        // it has been taken out
	heldBy string      // in whose hands an earlier life had it, while that is restored
}

// taskOverhead is about what a task takes beside its body, bytes.
const taskOverhead = 400

func newTaskHome(s env.Env, source Source, network Network, registry Registry) *taskHome {
	return &taskHome{
		Env: s, source: source, network: network, registry: registry,
		queues: map[string]*taskQueue{}, tasks: map[uint64]*task{}, byKey: map[keyDigest]*task{}, holders: map[string]*taskHolder{},
		barred: newBars(),
	}
}

// onRequest takes a task in, unless it is here already: the same key is the same task.
func (h *taskHome) onRequest(from api.BrokerID, m *api.TaskRequest) {
	if m.Registry && !h.isReader(from, m) {
		return
	}
	key := taskKey{m.Client, m.Key}.digest()
	asker := binding{m.Attachment, from}
	if t := h.byKey[key]; t != nil {
		h.bind(t, asker)
		h.accept(t, t.queue.Ahead(t))
		if t.answer != nil {
			h.tellAnswer(t)
		}
		return
	}
	q, refusal := h.admit(m, key)
	if refusal != nil {
		h.count.Refused++
		h.network.Route(from, &api.TaskAnswer{Client: m.Client, Attachment: m.Attachment, Key: m.Key, ID: m.ID, Refused: true, Code: refusal.code, Message: refusal.message})
		return
	}
	if from != h.Config.ID && m.Life != q.since && h.Now() < q.since+api.LeasePeriods*api.Instant(h.Config.Heartbeat) {
		h.network.Route(from, &api.TaskRenew{Client: m.Client, Key: m.Key, Life: q.since})
		h.tidy(q)
		return
	}
	h.last = max(h.last+1, uint64(max(h.Now(), 1)))
	t := &task{
		number: h.last, key: taskKey{m.Client, m.Key}, digest: key, id: m.ID, queue: q, body: m.Body, asker: asker, accepted: h.Now(),
		until: h.Now() + api.Instant(max(m.Left, 0)), ttl: m.TTL, stored: q.stored(),
	}
	h.add(t)
	if q.stored() {
		h.recordTask(t)
	}
	h.count.Accepted++
	q.accepted++
	h.accept(t, q.Len())
	q.Push(t)
	h.pump(q)
}

func (h *taskHome) recordTask(t *task) {
	h.Record(&api.TaskRecord{
		Number: t.number, Queue: t.queue.recorded(), Robot: t.queue.robot, Client: t.key.client, Key: t.key.key, ID: t.id,
		Edge: t.asker.edge, Attachment: t.asker.attachment, Until: t.until, TTL: t.ttl, Body: t.body,
	})
}

// isReader passes a command on to the broker that reads its robot; it returns true if
// that is this one.
func (h *taskHome) isReader(from api.BrokerID, m *api.TaskRequest) bool {
	refuse := func(code protocol.Code, message string) {
		h.network.Route(from, &api.TaskAnswer{Client: m.Client, Attachment: m.Attachment, Key: m.Key, ID: m.ID, Refused: true, Code: code, Message: message})
	}
	switch at, known := h.registry.ReaderOf(m.Robot); {
	case !known:
	case at == h.Config.ID:
		return true
	case at == "":
		refuse(protocol.NotFound, api.NoRobot(m.Robot))
	case !h.network.Reaches(at) && m.Age > 0: // it may have been carried out: no refusal is true
	case !h.network.Reaches(at):
		refuse(protocol.Unavailable, "broker "+string(at)+", which reads the robot, is unreachable")
	default:
		on := *m
		on.Registry = false
		h.network.RouteFor(from, at, &on)
	}
	return false
}

// admit returns the queue that takes a task, or why none does.
func (h *taskHome) admit(m *api.TaskRequest, key keyDigest) (*taskQueue, *outcome) {
	if h.tombs.Has(key, h.Now()) {
		return nil, &outcome{code: protocol.Conflict, message: "the task with this key has been answered, and the answer was acknowledged"}
	}
	size := int64(len(m.Body) + taskOverhead)
	if h.bytes+size > h.Config.Memory/4 {
		return nil, &outcome{code: protocol.Overloaded, message: "the tasks at broker " + string(h.Config.ID) + " have reached their memory limit"}
	}
	if m.Robot != "" && h.source.CameWithin(m.Robot, m.Age) {
		return nil, &outcome{code: protocol.Unknown, message: "the robot has moved to another broker; the previous broker may have executed the command"}
	}
	if refusal := h.barred.refusal(m, key); refusal != nil {
		return nil, refusal
	}
	q := h.queues[m.Queue]
	if m.Robot != "" {
		q = h.commandQueue(m.Robot, m.Client)
	}
	switch {
	case q == nil || q.over || q.draining && len(q.servers) == 0:
		return nil, &outcome{code: protocol.Unavailable, message: noQueue(m.Queue)}
	case q.stored() && h.disk+size > h.Config.Disk/4:
		return nil, &outcome{code: protocol.Overloaded, message: "the tasks at broker " + string(h.Config.ID) + " have reached their disk limit"}
	case q.Len() >= q.limits.Count:
		return nil, &outcome{code: protocol.Overloaded, message: fmt.Sprintf("%d tasks wait in the queue %q, which is its limit", q.Len(), api.Clip(q.name))}
	case q.Bytes()+len(m.Body) > q.limits.Bytes:
		return nil, &outcome{code: protocol.Overloaded, message: fmt.Sprintf("%d bytes wait in the queue %q; with %d more they exceed its limit of %d", q.Bytes(), api.Clip(q.name), len(m.Body), q.limits.Bytes)}
	}
	return q, nil
}

func noQueue(name string) string {
	return fmt.Sprintf("the queue %q has no server, and no broker declares it", api.Clip(name))
}

// add puts a task into the lists of the home, but not into its queue.
func (h *taskHome) add(t *task) {
	h.tasks[t.number], h.byKey[t.digest] = t, t
	h.weigh(t, len(t.body)+taskOverhead)
	h.timers.Add(t.until, t)
}

// weigh counts bytes of a task.
func (h *taskHome) weigh(t *task, bytes int) {
	h.bytes += int64(bytes)
	if t.stored {
		h.disk += int64(bytes)
	}
}

// bind notes where a task's client hangs now.
func (h *taskHome) bind(t *task, at binding) {
	if at.compare(t.asker) > 0 {
		t.asker = at
	}
}

func (h *taskHome) accept(t *task, ahead int) {
	h.network.Route(t.asker.edge, &api.TaskAccepted{Client: t.key.client, Key: t.key.key, Ahead: uint64(ahead), Left: api.Duration(max(0, t.until-h.Now()))})
}

func (h *taskHome) tellAnswer(t *task) {
	h.network.Route(t.asker.edge, &api.TaskAnswer{
		Client: t.key.client, Attachment: t.asker.attachment, Key: t.key.key, ID: t.id,
		Body: t.answer.body, Code: t.answer.code, Message: t.answer.message,
	})
}

// finish ends a task that goes on, and tells who asked. Who has it in hand is told to
// stop, and keeps it until it says that it is done.
func (h *taskHome) finish(t *task, o outcome) {
	if t.answer != nil || t.gone {
		return
	}
	if t.Queued() {
		t.queue.Drop(t)
	}
	h.weigh(t, o.size()-len(t.body))
	t.answer, t.body, t.keep = &o, nil, h.Lease()+api.Instant(t.ttl) // the request may still be in transit, for as long as a lease
	h.timers.Add(t.keep, t)
	h.countEnd(o.code)
	t.queue.ended++
	t.queue.lately.Count(h.Now())
	if t.stored {
		h.Record(&api.TaskAnsweredRecord{Number: t.number, Until: t.keep, Body: o.body, Code: o.code, Message: o.message})
	}
	if t.holder != nil {
		h.network.Route(t.holder.at.edge, &api.TaskStop{Client: t.holder.client, Attachment: t.holder.at.attachment, Task: t.number})
	}
	h.tellAnswer(t)
}

func (h *taskHome) countEnd(code protocol.Code) {
	switch code {
	case "":
		h.count.Answered++
	case protocol.Expired:
		h.count.Expired++
	case protocol.Cancelled:
		h.count.Cancelled++
	case protocol.Unavailable:
		h.count.Unavailable++
	case protocol.Unknown:
		h.count.Unknown++
	default:
		h.count.Failed++
	}
}

// forget takes a task out that has been answered.
func (h *taskHome) forget(t *task) {
	if t.gone {
		return
	}
	t.gone = true
	h.weigh(t, -t.answer.size()-taskOverhead)
	delete(h.byKey, t.digest)
	delete(h.tasks, t.number)
	h.tombs.Put(t.digest, h.Lease())
	if t.stored {
		h.Record(&api.TaskEndedRecord{Number: t.number})
	}
	*t.answer = outcome{code: t.answer.code}
	h.timers.Tidy(len(h.tasks))
}

// onPoll says what is known of tasks, and sends their answers.
func (h *taskHome) onPoll(from api.BrokerID, m *api.TaskPoll) {
	out := &api.TaskPolled{Client: m.Client, Attachment: m.Attachment}
	for _, key := range m.Keys {
		t := h.byKey[taskKey{m.Client, key}.digest()]
		if t == nil {
			out.Unknown = append(out.Unknown, key)
			if slices.Contains(m.Cancelled, key) {
				h.barred.add(taskKey{m.Client, key}, bar{m.Attachment, h.Lease()})
			}
			continue
		}
		h.bind(t, binding{m.Attachment, from})
		if t.answer == nil && slices.Contains(m.Cancelled, key) {
			h.cancel(t)
			if t.answer != nil {
				continue
			}
		}
		if t.answer != nil {
			h.tellAnswer(t)
		} else {
			out.Waiting = append(out.Waiting, api.TaskWaiting{Key: key, Left: api.Duration(max(0, t.until-h.Now()))})
		}
	}
	if len(out.Waiting)+len(out.Unknown) > 0 {
		h.network.Route(from, out)
	}
}

// onCancel takes a task back that nobody has in hand; who has it is told.
func (h *taskHome) onCancel(m *api.TaskCancel) {
	if t := h.byKey[taskKey{m.Client, m.Key}.digest()]; t != nil && t.answer == nil {
		h.cancel(t)
	}
}

func (h *taskHome) cancel(t *task) {
	switch {
	case t.Queued():
		h.finish(t, outcome{code: protocol.Cancelled, message: "it was cancelled before a server started it"})
	case t.holder != nil && !t.cancelled:
		h.network.Route(t.holder.at.edge, &api.TaskStop{Client: t.holder.client, Attachment: t.holder.at.attachment, Task: t.number})
	}
	t.cancelled = true
}

// onAck forgets a task whose answer its client has.
func (h *taskHome) onAck(m *api.TaskAck) {
	if t := h.byKey[taskKey{m.Client, m.Key}.digest()]; t != nil && t.answer != nil {
		h.forget(t)
	}
}

// onProgress passes on how a task comes on.
func (h *taskHome) onProgress(m *api.TaskProgress) {
	t := h.tasks[m.Task]
	if t == nil || t.answer != nil || t.holder == nil || t.holder.client != m.Client {
		return
	}
	h.network.Route(t.asker.edge, &api.TaskProgress{Asker: t.key.client, Key: t.key.key, ID: t.id, Body: m.Body})
}

// executed takes what has come of a command.
func (h *taskHome) executed(in *api.Executed) {
	t := h.tasks[in.Task]
	if t == nil || t.queue.running != t {
		return
	}
	t.queue.running = nil
	h.finish(t, outcome{in.Body, in.Code, in.Message})
	h.pump(t.queue)
}

// expire ends tasks whose time is over, and forgets answers that were kept for long
// enough.
func (h *taskHome) expire() {
	for h.timers.Len() > 0 && h.timers.Next() <= h.Now() {
		at, due := h.timers.Take()
		t := due.(*task)
		switch {
		case t.gone:
		case t.answer != nil:
			if at >= t.keep {
				h.forget(t)
			}
		case t.queue.running == t: // the runtime ends it
		default:
			why := "no server finished it in time"
			if t.Queued() {
				why = "no server started it in time"
			}
			q := t.queue
			h.finish(t, outcome{code: protocol.Expired, message: why})
			h.tidy(q)
		}
	}
}

func (h *taskHome) due() api.Instant {
	if h.timers.Len() == 0 {
		return api.Never
	}
	return h.timers.Next()
}

// pass takes tasks back from servers that nobody has heard of for three periods.
func (h *taskHome) pass() {
	h.tombs.Expire(h.Now())
	h.barred.expire(h.Now())
	h.releaseDrained()
	if len(h.holders) == 0 {
		return
	}
	for _, client := range base.SortedKeys(h.holders) {
		away := awayPeriods * api.Instant(h.Config.Heartbeat)
		switch s := h.holders[client]; {
		case h.Now()-s.heard >= away:
			h.endHolder(s)
		case h.Now()-s.moved >= away:
			h.endStale(s)
		}
	}
}
