package sendqueue

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

func keyOf(client string) api.Key { return api.Key{Client: client, Source: "b1"} }

func sizeOf(m api.Message) int {
	if routed, isRouted := m.(*api.RoutedMessage); isRouted {
		if request, isRequest := routed.Body.(*api.TaskRequest); isRequest {
			return headerBytes + len(request.Body)
		}
	}
	return headerBytes
}

func routed(body api.RegistryMessage) api.Message {
	return &api.RoutedMessage{From: "b1", To: "b2", Body: body}
}

// scan returns a notification of 2 kB for some clients. Those named "viewer…" keep the latest.
func scan(robot string, seq uint64, clients ...string) *api.NotifyMessage {
	m := &api.NotifyMessage{Reading: &api.Reading{Robot: robot, JSON: make([]byte, 1900)}}
	for _, client := range clients {
		isLatest := strings.HasPrefix(client, "viewer")
		m.Hits = append(m.Hits, api.KeyHit{Key: keyOf(client), Seq: seq, Names: []protocol.Matched{{ID: "a"}}, IsReplaceable: isLatest})
	}
	return m
}

func replay(client string, from, to uint64) *api.ReplayMessage {
	m := &api.ReplayMessage{Key: keyOf(client)}
	for seq := from; seq <= to; seq++ {
		m.Items = append(m.Items, api.Item{Kind: api.ItemNotification, From: seq, To: seq, Reading: scan("r0", seq).Reading})
	}
	return m
}

func fetchForSource(client string) *api.FetchMessage {
	key := keyOf(client)
	return &api.FetchMessage{Key: key, Epoch: api.Epoch{Edge: key.Source}}
}

func describe(message api.Message) (words []string) {
	switch m := message.(type) {
	case *api.NotifyMessage:
		var hits []string
		for _, hit := range m.Hits {
			hits = append(hits, fmt.Sprint(hit.Key.Client, "#", hit.Seq))
		}
		return []string{strings.Join(hits, "+")}
	case *api.ReplayMessage:
		for _, item := range m.Items {
			if item.IsReplaced {
				words = append(words, fmt.Sprintf("%s skips %d-%d", m.Key.Client, item.From, item.To))
			} else {
				words = append(words, fmt.Sprint(m.Key.Client, "#", item.To))
			}
		}
		return words
	case *api.HeadMessage:
		return []string{fmt.Sprint(m.Key.Client, " expects ", m.Last)}
	case *api.RoutedMessage:
		return []string{reflect.TypeOf(m.Body).Elem().Name()}
	}
	return []string{reflect.TypeOf(message).Elem().Name()}
}

func take(t *testing.T, q *Queue, bytes int) Round {
	t.Helper()
	round, err := q.Take(bytes)
	if err != nil {
		t.Fatal(err)
	}
	return round
}

