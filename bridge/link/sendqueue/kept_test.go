package sendqueue

import (
	"math/rand/v2"
	"strings"
	"testing"

	"callboard/bridge/overlay/api"
)

// keepingLink joins a queue to a Receiver, and counts how often each reading crosses.
type keepingLink struct {
	*testing.T
	queue     *Queue
	receiver  *Receiver
	long      []api.Message // by transfer
	crossings map[*api.Reading]int
}

func newKeepingLink(t *testing.T, keptBytes int) *keepingLink {
	l := &keepingLink{T: t, receiver: NewReceiver(keptBytes), crossings: map[*api.Reading]int{}}
	encode := func(m api.Message) ([]byte, error) {
		l.long = append(l.long, m)
		return make([]byte, 5000), nil
	}
	l.queue = New(Config{Size: sizeOf, Encode: encode, KeptBytes: keptBytes})
	return l
}

func readingsIn(message api.Message) (readings []*api.Reading) {
	switch m := message.(type) {
	case *api.KeptMessage:
		return []*api.Reading{m.Reading}
	case *api.NotifyMessage:
		return []*api.Reading{m.Reading}
	case *api.ReplayMessage:
		for _, item := range m.Items {
			readings = append(readings, item.Reading)
		}
	}
	return readings
}

// send returns the messages that arrive with the next round.
func (l *keepingLink) send(bytes int) []api.Message {
	round := take(l.T, l.queue, bytes)
	if f := round.Fragment; f != nil && f.IsLast {
		round.Messages = append(round.Messages, l.long[f.Transfer-1])
	}
	for _, m := range round.Messages {
		for _, reading := range readingsIn(m) {
			l.crossings[reading]++
		}
	}
	delete(l.crossings, nil)
	messages, err := l.receiver.Restore(round.Messages)
	if err != nil {
		l.Fatal(err)
	}
	return messages
}

func TestEachReadingCrossesOnce(t *testing.T) {
	const ample = 1 << 30
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		room := []int{ample, 10_000}[seed%2]
		link := newKeepingLink(t, room)
		r := &receiver{T: t, last: map[string]uint64{}, replaced: map[string]bool{}}
		given := map[string]uint64{}
		readingOf := map[api.Key]map[uint64]*api.Reading{keyOf("a"): {}, keyOf("b"): {}, keyOf("viewer1"): {}, keyOf("viewer2"): {}}
		for step := 0; step < 200 || !link.queue.IsEmpty(); step++ {
			if step < 200 && random.IntN(3) > 0 {
				m := randomScan(random, given).(*api.NotifyMessage)
				for _, hit := range m.Hits {
					readingOf[hit.Key][hit.Seq] = m.Reading
				}
				link.queue.Add([]api.Message{m}, 0)
			}
			if link.queue.IsEmpty() || random.IntN(2) == 0 {
				continue
			}
			for _, message := range link.send(1 << random.IntN(14)) {
				r.take(message)
				if m, isNotify := message.(*api.NotifyMessage); isNotify && m.Reading != readingOf[m.Hits[0].Key][m.Hits[0].Seq] {
					t.Fatalf("seed %d: %v has another notification's reading", seed, describe(m))
				}
			}
		}
		for client, last := range given {
			if r.last[client] != last {
				t.Fatalf("seed %d: %s has had %d of %d", seed, client, r.last[client], last)
			}
		}
		for _, count := range link.crossings {
			if count > 1 && room == ample {
				t.Fatalf("seed %d: a reading has crossed %d times", seed, count)
			}
		}
		if link.receiver.bytes != 0 || link.queue.usage.keeper.room != room || len(link.queue.usage.readings) != 0 {
			t.Fatalf("seed %d: the idle link keeps %d bytes", seed, link.receiver.bytes)
		}
	}
}

func TestReplaysShareTheirReadings(t *testing.T) {
	link := newKeepingLink(t, 1<<20)
	first := replay("a", 1, 3)
	second := &api.ReplayMessage{Key: keyOf("b"), Items: first.Items[1:]}
	link.queue.Add([]api.Message{first, second}, 0)
	var arrived []string
	for !link.queue.IsEmpty() {
		for _, m := range link.send(1) {
			arrived = append(arrived, describe(m)...)
			if item := m.(*api.ReplayMessage).Items[0]; item.Reading != first.Items[item.To-1].Reading {
				t.Errorf("%v has another notification's reading", describe(m))
			}
		}
	}
	if len(arrived) != 5 {
		t.Errorf("%v arrived, want five notifications", arrived)
	}
	for _, item := range first.Items {
		if count := link.crossings[item.Reading]; count != 1 {
			t.Errorf("reading %d has crossed %d times", item.To, count)
		}
	}
}

func TestReceiverRefuses(t *testing.T) {
	keep := func(number uint64) api.Message {
		return &api.KeptMessage{Number: number, Reading: &api.Reading{JSON: make([]byte, 1000)}}
	}
	release := &api.ReleaseMessage{Numbers: []uint64{1}}
	for want, messages := range map[string][]api.Message{
		"referred to the reading 1": {keep(1), release, &api.KeptMessage{Number: 1}},
		"kept reading 1 again":      {keep(1), keep(1)},
		"over 3000 bytes":           {keep(1), keep(2), keep(3)},
		"released the reading 1":    {release},
	} {
		if _, err := NewReceiver(3000).Restore(messages); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
