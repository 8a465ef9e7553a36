//go:build unix

package bridge_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/benchtest"
	callboard "callboard/clients/go"
	"callboard/sim/simtest"
	"callboard/subscribe/protocol"
)

// twins are a pair of brokers as processes, with a witness or none, and one robot
// that both read.
type twins struct {
	t        testing.TB
	files    [2]string
	sides    [2]*benchtest.Process
	listens  [2]string
	gateways [2]string
	witness  *benchtest.Process // nil: none
	robot    string             // address of its Player server
}

// newTwins starts a pair and its witness, and waits until it is in step.
func newTwins(t *testing.T, witness bool) *twins {
	t.Helper()
	return newTwinsAt(t, witness, simtest.Wander(t, 5, "r0")[0])
}

// newTwinsAt is newTwins for the Player server at an address.
func newTwinsAt(t testing.TB, witness bool, robot string) *twins {
	t.Helper()
	return newTwinsWith(t, witness, robot, "", "")
}

// newTwinsWith appends tables to the configurations of the sides and of the witness.
func newTwinsWith(t testing.TB, witness bool, robot, sideTables, witnessTables string) *twins {
	t.Helper()
	dir := t.TempDir()
	w := &twins{t: t, robot: robot, listens: [2]string{freeAddress(t), freeAddress(t)}}
	w.gateways = [2]string{freeAddress(t), freeAddress(t)}
	inner := [2]string{freeAddress(t), freeAddress(t)}
	linked := [2]string{freeAddress(t), freeAddress(t)}
	links, more, standby := freeAddress(t), "", ""
	if witness {
		text := fmt.Sprintf("[broker]\nid = \"a\"\nlisten = %q\nlinks = %q\ndata = \"witness\"\n[beacon]\nannounce = false\n[registry]\nbroker = \"a\"\n[[neighbour]]\nid = \"p\"\naddress = %q\nothers = [%q]\n", freeAddress(t), links, linked[0], linked[1])
		w.witness = startProcess(t, w.write(dir, "witness.toml", text+witnessTables))
		more, standby = fmt.Sprintf("[registry]\nbroker = \"a\"\n[[neighbour]]\nid = \"a\"\naddress = %q\n", links), "witness = \"a\"\n"
	}
	for i, side := range []string{"A", "B"} {
		text := fmt.Sprintf("[broker]\nid = \"p\"\nlisten = %q\ndata = \"data%s\"\nheartbeat = 0.2\nlinks = %[9]q\n[beacon]\nannounce = false\n[[player]]\naddress = %[3]q\nrobot = \"r0\"\n%s[standby]\nside = %[2]q\ninner = [%[5]q, %[6]q]\nouter = %[7]q\nheartbeat = 0.1\n%[8]s",
			w.listens[i], side, robot, more, inner[i], inner[1-i], w.listens[1-i], standby, linked[i])
		w.files[i] = w.write(dir, side+".toml", text+sideTables+fmt.Sprintf("[gateway]\nlisten = %q\n", w.gateways[i]))
		w.sides[i] = startProcess(t, w.files[i])
	}
	return w
}

func (w *twins) write(dir, name, text string) string {
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		w.t.Fatal(err)
	}
	return path
}

// inStep waits until the pair is, and returns which side is active.
func (w *twins) inStep(ctx context.Context) int {
	w.t.Helper()
	again := time.NewTicker(10 * time.Millisecond)
	defer again.Stop()
	for {
		one, other := w.standing(0), w.standing(1)
		if one.InStep && other.InStep && one.Active != other.Active && one.Term == other.Term && (w.witness == nil || one.Answers && other.Answers) {
			if one.Active {
				return 0
			}
			return 1
		}
		select {
		case <-again.C:
		case <-ctx.Done():
			w.t.Fatalf("the pair does not come in step: %+v, %+v", one, other)
		}
	}
}

// standing asks how a side stands.
func (w *twins) standing(side int) (s bridge.Standing) {
	r, err := http.Get(w.sides[side].URL + "/api/standby")
	if err != nil {
		return s
	}
	defer r.Body.Close()
	if err := json.NewDecoder(r.Body).Decode(&s); err != nil {
		w.t.Fatalf("/api/standby: %v", err)
	}
	return s
}

