package server

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"callboard/player"
)

// eventRig is a connection without a socket.
type eventRig struct {
	t        *testing.T
	conn     *conn
	outcomes []error
}

func newEventRig(t *testing.T, pull bool) *eventRig {
	c := &conn{server: &Server{cfg: Config{QueueLength: 1024, QueueBytes: 2000 * player.HeaderSize}}}
	c.init()
	c.q.pull = pull
	return &eventRig{t: t, conn: c}
}

func (r *eventRig) addEvents(count int) {
	m := newMessage(player.Header{Addr: player.Addr{Interf: player.InterfaceBlackboard}, Type: player.Data})
	for range count {
		r.conn.deliverEvent(&subscription{opens: 1}, m, func(err error) { r.outcomes = append(r.outcomes, err) })
	}
}

func (r *eventRig) add(typ player.Type, count int) {
	r.conn.push(newMessage(player.Header{Addr: player.Addr{Interf: player.InterfaceLaser}, Type: typ}), count)
}

// expect takes all that is due, and compares its runs of equal messages.
func (r *eventRig) expect(want string) {
	r.t.Helper()
	names := map[player.Type]string{player.Data: "readings", player.Ack: "reply", player.Synch: "synch"}
	var runs []string
	due := r.conn.q.take(nil, 1<<30, true)
	length := 0
	for i, m := range due {
		length++
		if i+1 < len(due) && due[i+1].sig == m.sig {
			continue
		}
		name := names[m.sig.typ()]
		if m.sig.device() == deviceKey(player.InterfaceBlackboard, 0) {
			name = "events"
		}
		runs = append(runs, fmt.Sprint(length, " ", name))
		length = 0
	}
	if got := strings.Join(runs, ", "); got != want {
		r.t.Fatalf("got %q, expected %q", got, want)
	}
}

func TestEventsFitIntoTheQueueOfLibplayerc(t *testing.T) {
	r := newEventRig(t, true)
	r.addEvents(100)
	r.add(player.Data, 2000)
	r.addEvents(200)
	r.add(player.Ack, 1)
	r.expect("1 reply")
	r.conn.q.request()
	r.expect("1024 readings, 256 events, 1 synch")
	r.conn.q.request()
	r.expect("44 events, 1 synch")
	r.add(player.Data, 600)
	r.add(player.Ack, 1)
	r.expect("1 reply")
	r.conn.q.request()
	r.expect("600 readings, 1 synch")
	r.add(player.Data, 2)
	r.add(player.Ack, 1)
	r.expect("2 readings, 1 reply")
}

func TestEventsEndTheirRound(t *testing.T) {
	r := newEventRig(t, true)
	r.addEvents(3)
	r.conn.q.request()
	if sent := r.conn.q.take(nil, 1, false); len(sent) > 0 {
		t.Fatal("the round began to end within a batch")
	}
	r.conn.q.take(nil, 1, true)
	r.add(player.Data, 600)
	r.add(player.Ack, 1)
	r.expect("1 reply, 2 events, 1 synch")
	r.conn.q.request()
	r.expect("600 readings, 1 synch")
}

func TestEventsKeepTheirPlaceInPush(t *testing.T) {
	r := newEventRig(t, false)
	r.add(player.Data, 2)
	r.addEvents(300)
	r.add(player.Data, 3)
	r.expect("2 readings, 300 events, 3 readings")
}

func TestEventsLeaveDuringAnEndlessRound(t *testing.T) {
	r := newEventRig(t, true)
	r.conn.q.request()
	r.addEvents(1)
	for range 3000 {
		r.add(player.Data, 2)
		r.conn.q.take(nil, 1, true)
	}
	if !slices.Equal(r.outcomes, []error{nil}) {
		t.Errorf("got %v, expected one sent event", r.outcomes)
	}
}

func TestEventsThatAreDroppedAreReported(t *testing.T) {
	r := newEventRig(t, true)
	r.addEvents(2001)
	r.conn.q.setRule(ruleKey{-1, -1, -1, -1}, ignore)
	r.addEvents(1)
	r.conn.q.drop(deviceKey(player.InterfaceBlackboard, 0))
	count := len(r.outcomes)
	reasons := slices.Compact(r.outcomes)
	if count != 2002 || !slices.Equal(reasons, []error{errEventNoRoom, errEventIgnored, errEventClosed}) {
		t.Errorf("got %d outcomes: %v", count, reasons)
	}
}
