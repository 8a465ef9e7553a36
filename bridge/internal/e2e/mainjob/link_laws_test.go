package mainjob

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
	"callboard/internal/testing/soaktest"
	"callboard/subscribe/protocol"
)

// These tests check the laws of docs/reference/brokers.md#congested-links on whole brokers.

// scanReader is a client that wants all scans of some robots, and can resume at another broker.
type scanReader struct {
	site   *radioSite
	name   string
	robots []string
	client *callboard.Client
	log    notificationLog
}

func (s *radioSite) newScanReader(name string, robots ...string) *scanReader {
	r := &scanReader{site: s, name: name, robots: robots}
	r.connect(s.edge, nil)
	_, err := r.client.Subscribe(s.Context(), callboard.Subscription{ID: "scans", Condition: "laser.count > 0", Robots: robots})
	s.Must(err)
	s.Cleanup(func() { r.client.Close() })
	return r
}

func (r *scanReader) connect(broker *rig.Broker, state *callboard.State) {
	client, err := r.site.Connect(r.site.Context(), callboard.Config{Brokers: []string{broker.URL}, Client: r.name, Resume: state, Handle: r.log.add})
	r.site.Must(err)
	r.client = client
}

// moveWithBacklog visits the source, and returns across the link after an absence.
func (r *scanReader) moveWithBacklog(absence time.Duration) {
	r.site.Must(r.client.Move(r.site.Context(), r.site.source.WebSocketURL()))
	time.Sleep(time.Second)
	r.client.Close()
	state := r.client.State()
	time.Sleep(absence)
	r.connect(r.site.edge, &state)
}

// lag returns the age of the reader's newest scan.
func (r *scanReader) lag() time.Duration {
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	newest := r.log.arrivals[len(r.log.arrivals)-1]
	return time.Duration((wallSeconds() - newest.stamp) * float64(time.Second))
}

// expectEachScanOnce checks that no scan is missing, repeated or out of order.
func (r *scanReader) expectEachScanOnce() {
	r.site.Helper()
	arrivals, _ := r.log.take()
	previous := map[string]float64{}
	for _, a := range arrivals {
		if last, isKnown := previous[a.robot]; isKnown && (a.stamp-last < 0.09 || a.stamp-last > 0.11) {
			r.site.Fatalf("%s got a scan of %s %.2f s after the previous one, want 0.1 s", r.name, a.robot, a.stamp-last)
		}
		previous[a.robot] = a.stamp
	}
	if len(previous) != len(r.robots) {
		r.site.Errorf("%s got scans of %d robots, want %d", r.name, len(previous), len(r.robots))
	}
}

// throttle measures the radio's traffic while it keeps up, and slows it until that is a share of its bandwidth.
func (s *radioSite) throttle(load float64) {
	const sample = 4 * time.Second
	time.Sleep(time.Second)
	before := s.beforeRadio.Cable.BytesTo(s.edge.Cable)
	time.Sleep(sample)
	kbit := float64(s.beforeRadio.Cable.BytesTo(s.edge.Cable)-before) * 8 / 1000 / sample.Seconds()
	s.beforeRadio.Cable.SetPath(s.edge.Cable, memnet.Path{Kbit: int(kbit / load), Delay: 10 * time.Millisecond})
	time.Sleep(2 * time.Second)
}

func (s *radioSite) stallRadio(duration time.Duration) {
	s.beforeRadio.Cable.Stall()
	time.Sleep(duration)
	s.beforeRadio.Cable.Resume()
}

// cutRadio needs a broker between the source and the radio. The source would lose its robots, and the edge its clients.
func (s *radioSite) cutRadio(duration time.Duration) {
	s.beforeRadio.Cable.Unplug()
	time.Sleep(duration)
	s.beforeRadio.Cable.Plug()
}

// awaitCurrent returns how long the readers take to catch up, and fails beyond a limit.
func (s *radioSite) awaitCurrent(readers []*scanReader, limit time.Duration) time.Duration {
	s.Helper()
	began := time.Now()
	for _, r := range readers {
		for r.lag() > time.Second {
			if time.Since(began) > limit {
				s.Fatalf("%s is still %v behind after %v", r.name, r.lag(), limit)
			}
			time.Sleep(100 * time.Millisecond)
		}
	}
	return time.Since(began)
}

// expectToStayCurrent also shows that no reader has caught up at the cost of another.
func (s *radioSite) expectToStayCurrent(readers []*scanReader) {
	s.Helper()
	time.Sleep(5 * time.Second)
	if sessions, err := s.Metric(s.source.URL, "callboard_push_sessions"); err != nil || sessions != 0 {
		s.Fatalf("%v clients have avoided the radio by moving to the source (%v)", sessions, err)
	}
	for _, r := range readers {
		if r.lag() > time.Second {
			s.Errorf("%s has fallen %v behind again", r.name, r.lag())
		}
		r.expectEachScanOnce()
	}
}

const unlimited = 0 // kbit/s

// catchUpAfterMove moves one of two readers across a link that is 65 % full, with a backlog of 5 s.
func catchUpAfterMove(t *testing.T) time.Duration {
	s := newRadioSite(t, 2, 3, unlimited)
	readers := []*scanReader{s.newScanReader("stays", "s0", "s1", "s2"), s.newScanReader("moves", "s0", "s1", "s2")}
	s.throttle(0.65)
	readers[1].moveWithBacklog(5 * time.Second)
	took := s.awaitCurrent(readers, 35*time.Second)
	s.expectToStayCurrent(readers)
	return took
}

