// Package tasks implements work queues. A queue is hosted by one broker, its home
// (home.go). Requesters and servers connect to edges (edge.go). Brokers flood the
// locations of queues (directory.go). The overlay's TASKS.md describes the protocol.
package tasks

import (
	"cmp"
	"strconv"
	"strings"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/env"
	"callboard/subscribe/protocol"
)

// Bounds of what clients may ask for.
const (
	maxKey       = 256     // bytes
	maxAtOnce    = 1000    // tasks of one serve in hand
	maxServes    = 1000    // of one connection
	maxWaits     = 131_072 // tasks of one connection whose answers are awaited
	maxTaskWords = 131_072 // that a hello may list
	maxQueues    = 10_000  // that live at one broker
	maxPassing   = 100_000 // tasks that wait in a passing queue
	maxTTL       = 86_400 * api.Second
	defaultTTL   = 10 * api.Second
	awayPeriods  = 3 // how long a server that is away keeps what it has in hand
)

// wordMark begins the words for tasks, and no key that a client chooses: a hello lists
// both.
const wordMark = "~"

// taskWord returns the lasting word for a task: its number, and where it lives.
func taskWord(number uint64, home api.BrokerID) string {
	var digits [20]byte
	return wordMark + string(strconv.AppendUint(digits[:0], number, 10)) + "." + string(home)
}

// parseTaskWord reads it.
func parseTaskWord(word string) (number uint64, home api.BrokerID, ok bool) {
	rest, marked := strings.CutPrefix(word, wordMark)
	digits, id, found := strings.Cut(rest, ".")
	number, err := strconv.ParseUint(digits, 10, 64)
	return number, api.BrokerID(id), marked && found && err == nil && number > 0 && id != "" && len(id) <= api.MaxID
}

// binding says where a client hangs: what comes of an older one is late.
type binding struct {
	attachment uint64
	edge       api.BrokerID
}

func (b binding) compare(c binding) int {
	return cmp.Or(cmp.Compare(b.attachment, c.attachment), cmp.Compare(b.edge, c.edge))
}

// outcome is how a task ends: Body, or Code and Message of an error.
type outcome struct {
	body    []byte
	code    protocol.Code
	message string
}

func (o *outcome) size() int { return len(o.body) + len(o.message) }

// Tasks are all that a broker has to do with tasks.
type Tasks struct {
	directory *queueDirectory
	home      *taskHome
	edge      *taskEdge
}

// New returns the task protocol of one broker.
func New(s env.Env, edge Edge, source Source, network Network, registry Registry) *Tasks {
	t := &Tasks{
		directory: &queueDirectory{Env: s, network: network, heard: map[api.BrokerID]*heardQueues{}, places: map[string]queuePlace{}},
		home:      newTaskHome(s, source, network, registry),
		edge:      newTaskEdge(s, edge, source, network, registry),
	}
	t.directory.home, t.home.directory, t.edge.directory, t.edge.home = t.home, t.directory, t.directory, t.home
	return t
}

// Restore replays a stored record, before Start.
func (t *Tasks) Restore(r api.Record) { t.home.restore(r) }

// Start declares the configured queues and resumes the restored tasks.
func (t *Tasks) Start() { t.home.start() }

// Rerouted notes that the set of reachable brokers may have changed.
func (t *Tasks) Rerouted() { t.directory.moved() }

// Take takes what other brokers, or this one, say of tasks.
func (t *Tasks) Take(from api.BrokerID, m api.RegistryMessage) {
	switch m := m.(type) {
	case *api.TaskRequest:
		t.home.onRequest(from, m)
	case *api.TaskPoll:
		t.home.onPoll(from, m)
	case *api.TaskCancel:
		t.home.onCancel(m)
	case *api.TaskAck:
		t.home.onAck(m)
	case *api.TaskServing:
		t.home.onServing(from, m)
	case *api.TaskDone:
		t.home.onDone(from, m)
	case *api.TaskRenew:
		t.edge.onRenew(m)
	case *api.TaskAccepted:
		t.edge.onAccepted(from, m)
	case *api.TaskAnswer:
		t.edge.onAnswer(from, m)
	case *api.TaskPolled:
		t.edge.onPolled(from, m)
	case *api.TaskGive:
		t.edge.onGive(from, m)
	case *api.TaskTaken:
		t.edge.onTaken(from, m)
	case *api.TaskStop:
		t.edge.onStop(from, m)
	case *api.TaskProgress:
		if m.Asker == "" {
			t.home.onProgress(m)
		} else {
			t.edge.onProgress(m)
		}
	}
}

// Hear takes what a broker says of its queues.
func (t *Tasks) Hear(from api.BrokerID, m *api.QueuesMessage) { t.directory.hear(from, m) }

// LinkUp tells a new neighbour all queues that are known.
func (t *Tasks) LinkUp(neighbour api.BrokerID) { t.directory.linkUp(neighbour) }

// Do takes what clients say of tasks, and the runtime of commands.
func (t *Tasks) Do(in api.Input) {
	switch in := in.(type) {
	case *api.Hello:
		t.edge.hello(in)
	case *api.Disconnected:
		t.edge.disconnected(in.Conn, in.Closed || in.Goodbye)
	case *api.Serve:
		t.edge.serve(in)
	case *api.Unserve:
		t.edge.unserve(in)
	case *api.RequestTask:
		t.edge.request(in)
	case *api.CancelTask:
		t.edge.cancel(in)
	case *api.DoneTask:
		t.edge.done(in)
	case *api.ProgressTask:
		t.edge.progress(in)
	case *api.AckTask:
		t.edge.ack(in)
	case *api.Reconfigure:
		t.home.reconfigure()
	case *api.Executed:
		t.home.executed(in)
	}
}

// Pass does what a period asks for.
func (t *Tasks) Pass() {
	t.home.pass()
	t.edge.pass()
	t.directory.pass()
}

// EndStep does what is due, and tells what is new.
func (t *Tasks) EndStep() {
	t.home.expire()
	t.directory.endStep()
	t.edge.endStep()
}

// Due is when that is to be done next.
func (t *Tasks) Due() api.Instant { return min(t.home.due(), t.directory.due()) }