func TestOrder(t *testing.T) {
	away := routed(&api.Robots{Version: 2, Robots: []api.Availability{{Robot: "r0"}}})
	task := func(left api.Duration) api.Message {
		return routed(&api.TaskRequest{Client: "a", Key: "k", Left: left, Body: make([]byte, 50_000)})
	}
	twoSessions := func(seq uint64) api.Message {
		m := scan("r0", seq, "a", "viewer", "viewer")
		m.Hits[2].Key.Session.Revision = 2
		return m
	}
	for name, c := range map[string]struct {
		added []api.Message
		want  string
	}{
		"clients take turns": {[]api.Message{replay("a", 1, 3), replay("b", 1, 2), scan("r0", 1, "c")}, "a#1, b#1, c#1, a#2, b#2, a#3"},
		"calls and poses go first": {
			[]api.Message{replay("a", 1, 2), routed(&api.Call{}), scan(PosesRobot, 1, "rules"), scan(PosesRobot, 2, "rules"), &api.LinkState{}},
			"LinkState, Call, rules#1, rules#2, a#1, a#2",
		},
		"a reading crosses once": {[]api.Message{scan("r0", 1, "a", "b"), scan("r0", 2, "a", "b")}, "a#1+b#1, b#2+a#2"},
		"the latest replaces others": {
			[]api.Message{scan("r0", 1, "viewer"), scan("r0", 2, "viewer"), scan("r0", 3, "viewer")}, "viewer skips 1-2, viewer#3",
		},
		"a replay repeats nothing that waits": {[]api.Message{replay("a", 2, 3), replay("a", 1, 4)}, "a#2, a#3, a#1, a#4"},
		"unless the route has changed": {
			[]api.Message{replay("a", 1, 1), &api.FetchMessage{Key: keyOf("a")}, replay("a", 1, 1)}, "a#1, FetchMessage, a#1",
		},
		"a move to the source drops the key's backlog": {
			[]api.Message{replay("a", 2, 3), scan("r0", 4, "a", "b"), fetchForSource("a"), replay("a", 1, 2)}, "FetchMessage, a#1, b#4, a#2",
		},
		"and its latest readings": {
			[]api.Message{scan("r0", 1, "viewer"), scan("r0", 2, "viewer"), fetchForSource("viewer"), scan("r0", 3, "viewer")}, "FetchMessage, viewer#3",
		},
		"but not the rest of a key that has ended": {
			[]api.Message{replay("a", 1, 1), &api.GoneMessage{Key: keyOf("a")}, fetchForSource("a")}, "a#1, GoneMessage, FetchMessage",
		},
		"a roster announces what it overtakes": {[]api.Message{replay("a", 1, 2), away, away}, "a expects 2, Robots, Robots, a#1, a#2"},
		"two sessions of one client":           {[]api.Message{twoSessions(1), twoSessions(2)}, "a#1+viewer#1, viewer#1, a#2+viewer#2, viewer#2"},
		"a barrier follows subscriptions, but no backlog": {
			[]api.Message{
				routed(&api.CallAnswer{Body: []byte{BarrierMark}}), replay("a", 1, 4), replay("b", 1, 2), &api.SubscribeMessage{Key: keyOf("b")},
				routed(&api.Call{Body: []byte{BarrierMark}}),
			},
			"CallAnswer, b#1, a#1, b#2, SubscribeMessage, Call, a#2, a#3, a#4",
		},
		"a long task waits once": {[]api.Message{task(2), task(1)}, "TaskRequest"},
	} {
		q := New(Config{Size: sizeOf})
		q.Add(c.added, 0)
		var got []string
		for !q.IsEmpty() {
			for _, m := range take(t, q, 1).Messages {
				got = append(got, describe(m)...)
			}
		}
		if diff := cmp.Diff(c.want, strings.Join(got, ", ")); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestPosesStarveNoClient(t *testing.T) {
	q := New(Config{Size: sizeOf})
	for seq := range uint64(1000) {
		q.Add([]api.Message{scan(PosesRobot, seq+1, "rules")}, 0)
	}
	q.Add([]api.Message{scan("r0", 1, "a")}, 0)
	for range 6 {
		if slices.Contains(describe(take(t, q, 1).Messages[0]), "a#1") {
			return
		}
	}
	t.Error("the alarm has waited for 6 batches of poses")
}

func TestStrippingKeepsTheOtherFields(t *testing.T) {
	whole := &api.Reading{}
	for field, value := range reflect.ValueOf(whole).Elem().Fields() {
		switch {
		case !field.IsExported():
		case value.CanInt():
			value.SetInt(1)
		case value.CanUint():
			value.SetUint(1)
		case value.CanFloat():
			value.SetFloat(1)
		default:
			value.Set(reflect.ValueOf("x").Convert(field.Type))
		}
	}
	stripped := parts{hasMessages: true}.of(whole)
	whole.JSON = nil
	if !reflect.DeepEqual(stripped, whole) {
		t.Errorf("got %+v, want %+v", stripped, whole)
	}
}

// receiver checks that each client's numbers arrive once and in order.
type receiver struct {
	*testing.T
	last     map[string]uint64
	replaced map[string]bool // the client's last number
}

func (r *receiver) take(message api.Message) {
	switch m := message.(type) {
	case *api.NotifyMessage:
		for _, hit := range m.Hits {
			r.takeNumbers(hit.Key.Client, hit.Seq, hit.Seq, false)
		}
	case *api.ReplayMessage:
		for _, item := range m.Items {
			r.takeNumbers(m.Key.Client, item.From, item.To, item.IsReplaced)
		}
	}
}

func (r *receiver) takeNumbers(client string, from, to uint64, isReplaced bool) {
	if from != r.last[client]+1 || isReplaced && !strings.HasPrefix(client, "viewer") {
		r.Fatalf("%s gets %d to %d after %d, replaced: %v", client, from, to, r.last[client], isReplaced)
	}
	r.last[client] = to
	r.replaced[client] = isReplaced
}

func TestRandomTrafficKeepsEachSequence(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		var long []api.Message // by transfer
		encode := func(m api.Message) ([]byte, error) {
			long = append(long, m)
			return make([]byte, 5000), nil
		}
		q := New(Config{Size: sizeOf, Encode: encode})
		r := &receiver{T: t, last: map[string]uint64{}, replaced: map[string]bool{}}
		given := map[string]uint64{}
		for step := 0; step < 200 || !q.IsEmpty(); step++ {
			if step < 200 && random.IntN(3) > 0 {
				q.Add([]api.Message{randomScan(random, given)}, 0)
			}
			if q.IsEmpty() || random.IntN(2) == 0 {
				continue
			}
			round := take(t, q, 1<<random.IntN(14))
			for _, m := range round.Messages {
				r.take(m)
			}
			if f := round.Fragment; f != nil && f.IsLast {
				r.take(long[f.Transfer-1])
			}
		}
		for client, last := range given {
			if r.last[client] != last || r.replaced[client] {
				t.Fatalf("seed %d: %s has had %d of %d, replaced: %v", seed, client, r.last[client], last, r.replaced[client])
			}
		}
		if q.Bytes() != 0 {
			t.Fatalf("seed %d: the empty queue holds %d bytes", seed, q.Bytes())
		}
	}
}

func randomScan(random *rand.Rand, given map[string]uint64) api.Message {
	clients := []string{"a", "b", "viewer1", "viewer2"}
	random.Shuffle(len(clients), reflect.Swapper(clients))
	m := scan(fmt.Sprint("r", random.IntN(3)), 0, clients[random.IntN(len(clients)):]...)
	m.Reading.JSON = make([]byte, 1+random.IntN(5000))
	for i := range m.Hits {
		client := m.Hits[i].Key.Client
		given[client]++
		m.Hits[i].Seq = given[client]
	}
	return m
}

func TestAbandonedAnswersDoNotPileUp(t *testing.T) {
	q := New(Config{Size: func(api.Message) int { return 50_000 }})
	for second := range time.Duration(100) {
		q.Add([]api.Message{routed(&api.CallAnswer{})}, second*time.Second)
	}
	if q.Len() != 31 {
		t.Errorf("%d answers wait, want those of the last 30 s", q.Len())
	}
}

func TestGoneProtectsOnlyTheNotificationsBeforeIt(t *testing.T) {
	const maxBytes = 300_000
	for _, flooded := range []string{"ended", "other"} {
		q := New(Config{Size: sizeOf, MaxBytes: maxBytes})
		q.Add([]api.Message{replay("ended", 1, 100), &api.GoneMessage{Key: keyOf("ended")}}, 0)
		for seq := range uint64(500) {
			m := scan("r0", seq+1, flooded)
			m.Hits[0].Key.Stamp++
			q.Add([]api.Message{m}, 0)
		}
		if q.Bytes() > maxBytes {
			t.Errorf("%s: %d bytes wait, want at most %d", flooded, q.Bytes(), maxBytes)
		}
		var sent []string
		for !q.IsEmpty() {
			for _, m := range take(t, q, maxBytes).Messages {
				sent = append(sent, describe(m)...)
			}
		}
		gone := slices.Index(sent, "GoneMessage")
		for seq := 1; seq <= 100; seq++ {
			if !slices.Contains(sent[:gone], fmt.Sprint("ended#", seq)) {
				t.Fatalf("%s: notification %d was not sent before its key ended", flooded, seq)
			}
		}
	}
}

func TestLastReplayOfAKeyIsNotCut(t *testing.T) {
	q := New(Config{Size: sizeOf, MaxBytes: 100_000})
	q.Add([]api.Message{replay("ended", 1, 100), &api.GoneMessage{Key: keyOf("ended")}}, 0)
	if q.Len() != 101 {
		t.Errorf("%d entries wait, want the whole replay and its end", q.Len())
	}
}
