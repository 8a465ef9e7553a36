package mainjob

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/subscribe/protocol"
)

// promptly is how soon an alarm or a stop must cross a congested link.
const promptly = 2 * time.Second

// wideScanner is a robot whose 10 Hz scans take about 4 kB on a link.
type wideScanner struct {
	rig.Robot
	publisher server.Publisher
}

func (s *wideScanner) Attach(p server.Publisher) { s.publisher = p }

func (s *wideScanner) Run(ctx context.Context) error {
	random := rand.New(rand.NewPCG(1, 2))
	for ticks := time.Tick(time.Second / 10); ctx.Err() == nil; <-ticks {
		scan := &iface.LaserData{MinAngle: -2, MaxAngle: 2, Resolution: 0.004, MaxRange: 8}
		for range 1001 {
			scan.Ranges = append(scan.Ranges, 1+6*random.Float32())
		}
		s.publisher.Publish(player.Addr{Interf: player.InterfaceLaser}, iface.DataLaserScan, wallSeconds(), scan)
	}
	return nil
}

func wallSeconds() float64 { return float64(time.Now().UnixMicro()) / 1e6 }

// radioSite is a row of brokers. The first reads the robot r0 and some scanners s0, s1 and so on,
// and the last has the clients. The last link is the radio.
type radioSite struct {
	*rig.Rig
	robot        *rig.Robot
	source, edge *rig.Broker
	beforeRadio  *rig.Broker
	operator     *callboard.Client
	alarms       *notificationLog
}

func newRadioSite(t *testing.T, brokers, scanners, kbit int) *radioSite {
	s := &radioSite{Rig: rig.Of(t), robot: &rig.Robot{Bumpers: 1}}
	texts := make([]string, brokers)
	texts[0] = s.Player(s.robot).Table("r0")
	for i := range scanners {
		texts[0] += s.Player(&wideScanner{Robot: rig.Robot{Lasers: 1}}).Table(fmt.Sprint("s", i))
	}
	row := s.Row(texts...)
	s.source = row[0]
	s.beforeRadio = row[brokers-2]
	s.edge = row[brokers-1]
	s.edge.AwaitRobots(1 + scanners)
	time.Sleep(time.Second) // a client that connects while a robot comes up also hears of its earlier absence
	s.beforeRadio.Cable.SetPath(s.edge.Cable, memnet.Path{Kbit: kbit, Delay: 10 * time.Millisecond})
	s.operator = s.Client(s.edge)
	s.alarms = s.watch(s.operator, callboard.Subscription{Condition: "bumper.any", Robots: []string{"r0"}, Trigger: protocol.TriggerRising})
	return s
}

// notificationLog has what a client has received.
type notificationLog struct {
	mu       sync.Mutex
	arrivals []scanArrival
	problems []string // gaps, and robots that are away
}

type scanArrival struct {
	robot   string
	stamp   float64 // s
	age     float64 // s
	skipped uint64
}

func (s *radioSite) watch(c *callboard.Client, sub callboard.Subscription) *notificationLog {
	log := &notificationLog{}
	go func() {
		for event := range c.Events() {
			log.add(event)
		}
	}()
	sub.ID = "watched"
	_, err := c.Subscribe(s.Context(), sub)
	s.Must(err)
	return log
}

func (l *notificationLog) add(event callboard.Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch e := event.(type) {
	case *callboard.Notification:
		l.arrivals = append(l.arrivals, scanArrival{robot: e.Robot, stamp: e.Time, age: wallSeconds() - e.Time, skipped: e.Skipped})
	case *callboard.Gap:
		l.problems = append(l.problems, fmt.Sprintf("%+v", e.Gap))
	case *callboard.Robot:
		if e.State != protocol.RobotUp {
			l.problems = append(l.problems, fmt.Sprintf("%+v", e.Robot))
		}
	}
}

// take returns and forgets the log's content.
func (l *notificationLog) take() (arrivals []scanArrival, problems []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	arrivals = l.arrivals
	problems = l.problems
	l.arrivals = nil
	l.problems = nil
	return arrivals, problems
}