func TestReadersCatchUpAfterAMove(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) { t.Log("caught up after", catchUpAfterMove(t)) })
}

func TestReadersOfDifferentRobotsCatchUpAfterAStall(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := newRadioSite(t, 2, 3, unlimited)
		readers := []*scanReader{s.newScanReader("a", "s0", "s1", "s2"), s.newScanReader("b", "s0", "s1"), s.newScanReader("c", "s2"), s.newScanReader("d", "s1", "s2")}
		s.throttle(0.65)
		s.stallRadio(2 * time.Second)
		s.awaitCurrent(readers, 35*time.Second)
		s.expectToStayCurrent(readers)
	})
}

func TestLinkSchedules(t *testing.T) {
	first := soaktest.FirstSeed(t)
	for seed := first; seed < first+soaktest.Count(t, 20); seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) { runLinkSchedule(t, rand.New(rand.NewPCG(seed, 0))) })
		})
	}
}

func runLinkSchedule(t *testing.T, random *rand.Rand) {
	scanners := 1 + random.IntN(4)
	s := newRadioSite(t, 2+random.IntN(2), scanners, unlimited)
	var readers []*scanReader
	for i := range 2 + random.IntN(4) {
		var robots []string
		for _, scanner := range random.Perm(scanners)[:1+random.IntN(scanners)] {
			robots = append(robots, fmt.Sprint("s", scanner))
		}
		readers = append(readers, s.newScanReader(fmt.Sprint("reader", i), robots...))
	}
	load := 0.4 + 0.45*random.Float64()
	s.throttle(load)

	var lost time.Duration // in which some reader got nothing
	for range 1 + random.IntN(3) {
		duration := time.Duration(500+random.IntN(5000)) * time.Millisecond
		lost += duration + time.Second
		switch fault := random.IntN(3); {
		case fault == 0:
			readers[random.IntN(len(readers))].moveWithBacklog(duration)
		case fault == 1 && s.beforeRadio != s.source:
			s.cutRadio(duration)
		default:
			s.stallRadio(duration)
		}
		time.Sleep(time.Duration(random.IntN(4000)) * time.Millisecond)
	}

	// The spare bandwidth must carry the backlog. Twice that time allows for data that was in flight, and for redialling.
	needed := time.Duration(float64(lost) * load / (1 - load))
	took := s.awaitCurrent(readers, 2*needed+10*time.Second)
	t.Logf("%d readers at a load of %.2f caught up after %v; the backlog alone needs up to %v", len(readers), load, took, needed)
	s.expectToStayCurrent(readers)
}

func TestDriverSchedules(t *testing.T) {
	first := soaktest.FirstSeed(t)
	for seed := first; seed < first+soaktest.Count(t, 20); seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) { runDriverSchedule(t, rand.New(rand.NewPCG(seed, 1))) })
		})
	}
}

// runDriverSchedule drives a robot across a link, while other clients fill that link in both
// directions, move across it, and subscribe to many states.
func runDriverSchedule(t *testing.T, random *rand.Rand) {
	const duration = 15 * time.Second
	s := &radioSite{Rig: rig.Of(t), robot: &rig.Robot{}}
	path := memnet.Path{Kbit: 200 << random.IntN(3), Delay: time.Duration(5+random.IntN(46)) * time.Millisecond, HasDeepQueue: random.IntN(2) == 0}
	texts := []string{s.Player(s.robot).Table("r0"), ""}
	scanners := 1 + path.Kbit/300
	for i := range 2 * scanners {
		texts[i%2] += s.Player(&wideScanner{Robot: rig.Robot{Lasers: 1}}).Table(fmt.Sprint("s", i))
	}
	row := s.Row(texts...)
	row[0].Cable.SetPath(row[1].Cable, path)
	row[1].AwaitRobots(1 + 2*scanners)
	time.Sleep(time.Second)

	c := controller{client: s.Client(row[1]), name: "r0", robot: s.robot, sendsOnce: random.IntN(4) == 0}
	done := make(chan journey)
	go func() { done <- c.drive(t.Context(), duration) }()
	var others []*callboard.Client
	for end := time.Now().Add(duration - 3*time.Second); time.Now().Before(end); {
		time.Sleep(time.Duration(1000+random.IntN(2000)) * time.Millisecond)
		broker := row[random.IntN(2)]
		action := random.IntN(4)
		if action == 0 && len(others) > 0 {
			s.Must(others[random.IntN(len(others))].Move(t.Context(), broker.WebSocketURL()))
			continue
		}
		other := s.Client(broker)
		others = append(others, other)
		if action > 1 {
			s.watch(other, []callboard.Subscription{latestScans, allScans}[random.IntN(2)])
			continue
		}
		s.watch(other, callboard.Subscription{Condition: "laser.min < 1.02", Trigger: protocol.TriggerChange})
		for i := range 50 {
			go other.Subscribe(t.Context(), callboard.Subscription{ID: fmt.Sprint(i), Condition: fmt.Sprint("laser.min < ", 1+float64(i)/1000), Trigger: protocol.TriggerChange})
		}
	}
	j := <-done
	if j.err != nil || j.stops > 0 || j.distance < cruiseSpeed*(duration-time.Second).Seconds() {
		t.Errorf("on %+v, the robot was disturbed: %+v", path, j)
	}
}
