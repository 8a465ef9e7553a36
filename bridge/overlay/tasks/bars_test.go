package tasks

import (
	"strconv"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/env"
	"callboard/subscribe/protocol"
)

// loneBroker is the home of the queue "q", and the edge of one connection of the client "c".
// It keeps the messages that it routes.
type loneBroker struct {
	Network
	tasks      *Tasks
	now        api.Instant
	attachment uint64 // of the connection
	routed     []api.RegistryMessage
	outputs    []api.Output
}

func newLoneBroker() *loneBroker {
	b := &loneBroker{now: 1}
	config := &api.Config{
		ID: "home", Heartbeat: api.Second, Memory: 1 << 30, Disk: 1 << 30,
		Queues: []api.QueueConfig{{Name: "q", Count: 100, Bytes: 1 << 20}},
	}
	b.tasks = New(env.New(config, &api.Stats{}, &b.now, new(bool), &b.outputs, new([]api.Record)), b, nil, b, nil)
	b.tasks.Start()
	return b
}

func (b *loneBroker) Route(_ api.BrokerID, m api.RegistryMessage) { b.routed = append(b.routed, m) }

func (b *loneBroker) Reaches(api.BrokerID) bool { return true }

func (b *loneBroker) ClientOn(api.Conn) (client string, attachment uint64, anonymous, ok bool) {
	return "c", b.attachment, false, true
}

// cancel cancels a task of the client "c" that has not arrived.
func (b *loneBroker) cancel(attachment uint64, key string) {
	keys := []string{key}
	b.tasks.Take("home", &api.TaskPoll{Client: "c", Attachment: attachment, Keys: keys, Cancelled: keys})
	b.routed = nil
}

// wantAnswer sends a request, and fails unless it is refused with a code, or accepted if the code is "".
func (b *loneBroker) wantAnswer(t *testing.T, client string, attachment uint64, key string, want protocol.Code) {
	t.Helper()
	b.routed = nil
	before := len(b.tasks.home.tasks)
	b.tasks.Take("home", &api.TaskRequest{Client: client, Attachment: attachment, Key: key, Queue: "q", Left: api.Second})
	if len(b.routed) != 1 {
		t.Fatalf("request %s of %s got %d answers, want 1", key, client, len(b.routed))
	}
	queued := len(b.tasks.home.tasks) > before
	if queued != (want == "") {
		t.Fatalf("request %s of %s: queued is %v, want the code %q", key, client, queued, want)
	}
	if queued {
		return
	}
	answer, is := b.routed[0].(*api.TaskAnswer)
	if !is || !answer.Refused || answer.Code != want || answer.Attachment != attachment || answer.Key != key {
		t.Fatalf("request %s of %s got %+v, want a refusal with %q", key, client, b.routed[0], want)
	}
}

func (b *loneBroker) wait(periods api.Instant) {
	b.now += periods * api.Instant(api.Second)
	b.tasks.home.pass()
}

func TestBarredRequestIsRefused(t *testing.T) {
	b := newLoneBroker()
	b.cancel(3, "k")
	b.cancel(2, "k") // a late cancellation does not lower the bar
	b.wantAnswer(t, "c", 2, "k", protocol.Conflict)
	b.wantAnswer(t, "c", 2, "another key", "")
	b.wantAnswer(t, "another client", 2, "k", "")
	b.wantAnswer(t, "c", 3, "k", "")
}

func TestBarsAreBounded(t *testing.T) {
	b := newLoneBroker()
	for i := range maxBars {
		b.cancel(2, strconv.Itoa(i))
	}
	b.wantAnswer(t, "c", 1, "before the overflow", "")
	b.wait(1)
	b.cancel(2, "beyond")
	b.cancel(1, "further")
	barred := &b.tasks.home.barred
	if len(barred.byKey) != maxBars || len(barred.byGroup) != 1 {
		t.Fatalf("%d keys and %d groups are barred, want %d and 1", len(barred.byKey), len(barred.byGroup), maxBars)
	}
	for i := range maxBars {
		b.wantAnswer(t, "c", 1, strconv.Itoa(i), protocol.Conflict)
	}
	b.wantAnswer(t, "c", 1, "beyond", protocol.Overloaded)
	b.wantAnswer(t, "c", 2, "of the new connection", "")
	b.wantAnswer(t, "another client", 1, "beyond", "")

	b.wait(api.LeasePeriods - 1) // the keys expire first
	b.wantAnswer(t, "c", 1, "0", protocol.Overloaded)
	b.wantAnswer(t, "c", 1, "beyond", protocol.Overloaded)
	b.wait(1)
	b.wantAnswer(t, "c", 1, "beyond", "")
	if left := len(barred.byKey) + len(barred.byGroup); left > 0 {
		t.Errorf("%d bars are left after a lease", left)
	}
}

func TestBarsOfManyClientsAreBounded(t *testing.T) {
	barred := newBars()
	const clients = maxBars + 4*barGroups
	for i := range clients {
		barred.add(taskKey{strconv.Itoa(i), "k"}, bar{attachment: 2, until: 1})
	}
	if size := len(barred.byKey) + len(barred.byGroup); size > maxBars+barGroups {
		t.Errorf("%d bars, want at most %d", size, maxBars+barGroups)
	}
	for i := range clients {
		key := taskKey{strconv.Itoa(i), "k"}
		if barred.refusal(&api.TaskRequest{Client: key.client, Attachment: 1}, key.digest()) == nil {
			t.Fatalf("the request of client %d is not barred", i)
		}
	}
}

// A client may use a cancelled key again. The refusal of its earlier request must not end the new one.
func TestRefusalReachesOnlyItsConnection(t *testing.T) {
	b := newLoneBroker()
	b.attachment = 2
	b.tasks.Do(&api.RequestTask{Conn: 1, Queue: "q", Key: "k"})
	for attachment, wantReplies := range []int{0, 0, 1} {
		b.tasks.Take("home", &api.TaskAnswer{Client: "c", Attachment: uint64(attachment), Key: "k", Refused: true, Code: protocol.Conflict})
		if len(b.outputs) != wantReplies {
			t.Fatalf("%d replies after the refusal for attachment %d, want %d", len(b.outputs), attachment, wantReplies)
		}
	}
}
