package mainjob

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

const (
	alarmCount    = 107
	scansPerAlarm = 5
	scanCount     = alarmCount * scansPerAlarm
	smallInbox    = "[limits]\ninbox.count = 300\n"
)

// alarmSite has a robot whose scans overflow an inbox, and a client of those and of an alarm.
type alarmSite struct {
	*rig.Rig
	laser  *brokertest.Lasers
	robot  string // its table
	radio  *rig.Host
	client *callboard.Client
}

func newAlarmSite(t *testing.T) *alarmSite {
	s := &alarmSite{Rig: rig.Of(t), laser: &brokertest.Lasers{}}
	s.robot = s.Player(s.laser).Table("r0")
	s.radio = s.NewHost()
	return s
}

// subscribe connects the client to the first of the brokers.
func (s *alarmSite) subscribe(brokers ...*rig.Broker) {
	brokers[0].AwaitRobots(1)
	config := callboard.Config{Client: "me"}
	for _, b := range brokers {
		config.Brokers = append(config.Brokers, b.URL)
	}
	var err error
	s.client, err = s.radio.Connect(s.Context(), config)
	s.Must(err)
	s.Cleanup(s.client.Close)
	s.client.Events() // from now on, it acknowledges only what the test has read
	for _, sub := range []protocol.Subscription{
		{ID: "scans", Condition: "laser.min >= 0"},
		{ID: "near", Condition: "laser.min < 0.35", Trigger: protocol.TriggerRising},
	} {
		_, err := s.client.Subscribe(s.Context(), sub)
		s.Must(err)
	}
	time.Sleep(time.Second)
}

// scan sends 15 s of scans. Their times count them from 1. Their ranges are noise, so that packing cannot shrink them.
func (s *alarmSite) scan(beams int) {
	random := rand.New(rand.NewPCG(1, 2))
	for i := range scanCount {
		ranges := make([]float32, beams)
		for beam := range ranges {
			ranges[beam] = 1 + 6*random.Float32()
		}
		if i%scansPerAlarm == 0 {
			ranges[0] = 0.3
		}
		s.laser.Scan(float64(i+1), ranges...)
		time.Sleep(15 * time.Second / scanCount)
	}
}

// expectAlarms reads up to the last scan. Each alarm must come, and each scan must come or be in a gap,
// once and in order. It returns the number of gaps.
func (s *alarmSite) expectAlarms(onMatch func(seq uint64)) (gaps int) {
	s.Helper()
	alarms := 0
	for next := uint64(1); next <= scanCount; {
		select {
		case event := <-s.client.Events():
			switch e := event.(type) {
			case *callboard.Gap:
				if e.From != next || e.To == nil {
					s.Fatalf("expected number %d, got %+v", next, e)
				}
				next = *e.To + 1
				gaps++
			case *callboard.Notification:
				if e.Seq != next || e.Time != float64(next) {
					s.Fatalf("expected number %d, got %d with scan %v", next, e.Seq, e.Time)
				}
				next++
				if slices.ContainsFunc(e.Subscriptions, func(m protocol.Matched) bool { return m.ID == "near" }) {
					alarms++
				}
				onMatch(e.Seq)
			}
		case <-time.After(time.Minute):
			s.Fatalf("number %d has not come", next)
		}
	}
	if alarms != alarmCount {
		s.Errorf("%d of %d alarms have come, and %d gaps", alarms, alarmCount, gaps)
	}
	return gaps
}

// expectOverflow is expectAlarms for an inbox that was full.
func (s *alarmSite) expectOverflow() {
	s.Helper()
	if gaps := s.expectAlarms(func(uint64) {}); gaps == 0 || gaps > alarmCount {
		s.Errorf("%d gaps; expected some, and at most one after each alarm", gaps)
	}
}

// scanWhileAway cuts the client off, scans, and calls beforeReturn.
func (s *alarmSite) scanWhileAway(beams int, beforeReturn func()) {
	s.radio.Cable.Unplug()
	s.scan(beams)
	beforeReturn()
	s.radio.Cable.Plug()
}

func TestScansEvictNoAlarm(t *testing.T) {
	cases := map[string]func(s *alarmSite){
		"default limits": func(s *alarmSite) {
			s.subscribe(s.Broker("b", s.robot))
			s.scanWhileAway(16000, func() {})
		},
		"slow client": func(s *alarmSite) {
			s.subscribe(s.Broker("b", s.robot+smallInbox))
			s.scan(5)
		},
		"killed broker": func(s *alarmSite) {
			broker := s.Broker("b", s.robot+smallInbox)
			s.subscribe(broker)
			s.scanWhileAway(5, func() {
				broker.Kill()
				broker.Start()
			})
		},
		"restarted broker": func(s *alarmSite) {
			broker := s.Broker("b", s.robot+smallInbox)
			s.subscribe(broker)
			s.scanWhileAway(5, func() {
				broker.Stop()
				broker.Start()
			})
		},
		"takeover": func(s *alarmSite) {
			pair := s.Pair(rig.PairConfig{Text: s.robot + smallInbox})
			active := pair.AwaitSync()
			s.subscribe(pair.Sides[active], pair.Sides[1-active])
			s.scanWhileAway(5, func() { pair.Lose("killed", active) })
		},
		"another edge": func(s *alarmSite) {
			row := s.Row(s.robot+smallInbox, smallInbox)
			s.subscribe(row[1])
			s.scanWhileAway(5, func() {})
		},
		"replay from the source": func(s *alarmSite) {
			row := s.Row(s.robot+smallInbox, smallInbox, smallInbox)
			s.subscribe(row[2], row[1])
			s.scanWhileAway(5, row[2].Kill)
		},
	}
	for name, overflow := range cases {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				s := newAlarmSite(t)
				overflow(s)
				s.expectOverflow()
			})
		})
	}
}

// The README's program moves after each match.
func TestRoamingBesideAllScans(t *testing.T) {
	for _, isAway := range []bool{false, true} {
		rig.Simulate(t, func(t *testing.T) {
			s := newAlarmSite(t)
			limits := ""
			if isAway {
				limits = smallInbox
			}
			brokers := s.Row(s.robot+limits, limits, limits)
			s.subscribe(brokers...)
			if isAway {
				s.scanWhileAway(5, func() {})
			} else {
				go s.scan(5)
			}
			gaps := s.expectAlarms(func(seq uint64) { s.Must(s.client.Move(s.Context(), brokers[seq%3].WebSocketURL())) })
			if (gaps > 0) != isAway {
				t.Errorf("%d gaps; the client was away: %t", gaps, isAway)
			}
			time.Sleep(time.Second) // the scanning goroutine ends
		})
	}
}
