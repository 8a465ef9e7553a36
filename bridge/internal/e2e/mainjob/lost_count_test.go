package mainjob

import (
	"sync/atomic"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
)

// lossSite has a scanner that fills an inbox in 10 s, and a reader two links away.
type lossSite struct {
	*rig.Rig
	source, relay, edge *rig.Broker
	client              *callboard.Client
	inGaps              atomic.Uint64 // numbers in the reader's gaps
}

func newLossSite(t *testing.T) *lossSite {
	const limits = "[limits]\ninbox.count = 100\n"
	s := &lossSite{Rig: rig.Of(t)}
	row := s.Row(limits+s.Player(&wideScanner{Robot: rig.Robot{Lasers: 1}}).Table("s0"), "", limits)
	s.source = row[0]
	s.relay = row[1]
	s.edge = row[2]
	s.edge.AwaitRobots(1)
	s.connect(s.edge, nil)
	_, err := s.client.Subscribe(s.Context(), callboard.Subscription{ID: "scans", Condition: "laser.count > 0"})
	s.Must(err)
	time.Sleep(time.Second)
	return s
}

func (s *lossSite) connect(broker *rig.Broker, state *callboard.State) {
	client, err := s.Connect(s.Context(), callboard.Config{Brokers: []string{broker.URL}, Client: "reader", Resume: state, Handle: func(event callboard.Event) {
		if gap, isGap := event.(*callboard.Gap); isGap && gap.To != nil {
			s.inGaps.Add(*gap.To - gap.From + 1)
		}
	}})
	s.Must(err)
	s.Cleanup(client.Close)
	s.client = client
}

// statusLost returns the sum that callboard status shows.
func (s *lossSite) statusLost() (lost uint64) {
	var brokers []struct{ Lost uint64 }
	s.Must(s.GetJSON(s.edge.URL+"/api/brokers", &brokers))
	for _, b := range brokers {
		lost += b.Lost
	}
	return lost
}

func (s *lossSite) metricSum(name string) (sum uint64) {
	for _, b := range []*rig.Broker{s.source, s.edge} {
		value, err := s.Metric(b.URL, name)
		s.Must(err)
		sum += uint64(value)
	}
	return sum
}

// expectTrueCount lets the reader catch up, and compares the brokers' counts with its gaps.
func (s *lossSite) expectTrueCount(wantsGap bool) {
	s.Helper()
	time.Sleep(10 * time.Second)
	want := s.inGaps.Load()
	if (want > 0) != wantsGap {
		s.Fatalf("the reader's gaps have %d numbers", want)
	}
	status := s.statusLost()
	metric := s.metricSum(`callboard_overlay_lost_total{reason="overflow"}`)
	if status != want || metric != want {
		s.Errorf("status shows %d losses and the metric %d, but the reader's gaps have %d", status, metric, want)
	}
}

// overflowSource leaves the only copies of some scans in the link's queue.
func (s *lossSite) overflowSource() {
	s.source.Cable.SetPath(s.relay.Cable, memnet.Path{Kbit: 100})
	time.Sleep(25 * time.Second)
}

func TestLostCountsOnlyGaps(t *testing.T) {
	for name, run := range map[string]func(*lossSite){
		"the link still delivers what the source has evicted": func(s *lossSite) {
			s.overflowSource()
			s.source.Cable.SetPath(s.relay.Cable, memnet.Path{Kbit: 2000})
			s.expectTrueCount(false)
		},
		"the reader moves to the source before it does": func(s *lossSite) {
			s.overflowSource()
			s.Must(s.client.Move(s.Context(), s.source.WebSocketURL()))
			s.expectTrueCount(true)
		},
		"both overflow, and the reader returns to the edge":   func(s *lossSite) { s.returnAfterOverflow(s.edge) },
		"both overflow, and the reader returns to the source": func(s *lossSite) { s.returnAfterOverflow(s.source) },
		"the reader begins a new session at another broker": func(s *lossSite) {
			s.client.Close()
			time.Sleep(20 * time.Second)
			before := s.statusLost()
			s.connect(s.relay, nil)
			time.Sleep(5 * time.Second)
			if after := s.statusLost(); before == 0 || after < before {
				s.Errorf("status shows %d losses, after %d", after, before)
			}
		},
		"the source overflows while it is cut off": func(s *lossSite) {
			s.relay.Cable.Unplug()
			time.Sleep(25 * time.Second)
			if s.metricSum("callboard_overlay_lost_unreported") == 0 {
				s.Error("no loss shows during the outage")
			}
			s.relay.Cable.Plug()
			time.Sleep(5 * time.Second) // for redialling
			s.expectTrueCount(true)
		},
	} {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) { run(newLossSite(t)) })
		})
	}
}

func (s *lossSite) returnAfterOverflow(broker *rig.Broker) {
	s.client.Close()
	state := s.client.State()
	time.Sleep(20 * time.Second)
	if lost := s.statusLost(); lost < 90 || lost > 110 {
		s.Errorf("status shows %d losses of the absent reader, want about 100", lost)
	}
	s.connect(broker, &state)
	s.expectTrueCount(true)
}
