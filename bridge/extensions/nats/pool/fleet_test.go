package pool

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"testing"

	"callboard/bridge/config"
	"callboard/bridge/extensions/nats/natsconn"
	"callboard/internal/clock"
	"callboard/internal/metric"

	"pgregory.net/rapid"
)

// world is members that share one board, and take turns in any order.
type world struct {
	t       *rapid.T
	board   *Board
	members map[string]*Member
	readers map[string]string // by address
	turns   map[string]uint64
	moves   int
}

// reader is a broker of it. No two that live read one server.
type reader struct {
	*world
	id string
}

func (r reader) Add(shares []Share) error {
	for _, s := range shares {
		if other := r.readers[s.Address]; r.members[other] != nil || s.Turn <= r.turns[s.Address] {
			r.t.Fatalf("%s reads %s in turn %d, and %q in turn %d", r.id, s.Address, s.Turn, other, r.turns[s.Address])
		}
		r.readers[s.Address], r.turns[s.Address] = r.id, s.Turn
		r.moves++
	}
	return nil
}

func (r reader) Remove(addresses []string) {
	for _, address := range addresses {
		delete(r.readers, address)
	}
}

func newWorld(t *rapid.T, sizes []int) *world {
	w := &world{t: t, board: newBoard(), members: map[string]*Member{}, readers: map[string]string{}, turns: map[string]uint64{}}
	for i, size := range sizes {
		p := config.Player{Address: fmt.Sprint("lab:", 1+i), Robots: map[string][]string{}}
		for k := range size {
			p.Robots[fmt.Sprintf("r%d-%d", i, k)] = []string{fmt.Sprint("laser:", k)}
		}
		w.put(playerKey+natsconn.Key(p.Address), p)
	}
	return w
}

func (w *world) put(key string, value any) {
	text, _ := json.Marshal(value)
	w.board.take(key, text, w.board.revision+1)
}

func (w *world) join(id string, own ...config.Player) {
	m := New(Config{Broker: id, Own: own, Reader: reader{w, id}, Clock: clock.New(), Metrics: metric.New(), Logger: slog.New(slog.DiscardHandler)})
	m.board, w.members[id] = w.board, m
}

// settle lets members plan and write until nothing is left to do. Others plan while some
// writes of a plan are done. It returns the robots of each broker, the fewest first.
func (w *world) settle() []int {
	ids, plans := slices.Sorted(maps.Keys(w.members)), map[string]map[string]claim{}
	for rounds, busy := 0, true; busy; rounds++ {
		if busy = false; rounds > 1000 {
			w.t.Fatal("it does not settle")
		}
		for _, id := range rapid.Permutation(ids).Draw(w.t, "order") {
			if m := w.members[id]; len(plans[id]) == 0 {
				plans[id] = m.changes(ids)
				m.read(plans[id])
			}
			keys := slices.Sorted(maps.Keys(plans[id]))
			for _, key := range keys[:min(len(keys), rapid.IntRange(1, 20).Draw(w.t, "writes"))] {
				if c := plans[id][key]; c.revision == w.board.claims[key].revision {
					w.put(claimKey+key, c)
				}
				delete(plans[id], key)
				busy = true
			}
		}
	}
	loads := make([]int, len(ids))
	for i, id := range ids {
		for _, s := range w.members[id].reads {
			loads[i] += len(s.Robots)
		}
	}
	slices.Sort(loads)
	return loads
}

// TestShares: as brokers come and die every server is read by one, and shares differ by no
// more than the largest server. With one robot a server only those move that must.
func TestShares(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		largest, count := rapid.SampledFrom([]int{1, 9}).Draw(t, "largest"), rapid.IntRange(1, 60).Draw(t, "servers")
		w := newWorld(t, rapid.SliceOfN(rapid.IntRange(1, largest), count, count).Draw(t, "robots"))
		for range 10 {
			id, must := fmt.Sprint("b", rapid.IntRange(1, 6).Draw(t, "broker")), 0
			if m := w.members[id]; m == nil {
				w.join(id)
				must = count / len(w.members)
			} else if len(w.members) > 1 {
				delete(w.members, id)
				must = len(m.reads)
			}
			w.moves = 0
			loads, read := w.settle(), 0
			for _, m := range w.members {
				read += len(m.reads)
			}
			if read != count || loads[len(loads)-1]-loads[0] > largest || largest == 1 && w.moves != must {
				t.Fatalf("%d of %d servers are read, shares are %v, %d moves of which %d were needed", read, count, loads, w.moves, must)
			}
		}
	})
}

// TestConfigured: what a broker's own configuration lists is not the fleet's, also while
// that broker is dead; it is again when the broker runs without it (E5).
func TestConfigured(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(t, []int{1, 1, 1})
		expect := func(reads int) {
			if w.settle(); len(w.readers) != reads {
				t.Fatalf("the fleet reads %v; expected %d", w.readers, reads)
			}
		}
		w.join("b1")
		expect(3)
		w.join("b2", config.Player{Address: "lab:1", Robot: "x"}, config.Player{Address: "localhost:2", Robot: "r1-0"})
		expect(1)
		delete(w.members, "b2")
		expect(1)
		w.join("b2")
		expect(3)
	})
}

// TestPulse: a broker is dead by own beats that the board has come to, and by nothing else.
func TestPulse(t *testing.T) {
	board, p := newBoard(), pulse{}
	beat := func(id string) uint64 {
		board.take(brokerKey+id, []byte(id), board.revision+1)
		return board.revision
	}
	expect := func(when string, ids ...string) {
		if got := p.living("b1"); !slices.Equal(got, ids) {
			t.Errorf("%s %v live; expected %v", when, got, ids)
		}
	}
	beat("b2")
	for range deadAfter {
		p.take(board, beat("b1"))
	}
	for i := range uint64(100) {
		p.take(board, board.revision+i)
	}
	expect("while nothing new can be read", "b1", "b2")
	p.take(board, beat("b1"))
	expect("a beat later", "b1")
	beat("b2")
	p.take(board, beat("b1"))
	expect("when it is heard again", "b1", "b2")
}

// FuzzBoard: whatever a bucket has, nothing panics, and only a right server is claimed.
func FuzzBoard(f *testing.F) {
	f.Add("lab=3A1", []byte(`{"address":"lab:1","robots":{"r0":["laser:0"]},"simulation":{"address":"lab:2"}}`), []byte(`{"broker":"b2","turn":7}`))
	f.Add("lab=3A1", []byte(`{"address":"lab:1"}`), []byte(`{"broker":"b2","turn":18446744073709551615}`))
	f.Add("lab", []byte(`{"address":"lab","robots":{}}`), []byte(`[]`))
	f.Fuzz(func(t *testing.T, key string, server, claimed []byte) {
		w := newWorld(nil, nil)
		w.board.take(playerKey+key, server, 1)
		w.board.take(claimKey+key, claimed, 2)
		w.join("b1")
		for _, c := range w.members["b1"].changes([]string{"b1"}) {
			if s := w.board.Servers()[0]; s.State == Invalid || len(s.Robots) == 0 || c.Turn == 0 {
				t.Fatalf("%+v is claimed as %+v", s, c)
			}
		}
	})
}