// expectPromptService presses the bumper and stops the robot, five times in all.
func (s *radioSite) expectPromptService() {
	s.Helper()
	var slowestAlarm, slowestStop time.Duration
	for range 5 {
		slowestAlarm = max(slowestAlarm, s.alarmDelay())
		slowestStop = max(slowestStop, s.stopDelay())
	}
	s.Logf("slowest alarm %v, slowest stop %v", slowestAlarm, slowestStop)
	if slowestAlarm > promptly || slowestStop > promptly {
		s.Errorf("an alarm took %v and a stop %v, want at most %v", slowestAlarm, slowestStop, promptly)
	}
}

func (s *radioSite) alarmDelay() time.Duration {
	pressedAt := time.Now()
	s.robot.PressBumpers(true)
	s.Until("the alarm arrives", func() bool {
		arrivals, problems := s.alarms.take()
		if len(problems) > 0 {
			s.Errorf("the operator got %q", problems)
		}
		return len(arrivals) > 0
	})
	delay := time.Since(pressedAt)
	s.robot.PressBumpers(false)
	time.Sleep(3 * rig.Period)
	return delay
}

// stopDelay returns how long a stop takes until the robot stands and its sender knows.
func (s *radioSite) stopDelay() time.Duration {
	const ttl = 2 * promptly // the manual asks for twice the round trip
	_, err := s.operator.Command(s.Context(), callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.3, 0, 0}, TTL: ttl.Seconds()})
	s.Must(err)
	sentAt := time.Now()
	_, err = s.operator.Command(s.Context(), callboard.Command{Robot: "r0", Name: "stop"})
	s.Must(err)
	s.Until("the robot stands", s.robot.IsStopped)
	return time.Since(sentAt)
}

var latestScans = callboard.Subscription{Condition: "laser.count > 0", Keep: protocol.KeepLatest}

func TestViewersOnACongestedLink(t *testing.T) {
	for name, size := range map[string]struct{ brokers, scanners, viewers int }{
		"one viewer":           {2, 1, 1},
		"on the second link":   {3, 1, 1},
		"five viewers":         {2, 1, 5},
		"four scanners, twice": {3, 4, 2},
	} {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				s := newRadioSite(t, size.brokers, size.scanners, 120)
				var viewers []*notificationLog
				for range size.viewers {
					viewers = append(viewers, s.watch(s.Client(s.edge), latestScans))
				}
				time.Sleep(15 * time.Second)
				s.expectPromptService()
				for _, viewer := range viewers {
					viewer.take()
				}
				time.Sleep(10 * time.Second)
				for _, viewer := range viewers {
					expectFreshScans(t, viewer, size.scanners)
				}
			})
		})
	}
}

// expectFreshScans checks 10 s of a viewer. The link can carry about 35 scans in that time.
func expectFreshScans(t *testing.T, viewer *notificationLog, scanners int) {
	t.Helper()
	arrivals, problems := viewer.take()
	counts := map[string]int{}
	oldest := 0.0
	for _, a := range arrivals {
		counts[a.robot]++
		oldest = max(oldest, a.age)
	}
	if oldest > promptly.Seconds() || len(problems) > 0 {
		t.Errorf("a viewer got a scan that was %.1f s old, and %q", oldest, problems)
	}
	for i := range scanners {
		if counts[fmt.Sprint("s", i)] < 20/scanners {
			t.Errorf("a viewer got these numbers of scans: %v; want at least %d of each", counts, 20/scanners)
		}
	}
}

func TestDeepQueueOnACongestedLink(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := newRadioSite(t, 2, 1, 120)
		s.source.Cable.SetPath(s.edge.Cable, memnet.Path{Kbit: 120, Delay: 10 * time.Millisecond, HasDeepQueue: true})
		viewer := s.watch(s.Client(s.edge), latestScans)
		time.Sleep(2 * time.Minute)
		s.expectPromptService()
		viewer.take()
		time.Sleep(10 * time.Second)
		expectFreshScans(t, viewer, 1)
	})
}

