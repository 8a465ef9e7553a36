package bench

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"callboard/bridge/benchtest"
	"callboard/bridge/extensions/standby/pair"
	"callboard/cmd/callboard/internal/demo/pairprocess"
	"callboard/subscribe/protocol"

	"github.com/gorilla/websocket"
)

// standbyCase is something that is done to a pair.
type standbyCase struct {
	name  string
	lines bool // it needs some that can be cut
	run   func(*pairRig, context.Context, Values) error
}

// standbyCases are all, in the order in which they are measured.
var standbyCases = []standbyCase{
	{"latency", false, (*pairRig).latency},
	{"kill", false, losses(killed)},
	{"switch", false, losses(switched)},
	{"unplug", true, losses(unplugged)},
	{"inner", true, silences(cut(inner))},
	{"one-way", true, silences(mute(inner))},
	{"address", true, (*pairRig).address},
	{"join", false, (*pairRig).join},
	{"calm", true, (*pairRig).calm},
	{"faults", true, (*pairRig).faults},
}

// standby measures pairs of brokers.
func standby() Workload {
	return Workload{
		Name:    "standby",
		Summary: "failover of an active/standby pair",
		About: `Runs an active broker, a standby and a witness as processes, then fails the active side.
A robot sends continuously, and subscribers verify each reading. The gap is the time from
the failure or switch command until every subscriber has a reading from the other side.
The silence is measured from the last reading before it. An unreported loss or a
duplicate is an error.

  latency   robot to subscriber, for a pair and for a single broker (with a second broker
            reading the robot, as a standby does). The overhead is given in replication
            ("inner") round trips and in pings
  kill      kill -9 of the active process while it is sending
  switch    planned switchover
  join      an empty standby joins while an inbox is full: duration and longest silence

If any case below is selected, all cases run in network namespaces, which requires Linux,
root and iproute2. Subscribers and the witness then get the brokers' high priority.

  unplug    both links of the active side are cut
  inner     the replication link is cut: longest silence at a subscriber
  one-way   the replication link drops all traffic to the standby
  address   unplug, for clients that use only the virtual address; compared with
            keepalived if it is installed
  calm      each side is paused for less than T/2, which must not cause a failover
  faults    kills, freezes, power cuts, full disks and cut links on one or both sides`,
		Examples: []string{
			"callboard bench standby --cases kill,switch,unplug --runs 100",
			"callboard bench standby --cases join --state 1000",
			"callboard bench standby --cases calm --busy --duration 1h",
		},
		Parameters: []Parameter{
			{"cases", "comma-separated `LIST` of cases", "latency,kill,switch"},
			{"runs", "number `N` of failovers per case", 10},
			{"duration", "`TIME` to run the calm and faults cases", time.Minute},
			{"subscribers", "number `N` of subscribers, each receiving every reading", 4},
			{"rate", "`NUMBER` of readings per second", 500},
			{"heartbeat", "`TIME` between heartbeats of the pair (T)", 10 * time.Millisecond},
			{"witness", "run a witness; set to false to disable it", true},
			{"busy", "keep all CPUs busy with background processes", false},
			{"state", "inbox size in the join case, in `MB`", 100},
			{"seed", "random seed `N` for the order and duration of faults", 1},
		},
		Run: runStandby,
	}
}

