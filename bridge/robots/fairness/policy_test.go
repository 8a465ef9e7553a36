package fairness

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"callboard/subscribe"
)

const (
	us = time.Microsecond
	ms = time.Millisecond
)

// client has so many laps of one length on each reading.
type client struct {
	key  subscribe.Key
	laps int
	lap  time.Duration
}

// reading is one that waits or is being tested.
type reading struct {
	robot   int
	due     time.Duration
	clients []client // with the laps that are left
}

// cpu tests one reading at a time.
type cpu struct {
	now     time.Duration
	reading *reading
}

// broker plays readings on simulated CPUs.
type broker struct {
	*Policy
	audience Audience
	overhead time.Duration // of other work on each reading
	now      time.Duration
	cpus     []*cpu
	queues   []Queue // of each robot
	waiting  []*reading
	skips    []Skip
	delays   []time.Duration
}

func newBroker(cpus, robots int) *broker {
	b := &broker{Policy: New(cpus), audience: shared, queues: make([]Queue, robots)}
	for range cpus {
		b.cpus = append(b.cpus, new(cpu))
	}
	return b
}

// reading lets the CPUs work until now, and adds a reading.
func (b *broker) reading(robot int, clients ...client) {
	for {
		first := slices.MinFunc(b.cpus, func(x, y *cpu) int { return cmp.Compare(x.now, y.now) })
		if first.now >= b.now {
			break
		}
		b.step(first)
	}
	b.Advance(b.now)
	b.waiting = append(b.waiting, &reading{robot, b.now, slices.Clone(clients)})
}

// step has a CPU take a reading, do one lap of it, or end it.
func (b *broker) step(c *cpu) {
	b.SetRunnable(len(b.waiting))
	r := c.reading
	switch {
	case r == nil:
		b.take(c)
	case len(r.clients) == 0:
		b.delays = append(b.delays, c.now-r.due)
		c.reading = nil
	case r.clients[0].laps == 0 || b.isSkipped(r.clients[0].key):
		r.clients = r.clients[1:]
	default:
		payer := &r.clients[0]
		payer.laps--
		work := Work{From: c.now, To: c.now + payer.lap, Lap: payer.lap, Payers: []subscribe.Key{payer.key}}
		if skip, ok := b.Charge(&b.queues[r.robot], work, b.audience); ok {
			b.skips = append(b.skips, skip)
		}
		c.now = work.To
	}
}

// take gives a CPU the oldest reading of a robot that no other CPU has.
func (b *broker) take(c *cpu) {
	i := slices.IndexFunc(b.waiting, func(r *reading) bool {
		return !slices.ContainsFunc(b.cpus, func(other *cpu) bool { return other.reading != nil && other.reading.robot == r.robot })
	})
	if i < 0 {
		c.now = b.now
		return
	}
	c.reading = b.waiting[i]
	c.now += b.overhead
	b.waiting = slices.Delete(b.waiting, i, i+1)
}

// run has each robot report ten times a second, evenly spread.
func (b *broker) run(length time.Duration, clients ...client) {
	for end := b.now + length; b.now < end; {
		for robot := range b.queues {
			b.now += 100 * ms / time.Duration(len(b.queues))
			b.reading(robot, clients...)
		}
	}
}

func (b *broker) expectSkipped(t *testing.T, want ...subscribe.Key) {
	t.Helper()
	var got []subscribe.Key
	for _, s := range b.skips {
		got = append(got, s.Key)
	}
	slices.Sort(got)
	if got = slices.Compact(got); !slices.Equal(got, want) {
		t.Errorf("skipped %v; want %v", got, want)
	}
}

var shared = Audience{AtQueue: true, Anywhere: true}

var modest = client{key: 1, laps: 1, lap: 20 * us}