// lose has the pair lose its active side in a way, and returns what makes it whole
// again.
func (w *twins) lose(way string, i int) (mend func()) {
	w.t.Helper()
	again := func() { w.sides[i] = startProcess(w.t, w.files[i]) }
	switch way {
	case "killed":
		w.sides[i].Kill()
		return again
	case "ended":
		w.sides[i].End()
		return again
	case "switched":
		r, err := http.Post(w.sides[i].URL+"/api/standby/switch", "", nil)
		if err != nil {
			w.t.Fatal(err)
		}
		if r.Body.Close(); r.StatusCode != http.StatusOK {
			w.t.Fatalf("switch: %s", r.Status)
		}
		return func() {}
	}
	if err := w.sides[i].Signal(syscall.SIGSTOP); err != nil {
		w.t.Fatal(err)
	}
	return func() {
		if err := w.sides[i].Signal(syscall.SIGCONT); err != nil {
			w.t.Fatal(err)
		}
	}
}

// TestPair has a pair lose its active side, killed, ended, switched over or frozen,
// while notifications flow: the program goes on at the other side, and its one
// sequence goes on without a gap, a double or a fault.
func TestPair(t *testing.T) {
	for _, witness := range []bool{true, false} {
		t.Run(fmt.Sprintf("witness %v", witness), func(t *testing.T) {
			w := newTwins(t, witness)
			ctx, cancel := context.WithTimeout(context.Background(), 4*patience)
			defer cancel()
			w.inStep(ctx)
			urls := []string{"ws://" + w.listens[0] + "/ws", "ws://" + w.listens[1] + "/ws"}
			c, err := callboard.Dial(ctx, callboard.Config{
				Brokers: urls, Client: "c1", BackoffMax: 200 * time.Millisecond,
				Choose: func(current string, _ []callboard.Broker) []string { // not the witness, which is a broker of the network, too
					if current != "" {
						return []string{current}
					}
					return urls
				},
			})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			subscribe(t, c, protocol.Subscription{ID: "a", Condition: "position.x > -1000"})
			h := &program{t: t, c: c}
			for _, way := range []string{"killed", "switched", "frozen", "ended", "killed", "frozen"} {
				h.more(ctx, 20)
				i := w.inStep(ctx)
				began, mend := time.Now(), w.lose(way, i)
				if h.at(ctx, urls[1-i], 3*time.Second) {
					h.more(ctx, 1)
					t.Logf("%s: side %d goes on after %v", way, 1-i, time.Since(began).Round(time.Millisecond))
				} else if witness {
					t.Errorf("%s: side %d does not go on", way, 1-i)
				} else { // it stood still itself meanwhile, and does not know
					t.Logf("%s: side %d waits", way, 1-i)
				}
				mend()
			}
			h.more(ctx, 20)
			w.inStep(ctx)
		})
	}
}

// TestPairCommands: commands are the active's alone. The standby's gateway serves nobody, and an
// active that cannot know whether it still is holds commands back.
func TestPairCommands(t *testing.T) {
	w := newTwins(t, true)
	ctx, cancel := context.WithTimeout(context.Background(), 4*patience)
	defer cancel()
	for {
		i := w.inStep(ctx)
		before := w.standing(i)
		c, err := callboard.Dial(ctx, callboard.Config{Brokers: []string{w.listens[i], w.listens[1-i]}})
		if err != nil {
			t.Fatal(err)
		}
		command := func(wait time.Duration) error {
			within, cancel := context.WithTimeout(ctx, wait)
			defer cancel()
			_, err := c.Command(within, protocol.Command{Robot: "r0", Name: "stop"})
			return err
		}
		signal := func(s os.Signal) {
			if err := errors.Join(w.witness.Signal(s), w.sides[1-i].Signal(s)); err != nil {
				t.Fatal(err)
			}
		}
		inStep := command(patience)
		served := [2]bool{greets(w.gateways[i]), greets(w.gateways[1-i])}
		signal(syscall.SIGSTOP)
		_ = benchtest.Until(ctx, "it is noticed", func() (bool, error) { return !w.standing(i).Heard, nil })
		cutOff, after := command(300*time.Millisecond), w.standing(i)
		signal(syscall.SIGCONT)
		if c.Close(); inStep != nil || !after.Active || after.Term != before.Term || after.Stands != "both" {
			t.Logf("again, since the robot was not up yet, or a busy machine has changed the term: %v", inStep)
			if ctx.Err() != nil {
				t.Fatal(ctx.Err())
			}
			continue
		}
		if served != [2]bool{true, false} || cutOff == nil {
			t.Errorf("the gateways of active and standby serve: %v; a command without standby and witness: %v", served, cutOff)
		}
		return
	}
}