func runStandby(ctx context.Context, v Values, report func(Result)) error {
	wanted, lines := strings.Split(v.Text("cases"), ","), false
	var names []string
	for _, c := range standbyCases {
		names, lines = append(names, c.name), lines || c.lines && slices.Contains(wanted, c.name)
	}
	for _, name := range wanted {
		if !slices.Contains(names, name) {
			return fmt.Errorf("--cases %s: expected some of %s", name, strings.Join(names, ", "))
		}
	}
	for name, most := range map[string]int{"runs": 1_000_000, "subscribers": 1000, "rate": 100_000, "state": 4000} {
		if n := v.Int(name); n < 1 || n > most {
			return fmt.Errorf("--%s is %d, expected 1 to %d", name, n, most)
		}
	}
	if lines {
		if inside, err := within(ctx); !inside {
			return err
		}
		pair.Hasten() // or the sides would starve those who, in earnest, have machines of their own
		if err := makeLines(); err != nil {
			return err
		}
	}
	var bad []error
	for _, c := range standbyCases {
		if !slices.Contains(wanted, c.name) {
			continue
		}
		r := &pairRig{name: c.name, lines: lines, results: report}
		err := r.start(ctx, v)
		if err == nil {
			err = c.run(r, ctx, v)
		}
		if r.close(); err != nil {
			bad = append(bad, fmt.Errorf("%s: %w", c.name, err))
		}
	}
	return errors.Join(bad...)
}

// losses loses the active side again and again.
func losses(f fault) func(*pairRig, context.Context, Values) error {
	return func(r *pairRig, ctx context.Context, v Values) error {
		var gaps, silences []time.Duration
		again := 0
		for len(gaps) < v.Int("runs") {
			switch gap, silence, err := r.lose(ctx, f); {
			case errors.Is(err, errOutOfStep):
				again++
			case err != nil:
				return err
			default:
				gaps, silences = append(gaps, gap), append(silences, silence)
			}
		}
		r.report("out of step when lost, and done again", float64(again), "times")
		r.quantiles("gap", gaps)
		r.quantiles("silence", silences)
		return r.judge(ctx)
	}
}

// errOutOfStep says that the pair had fallen out of step just before the loss, as it does on a
// machine that stands still. Then the standby must not take over.
var errOutOfStep = errors.New("the pair was not in sync")

// lose does so once, and mends it.
func (r *pairRig) lose(ctx context.Context, f fault) (gap, silence time.Duration, err error) {
	if err := r.settle(ctx); err != nil {
		return 0, 0, err
	}
	active, err := r.whole(ctx)
	if err != nil {
		return 0, 0, err
	}
	sleepExactly(rand.N(10 * time.Millisecond)) // to any point between readings and beats
	if err := f(r.Sides[active], true); err != nil {
		return 0, 0, err
	}
	if err := errors.Join(rest(ctx, 50*time.Millisecond), r.takesOver(ctx, r.Sides[1-active])); err != nil { // asking sooner would disturb
		return 0, 0, errors.Join(err, f(r.Sides[active], false))
	}
	for _, p := range r.programs {
		took, err := p.GoesOn(ctx, r.Sides[1-active].URL(), r.Sides[active].Lost)
		if err != nil {
			return 0, 0, r.explain(ctx, err)
		}
		gap, silence = max(gap, took), max(silence, p.Silence())
	}
	return gap, silence, f(r.Sides[active], false)
}

// takesOver waits until a side is active, or it is clear that it may not be.
func (r *pairRig) takesOver(ctx context.Context, s *pairprocess.Side) error {
	return r.explain(ctx, benchtest.Until(ctx, "side "+s.Name+" takes over", func() (bool, error) {
		how, _ := s.Standing(ctx) // it is asked again
		if !how.Active && (how.Given || how.Stands == "out") {
			return false, errOutOfStep
		}
		return how.Active, nil
	}))
}

// silences has a fault befall the active side again and again, with which it goes on.
func silences(f fault) func(*pairRig, context.Context, Values) error {
	return func(r *pairRig, ctx context.Context, v Values) error {
		var all []time.Duration
		for range v.Int("runs") {
			r.longest()
			if err := r.trouble(ctx, f, ofActive, 10*v.Duration("heartbeat")); err != nil {
				return err
			}
			all = append(all, r.longest())
		}
		r.quantiles("silence", all)
		return r.judge(ctx)
	}
}

