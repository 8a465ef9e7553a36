//go:build linux

package conformance

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// waysToTake lists what each driver's action take can do.
var waysToTake = map[string][]string{
	"go":              {"leave"},
	"js":              {"leave", "throw", "handler-leave", "handler-throw", "handler-async-throw"},
	"python":          {"leave", "throw"},
	"python-blocking": {"leave", "throw", "poll"},
}

var blockingPython = library{name: "python-blocking", command: func(t testing.TB) *exec.Cmd {
	return pythonCommand(t, "../python/testdata/blocking_driver.py")
}}

const (
	listeningQueue  = 8
	listeningWindow = 12
)

// TestListening mixes the ways to listen, leave, throw and resume. Every number reaches the
// program in order, and is in a gap only if the queue or the broker could not have kept it.
func TestListening(t *testing.T) {
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("CALLBOARD_SEED"), "1"), 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range append(slices.Clone(libraries), blockingPython) {
		t.Run(l.name, func(t *testing.T) {
			t.Parallel()
			t.Logf("CALLBOARD_SEED=%d", seed)
			b := newBroker(t, "a")
			b.up(t)
			m := &listeningModel{
				script: &play{t: t, library: l, brokers: map[string]*broker{"a": b}, kept: map[string]object{}},
				random: rand.New(rand.NewPCG(seed, 0)),
			}
			for round := range 8 {
				if round%2 == 0 { // only a client that has handled nothing can overflow before it listens
					m.script.state = nil
					m.saved = 0
					m.acked = 0
				}
				m.resume()
				m.listen(waysToTake[l.name])
				m.saveAndKill()
			}
		})
	}
}

// numbered is a notification or a gap.
type numbered struct {
	from, to int
	isGap    bool
}

// listeningModel plays a broker, and predicts what a series of processes must get.
type listeningModel struct {
	script *play
	random *rand.Rand
	sent   int
	acked  int // the broker has discarded these
	saved  int

	waiting []numbered
	last    numbered // that the program took
	threw   bool     // on last
}

// say plays one line of a script.
func (m *listeningModel) say(format string, values ...any) {
	line := fmt.Sprintf(format, values...)
	m.script.t.Log(line)
	who, rest := firstWord(line)
	verb, rest := firstWord(rest)
	if err := m.script.play(step{who: who, verb: verb, rest: rest}); err != nil {
		m.script.t.Fatal(err)
	}
}

// sync waits until the library has received all that was sent.
func (m *listeningModel) sync() {
	m.say(`do sync list {"what": "robots"}`)
	m.say(`a < list`)
	m.say(`a > reply {"result": []}`)
	m.say(`result sync`)
}

// resume starts a process, which gets notifications before it listens.
func (m *listeningModel) resume() {
	identity := `"resume": "$state"`
	if m.script.state == nil {
		identity = `"client": "me"`
	}
	m.say(`client {%s, "listen": false, "ack_count": 1, "queue_count": %d}`, identity, listeningQueue)
	m.say(`a accept`)
	m.say(`a < hello`)
	m.say(`a > welcome {"window": %d}`, listeningWindow)
	m.waiting = nil
	m.threw = false
	if m.acked > m.saved {
		m.say(`a > gap {"from": %d, "to": %d}`, m.saved+1, m.acked)
		m.waiting = []numbered{{from: m.saved + 1, to: m.acked, isGap: true}}
	}
	m.sent = max(m.saved, m.acked)
	m.send(1 + m.random.IntN(2*listeningQueue))
	keepsBacklog := m.saved > 0
	if !keepsBacklog && len(m.waiting) > listeningQueue {
		gap := numbered{from: m.waiting[listeningQueue].from, to: m.sent, isGap: true}
		m.waiting = append(m.waiting[:listeningQueue], gap)
	}
}

func (m *listeningModel) send(count int) {
	m.say(`a > notify %d..%d`, m.sent+1, m.sent+count)
	for range count {
		m.sent++
		m.waiting = append(m.waiting, numbered{from: m.sent, to: m.sent})
	}
	m.sync()
}

// listen takes events several times, while more arrive in the pauses.
func (m *listeningModel) listen(ways []string) {
	if len(ways) == 0 {
		m.say(`do listen listen`)
		m.say(`event attached`)
		m.expect(len(m.waiting))
		return
	}
	for turn := 0; turn < 6 && !m.threw; turn++ {
		way := ways[m.random.IntN(len(ways))]
		count := 1 + m.random.IntN(len(m.waiting))
		m.say(`do take take {"count": %d, "way": %q}`, count, way)
		if turn == 0 {
			m.say(`event attached`)
		}
		m.expect(count)
		m.say(`result take`)
		m.threw = strings.HasSuffix(way, "throw")
		if room := listeningQueue - len(m.waiting); room > 0 {
			m.send(1 + m.random.IntN(room))
		}
	}
}

func (m *listeningModel) expect(count int) {
	for _, n := range m.waiting[:count] {
		if n.isGap {
			m.say(`event gap {"from": %d, "to": %d}`, n.from, n.to)
		} else {
			m.say(`event notification {"seq": %d}`, n.to)
		}
		m.last = n
	}
	m.waiting = m.waiting[count:]
}

// saveAndKill checks the saved state. The last event may count as handled, unless it threw.
func (m *listeningModel) saveAndKill() {
	m.say(`do save state`)
	m.say(`result save state`)
	m.saved = int(m.script.state.(object)["num"].(object)["s1"].(float64))
	repeatsLast := m.saved == m.last.from-1
	countsLast := m.saved == m.last.to && !m.threw
	if !repeatsLast && !countsLast {
		m.script.t.Fatalf("the state counts %d as handled; the last event was %+v, threw: %v", m.saved, m.last, m.threw)
	}
	m.say(`kill`)
	m.say(`a gone`)
	m.acked = max(m.acked, int(m.script.brokers["a"].conn.acks["s1"]))
}