// greets reports whether a server says something to who connects.
func greets(address string) bool {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return false
	}
	defer conn.Close()
	_, err = conn.Read(make([]byte, 1))
	return err == nil
}

// TestPairAsNeighbour: a neighbour that dials the pair finds the side that is active, and
// the sequence of a program there goes on without a gap.
func TestPairAsNeighbour(t *testing.T) {
	w := newTwins(t, true)
	ctx, cancel := context.WithTimeout(context.Background(), 4*patience)
	defer cancel()
	w.inStep(ctx)
	urls := []string{"ws" + strings.TrimPrefix(w.witness.URL, "http") + "/ws"}
	c, err := callboard.Dial(ctx, callboard.Config{Brokers: urls, Client: "c1", Choose: func(string, []callboard.Broker) []string { return urls }})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	subscribe(t, c, protocol.Subscription{ID: "a", Condition: "position.x > -1000"})
	h := &program{t: t, c: c}
	h.more(ctx, 20)
	for _, way := range []string{"killed", "frozen"} {
		mend := w.lose(way, w.inStep(ctx))
		h.more(ctx, 100)
		mend()
	}
}

// program is what a program is told, which is checked.
type program struct {
	t      *testing.T
	c      *callboard.Client
	source string
	last   uint64
	newest float64
	url    string                        // of the broker that it hangs on
	told   int                           // of the robot
	each   func(*callboard.Notification) // nil: nothing more is checked
}

// more waits for so many notifications.
func (h *program) more(ctx context.Context, count int) {
	h.t.Helper()
	for count > 0 {
		if h.next(ctx) {
			count--
		}
	}
}

// at waits until the program hangs on a broker, for a time. It reports whether it
// does.
func (h *program) at(ctx context.Context, url string, within time.Duration) bool {
	h.t.Helper()
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	for h.url != url {
		select {
		case e, ok := <-h.c.Events():
			h.take(e, ok)
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// next takes the next event. It reports whether that is a notification.
func (h *program) next(ctx context.Context) bool {
	h.t.Helper()
	select {
	case e, ok := <-h.c.Events():
		return h.take(e, ok)
	case <-ctx.Done():
		h.t.Fatalf("after %d notifications, at %s, nothing comes any more", h.last, h.url)
		return false
	}
}

// take checks an event. It reports whether that is a notification.
func (h *program) take(e callboard.Event, ok bool) bool {
	h.t.Helper()
	if !ok {
		h.t.Fatalf("the client ended: %v", h.c.Err())
	}
	switch e := e.(type) {
	case *callboard.Notification:
		if h.source == "" {
			h.source = e.Source
		}
		if e.Source != h.source || e.Seq != h.last+1+e.Skipped {
			h.t.Fatalf("%s %d (skipped %d) after %s %d", e.Source, e.Seq, e.Skipped, h.source, h.last)
		}
		if s := e.Subscriptions[0].State; len(e.Subscriptions) == 1 && s != nil && !*s && e.Time <= h.newest {
			h.last = e.Seq // a state ends with the robot's session: it has the reading that it began with
			h.told++
			return false
		}
		if e.Time <= h.newest {
			h.t.Fatalf("the reading of %v after that of %v", e.Time, h.newest)
		}
		h.last, h.newest = e.Seq, e.Time
		if h.each != nil {
			h.each(e)
		}
		return true
	case *callboard.Attached:
		h.url = e.URL
	case *callboard.Robot: // the session with it begins anew
		h.told++
	case *callboard.Gap, *callboard.Fault, *callboard.Failure:
		h.t.Fatalf("unexpected %T %+v", e, e)
	}
	return false
}