// latency compares the pair with one broker alone, and with a ping of the standby. Each gets a
// second of a run; the first two in short turns, so that both meet the machine in the same state.
func (r *pairRig) latency(ctx context.Context, v Values) error {
	alone := &pairRig{single: true}
	defer alone.close()
	if err := alone.start(ctx, v); err != nil {
		return err
	}
	var delays [3][]time.Duration
	for range v.Int("runs") {
		const turns = 10
		for n := range 2 * turns {
			i := n % 2
			one := []*pairRig{alone, r}[i]
			alone.rests.Store(one != alone)
			r.rests.Store(one != r)
			some, err := one.delaysOf(ctx, time.Second/turns)
			if err != nil {
				return err
			}
			delays[i] = append(delays[i], some...)
		}
		some, err := r.pings(ctx, v.Int("rate"))
		if err != nil {
			return err
		}
		delays[2] = append(delays[2], some...)
	}
	for i, name := range []string{"alone", "pair", "ping"} {
		r.quantiles(name, delays[i])
	}
	active, err := r.whole(ctx)
	if err != nil {
		return err
	}
	for _, percent := range []float64{50, 99} {
		trip, err := benchtest.Quantile(r.Sides[active].HTTP(), "callboard_standby_ack_seconds", percent/100)
		if err != nil {
			return err
		}
		added := (quantile(delays[1], percent/100) - quantile(delays[0], percent/100)).Seconds()
		r.report(fmt.Sprint("inner round trip p", percent), trip*1e3, "ms")
		r.report(fmt.Sprint("added p", percent), added/trip, "inner round trips")
		r.report(fmt.Sprint("added p", percent, " by pings"), added/quantile(delays[2], percent/100).Seconds(), "pings")
	}
	return nil
}

// pings pings the standby's process for a second.
func (r *pairRig) pings(ctx context.Context, rate int) (all []time.Duration, err error) {
	active, err := r.whole(ctx)
	if err != nil {
		return nil, err
	}
	dialer := websocket.Dialer{Subprotocols: []string{protocol.Subprotocol}}
	ws, _, err := dialer.DialContext(ctx, r.Sides[1-active].URL(), nil)
	if err != nil {
		return nil, err
	}
	defer ws.Close()
	began, sent, enough := time.Now(), time.Now(), errors.New("enough")
	ping := func() error {
		sent = time.Now()
		return ws.WriteMessage(websocket.PingMessage, nil)
	}
	ws.SetPongHandler(func(string) error {
		if all = append(all, time.Since(sent)); time.Since(began) > time.Second {
			return enough
		}
		return errors.Join(rest(ctx, time.Second/time.Duration(rate)), ping())
	})
	for err = ping(); err == nil; {
		_, _, err = ws.ReadMessage()
	}
	if !errors.Is(err, enough) {
		return nil, err
	}
	return all, nil
}

// join has the standby come back without anything, while much waits for a client that
// is away.
func (r *pairRig) join(ctx context.Context, v Values) error {
	away, err := r.NewProgram(ctx, "away", 1, protocol.Subscription{ID: "all", Condition: everyReading.Condition, Robots: []string{"r1"}}, nil)
	if err != nil {
		return err
	}
	away.Close()
	active, err := r.whole(ctx)
	if err != nil {
		return err
	}
	one, other := r.Sides[active], r.Sides[1-active]
	if err := errors.Join(other.Kill(), os.RemoveAll(other.Data())); err != nil {
		return err
	}
	for n, stored := 0, 0.0; stored < float64(v.Int("state")<<20); {
		for range 50 {
			n++
			r.fleets[1].Publish(0, true, float64(n))
		}
		stored, err = benchtest.Metric(one.HTTP(), "callboard_overlay_held_bytes")
		if err = errors.Join(err, rest(ctx, 20*time.Millisecond)); err != nil {
			return err
		}
	}
	r.longest()
	began := time.Now()
	if err := other.Start(); err != nil {
		return err
	}
	if _, err := r.whole(ctx); err != nil {
		return err
	}
	r.report("whole after", time.Since(began).Seconds(), "s")
	r.report("longest silence", float64(r.longest())/1e6, "ms")
	return r.judge(ctx)
}