func TestWhoPays(t *testing.T) {
	tests := map[string]struct {
		robots   int
		audience Audience
		clients  []client
		want     []subscribe.Key
	}{
		"70 % of the CPUs fit":            {100, shared, []client{modest, {2, 14, 100 * us}}, nil},
		"60 ms fit beside another client": {1, shared, []client{modest, {2, 60, ms}}, nil},
		"one lap of 60 ms fits":           {1, shared, []client{modest, {2, 1, 60 * ms}}, nil},
		"five clients of 12 ms fit":       {1, shared, []client{{2, 12, ms}, {3, 12, ms}, {4, 12, ms}, {5, 12, ms}, {6, 12, ms}}, nil},
		"others need a CPU":               {100, Audience{Anywhere: true}, []client{{2, 25, 100 * us}}, []subscribe.Key{2}},
		"one lap beyond the period":       {1, shared, []client{modest, {2, 1, 120 * ms}}, []subscribe.Key{2}},
		"more than the CPUs":              {100, shared, []client{modest, {2, 25, 100 * us}}, []subscribe.Key{2}},
		"alone, but behind":               {100, Audience{}, []client{{2, 25, 100 * us}}, []subscribe.Key{2}},
		"only the costlier of two":        {100, shared, []client{{2, 20, 100 * us}, {3, 8, 100 * us}}, []subscribe.Key{2}},
		"both, if either is too much":     {100, shared, []client{modest, {2, 30, 100 * us}, {3, 25, 100 * us}}, []subscribe.Key{2, 3}},
		"a second on a single reading":    {1, shared, []client{{2, 1000, ms}}, []subscribe.Key{2}},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			b := newBroker(2, test.robots)
			b.audience = test.audience
			b.run(5*time.Second, test.clients...)
			b.expectSkipped(t, test.want...)
		})
	}
}

func TestOthersHardlyWait(t *testing.T) {
	for _, laps := range []int{25, 250, 2500} {
		b := newBroker(2, 100)
		b.run(time.Minute, modest, client{2, laps, 100 * us})
		slices.Sort(b.delays)
		if p99 := b.delays[len(b.delays)*99/100]; p99 >= 20*ms {
			t.Errorf("beside %d laps, the p99 delay is %v", laps, p99)
		}
	}
}

func TestTheLateQueueFindsItsOwnCulprit(t *testing.T) {
	b := newBroker(8, 100)
	everywhere := client{2, 10, 100 * us} // costs more in all
	for range 50 {
		for robot := range b.queues {
			b.now += ms
			if robot == 0 {
				b.reading(robot, everywhere, client{3, 110, ms})
			} else {
				b.reading(robot, everywhere)
			}
		}
	}
	b.expectSkipped(t, 3)
}

func TestANewcomerPaysForItself(t *testing.T) {
	b := newBroker(2, 100)
	established := client{2, 10, 100 * us}
	b.run(3*time.Second, established)
	b.run(5*time.Second, established, client{3, 40, 100 * us})
	b.expectSkipped(t, 3)
}

func TestOtherWorkLeavesLessRoom(t *testing.T) {
	for _, overhead := range []time.Duration{0, ms} {
		b := newBroker(2, 100)
		b.overhead = overhead
		b.run(time.Second, modest, client{2, 14, 100 * us})
		if skipped := len(b.skips) > 0; skipped != (overhead > 0) {
			t.Errorf("with %v of other work, skipped is %t", overhead, skipped)
		}
	}
}

// runInBursts has all robots report at the same instant.
func (b *broker) runInBursts(length, period time.Duration, clients ...client) {
	for end := b.now + length; b.now < end; b.now += period {
		for robot := range b.queues {
			b.reading(robot, clients...)
		}
	}
}

func TestALoadThatKeepsUpIsNotSkipped(t *testing.T) {
	t.Run("robots that report at once", func(t *testing.T) {
		b := newBroker(2, 100)
		b.runInBursts(10*time.Second, 100*ms, modest, client{2, 14, 100 * us})
		b.expectSkipped(t)
	})
	t.Run("a slow device of its own", func(t *testing.T) {
		b := newBroker(2, 1)
		b.audience = Audience{Anywhere: true}
		b.runInBursts(20*time.Second, time.Second, client{2, 1, 400 * ms})
		b.expectSkipped(t)
	})
}