func TestKilledViewerOnACongestedLink(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := newRadioSite(t, 2, 1, 120)
		host := s.NewHost()
		viewer, err := host.Connect(t.Context(), callboard.Config{Brokers: []string{s.edge.URL}})
		s.Must(err)
		defer viewer.Close()
		s.watch(viewer, latestScans)
		time.Sleep(5 * time.Second)
		host.Cable.Crash()
		time.Sleep(10 * time.Second)
		s.expectPromptService()
	})
}

func TestValuesDoNotPayForAViewersScans(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := newRadioSite(t, 2, 1, 120)
		s.watch(s.Client(s.edge), latestScans)
		values := s.watch(s.Client(s.edge), callboard.Subscription{Condition: "laser.count > 0", Select: map[string]string{"nearest": "laser.min"}})
		time.Sleep(30 * time.Second)
		arrivals, _ := values.take()
		if len(arrivals) < 280 {
			t.Errorf("%d values arrived in 30 s, want all but those of the last 2 s", len(arrivals))
		}
	})
}

func TestReplaysOnACongestedLink(t *testing.T) {
	for _, readers := range []int{1, 5} {
		t.Run(fmt.Sprint(readers, " readers"), func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				s := newRadioSite(t, 3, 1, 500)
				var logs []*notificationLog
				for range readers {
					logs = append(logs, s.watch(s.Client(s.edge), callboard.Subscription{Condition: "laser.count > 0"}))
				}
				time.Sleep(2 * time.Second)
				s.beforeRadio.Cable.Unplug()
				time.Sleep(20 * time.Second)
				s.beforeRadio.Cable.Plug()
				s.edge.AwaitRobots(2)
				time.Sleep(time.Second)
				s.alarms.take()

				backlog, err := s.Metric(s.beforeRadio.URL, `callboard_link_backlog_bytes{neighbour="b2"}`)
				s.Must(err)
				if backlog < 400_000 {
					t.Errorf("the metric shows a backlog of %v bytes, want that of about 200 scans", backlog)
				}
				s.expectPromptService()
				s.beforeRadio.Cable.SetPath(s.edge.Cable, memnet.Path{Kbit: 5000})
				time.Sleep(20 * time.Second)
				for _, log := range logs {
					expectAllScans(t, log)
				}
			})
		})
	}
}

func expectAllScans(t *testing.T, log *notificationLog) {
	t.Helper()
	arrivals, _ := log.take()
	for i := 1; i < len(arrivals); i++ {
		if step := arrivals[i].stamp - arrivals[i-1].stamp; step < 0.09 || step > 0.11 || arrivals[i].skipped > 0 {
			t.Fatalf("%+v follows %+v", arrivals[i], arrivals[i-1])
		}
	}
	if last := arrivals[len(arrivals)-1]; len(arrivals) < 400 || last.age > 1 {
		t.Errorf("%d scans arrived, and the last was %.1f s old", len(arrivals), last.age)
	}
}

func TestLongTaskOnACongestedLink(t *testing.T) {
	body := strings.Repeat("x", 400_000)
	for _, isServedAtEdge := range []bool{false, true} {
		rig.Simulate(t, func(t *testing.T) {
			s := newRadioSite(t, 2, 0, 500)
			worker := s.Client(s.source)
			asker := s.operator
			if isServedAtEdge {
				worker = s.operator
				asker = s.Client(s.source)
			}
			var runs atomic.Int32
			_, err := worker.Serve("echo", func(context.Context, *callboard.Task) (any, error) {
				runs.Add(1)
				return body, nil
			})
			s.Must(err)
			time.Sleep(5 * time.Second)

			var asking sync.WaitGroup
			asking.Go(func() {
				answer, err := asker.Request(t.Context(), callboard.Request{Queue: "echo", Body: body, TTL: 20 * time.Second})
				if err != nil || len(answer) != len(body)+2 {
					t.Errorf("the answer has %d bytes: %v", len(answer), err)
				}
			})
			for range 4 {
				time.Sleep(time.Second)
				s.expectPromptService()
			}
			asking.Wait()
			time.Sleep(time.Minute)
			carried := s.source.Cable.BytesTo(s.edge.Cable) + s.edge.Cable.BytesTo(s.source.Cable)
			if runs.Load() != 1 || carried > 5*len(body) {
				t.Errorf("the task ran %d times, and the link carried %d bytes", runs.Load(), carried)
			}
		})
	}
}