func TestAClientThatFitsAgainResumes(t *testing.T) {
	for _, overload := range []time.Duration{500 * ms, 5 * time.Second} {
		b := newBroker(2, 100)
		b.runInBursts(overload, 100*ms, modest, client{2, 50, 100 * us})
		b.runInBursts(time.Minute, 100*ms, modest, client{2, 10, 100 * us})
		if len(b.Skipped()) > 0 || len(b.penalties) > 0 {
			t.Errorf("after an overload of %v, the client has not resumed: %v", overload, b.skips)
		}
		if overload < firstSkip && len(b.skips) != 1 {
			t.Errorf("a short overload caused the skips %v; want one", b.skips)
		}
	}
}

func TestAStallSkipsNobody(t *testing.T) {
	busy := client{2, 3, 100 * us}
	t.Run("within a lap", func(t *testing.T) {
		b := newBroker(2, 10)
		for range 5 {
			b.run(2*time.Second, modest, busy)
			b.reading(0, client{busy.key, 1, 300 * ms})
		}
		b.expectSkipped(t)
	})
	t.Run("and the backlog after it", func(t *testing.T) {
		b := newBroker(2, 20)
		b.run(time.Second, modest, busy)
		b.now += 3 * time.Second
		b.Stalled(b.now, 3*time.Second)
		for i := range 30 * len(b.queues) {
			b.reading(i%len(b.queues), modest, busy)
		}
		b.run(time.Second, modest, busy)
		b.expectSkipped(t)
	})
}

func TestAnOverloadIsNoStall(t *testing.T) {
	b := newBroker(2, 100)
	greedy := client{2, 100, 100 * us}
	for reading := range 200 {
		b.now += ms
		if reading == 115 { // the work has just become late
			b.Stalled(b.now, 2*time.Second)
		}
		b.reading(reading%100, modest, greedy)
	}
	b.expectSkipped(t, 2)
}

func TestManyCheapClientsAreNotSkipped(t *testing.T) {
	var crowd []client
	for key := range subscribe.Key(1000) {
		crowd = append(crowd, client{key + 1, 1, 50 * us})
	}
	b := newBroker(2, 1)
	b.run(3*time.Second, crowd...)
	b.expectSkipped(t)
}

func TestSkipsGrowUntilTheLoadFits(t *testing.T) {
	b := newBroker(2, 100)
	b.run(45*time.Second, modest, client{2, 50, 100 * us})
	var lengths []time.Duration
	for i, s := range b.skips {
		lengths = append(lengths, s.Length/time.Second)
		if s.Again != (i > 0) {
			t.Errorf("skip %d: Again is %t", i, s.Again)
		}
	}
	if want := []time.Duration{1, 2, 4, 8, 16, 16}; !slices.Equal(lengths, want) {
		t.Fatalf("skips of %d s; want %d", lengths, want)
	}
	b.Added(b.now)
	b.run(100*ms, modest)
	if len(b.Skipped()) == 0 {
		t.Error("a further subscription has ended the skip")
	}
	b.Changed(b.now, 2)
	b.run(100*ms, modest, client{2, 1, 100 * us})
	if len(b.Skipped()) > 0 {
		t.Error("a client that has changed its subscriptions has not resumed")
	}
	if _, cleared := b.Advance(b.now + probation); !slices.Equal(cleared, []subscribe.Key{2}) {
		t.Errorf("cleared %v after the probation", cleared)
	}
}

func TestMeteringStartsWithALongStretch(t *testing.T) {
	p := New(2)
	var q Queue
	for at := time.Duration(0); at < time.Second; at += 10 * ms {
		p.Observe(&q, at, at+ms)
	}
	if q.MeteredUntil() != 0 || p.MeteredUntil() != 0 {
		t.Fatal("a queue that keeps up is metered")
	}
	p.Observe(&q, time.Second, time.Second+Suspicious*3/2)
	if q.MeteredUntil() < 2*time.Second || p.MeteredUntil() != 0 {
		t.Errorf("metered until %v at the queue, %v everywhere; want only the first", q.MeteredUntil(), p.MeteredUntil())
	}
}

func TestMeteringLastsUntilTheNextRareReading(t *testing.T) {
	p := New(2)
	var q Queue
	p.Observe(&q, 0, 300*ms)
	if next := 10 * time.Second; q.MeteredUntil() <= next {
		t.Errorf("metered until %v; want beyond the next reading at %v", q.MeteredUntil(), next)
	}
}