func TestReplaysBeyondTheQueueOfACongestedLink(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := newRadioSite(t, 3, 1, 500)
		var logs []*notificationLog
		for range 50 {
			logs = append(logs, s.watch(s.Client(s.edge), callboard.Subscription{Condition: "laser.count > 0"}))
		}
		s.beforeRadio.Cable.Unplug()
		time.Sleep(35 * time.Second)
		s.beforeRadio.Cable.Plug()
		time.Sleep(8 * time.Second)
		s.alarms.take()
		s.expectPromptService()
		s.beforeRadio.Cable.SetPath(s.edge.Cable, memnet.Path{})
		time.Sleep(10 * time.Second)
		for _, log := range logs {
			expectAllScans(t, log)
		}
		if sessions := strings.Count(s.edge.Log.String(), "link up"); sessions != 2 {
			t.Errorf("the link came up %d times, want 2", sessions)
		}
	})
}

func TestFirstReadingOfANewDeviceOnACongestedLink(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := newRadioSite(t, 2, 1, 120)
		s.watch(s.Client(s.edge), latestScans)
		publisher := s.Client(s.edge)
		var logs []*notificationLog
		for range 10 {
			logs = append(logs, s.watch(s.Client(s.source), callboard.Subscription{Condition: "custom.open", Robots: []string{"door"}}))
		}
		time.Sleep(5 * time.Second)
		s.Must(publisher.Publish(t.Context(), callboard.Reading{Robot: "door", Fields: map[string]any{"open": true}}))
		time.Sleep(5 * time.Second)
		for i, log := range logs {
			if arrivals, _ := log.take(); len(arrivals) != 1 {
				t.Errorf("client %d got %d notifications, want 1", i, len(arrivals))
			}
		}
	})
}

func TestSnapshotsOnACongestedLink(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := newRadioSite(t, 2, 8, 120)
		for range 4 {
			s.watch(s.Client(s.edge), callboard.Subscription{Condition: "laser.count > 0", Trigger: protocol.TriggerChange})
		}
		time.Sleep(5 * time.Second)
		s.source.Cable.Unplug()
		time.Sleep(5 * time.Second)
		s.source.Cable.Plug()
		s.Until("the link is up", func() bool { return strings.Count(s.edge.Log.String(), "link up") == 2 })
		time.Sleep(promptly)
		s.alarms.take()
		s.Must(s.Client(s.source).Publish(t.Context(), callboard.Reading{Robot: "door", Fields: map[string]any{"open": true}}))
		s.expectPromptService() // the alarms wait for the roster with the door
	})
}

func TestHoldBesideListsOnACongestedLink(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		const robots = 100
		r := rig.Of(t)
		text := ""
		for i := range robots {
			text += r.Player(&rig.Robot{}).Table(fmt.Sprint("robot", i))
		}
		row := r.Row(text, "")
		row[1].AwaitRobots(robots)
		row[0].Cable.SetPath(row[1].Cable, memnet.Path{Kbit: 120, Delay: 10 * time.Millisecond})
		poller := r.Client(row[1])
		var polling sync.WaitGroup
		for range 8 {
			polling.Go(func() { _, _ = poller.List(t.Context(), "robots") }) // most answers come too late
		}
		time.Sleep(time.Second)
		began := time.Now()
		result, err := r.Client(row[1]).Hold(t.Context(), "*")
		if took := time.Since(began); err != nil || len(result.Robots) != robots || took > promptly {
			t.Errorf("the hold took %v and names %d robots: %v", took, len(result.Robots), err)
		}
		polling.Wait()
	})
}
