package hosting

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/drive/expiry"
	"callboard/bridge/node/hostapi"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/bridge/robots/published"
	"callboard/internal/clock"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// site stands in for a broker without neighbours, and for its one client.
type site struct {
	hostapi.Network // its other methods must not be called
	service         *Service
	robots          *robots.Robots

	mu       sync.Mutex
	values   api.Spaces
	writes   int // apart from receipts
	commits  int // with writes
	hasEnded bool

	hasStalledPeer atomic.Bool
	lag            atomic.Int64
}

func (s *site) Commit(c hostapi.Change) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.Writes != nil {
		s.commits++
	}
	for _, write := range c.Writes {
		if write.(*api.PutRecord).Space != api.SpaceReceipts {
			s.writes++
		}
	}
	s.values.Restore(c.Writes, spaces...)
}

func (s *site) Reachable(context.Context) []api.BrokerID {
	if s.hasStalledPeer.Load() {
		return []api.BrokerID{"peer"}
	}
	return nil
}

func (*site) Ask(ctx context.Context, _ api.BrokerID, _ string, _ any, _ bool) (json.RawMessage, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func (s *site) FindSessions(_ context.Context, sessions []string, found func(string, hostapi.Client)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.hasEnded && slices.Contains(sessions, "session") {
		found("session", s)
	}
	return nil
}

// LocalTime takes a date to count from the start of synctest's clock.
func (*site) LocalTime(_ api.BrokerID, date expiry.Date) (time.Time, <-chan struct{}) {
	return time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC).Add(date.Time), nil
}

func (*site) AwaitStored(context.Context) error             { return nil }
func (*site) AwaitRoom(context.Context)                     {}
func (*site) AwaitInstalled(context.Context)                {}
func (*site) Registry(context.Context) api.BrokerID         { return "" }
func (*site) IsLinked() bool                                { return false }
func (*site) Unreachable(context.Context) ([]string, bool)  { return nil, true }
func (*site) Contest(string) *api.RobotRefused              { return nil }
func (*site) LearnWorlds(context.Context)                   {}
func (*site) Date(time.Time) expiry.Date                    { return expiry.Date{} }
func (*site) Send(any)                                      {}
func (*site) Probe()                                        {}
func (s *site) Lag() (time.Duration, bool)                  { return time.Duration(s.lag.Load()), true }
func (*site) Matched(string, *subscribe.Matched, time.Time) {}
func (*site) Robot(robots.Event)                            {}
func (*site) Failed(subscribe.Failure)                      {}

func start(t *testing.T, reportsEvents bool, records []api.Record) *site {
	t.Helper()
	s := &site{values: api.Spaces{}}
	s.values.Restore(records, spaces...)
	matcher, err := subscribe.New(subscribe.Config{})
	if err != nil {
		t.Fatal(err)
	}
	door := config.Robot{Devices: map[string]config.Device{"custom:0": {Timing: config.Timing{Events: &reportsEvents}}}}
	s.robots, err = robots.New(robots.Config{Matcher: matcher, Sink: s, Settings: func(string) config.Robot { return door }})
	if err != nil {
		t.Fatal(err)
	}
	s.service = New(hostapi.Config{Broker: s, Network: s, ID: "b", Heartbeat: time.Second, SessionTime: time.Minute, Clock: clock.New()}).(*Service)
	s.service.Restore(records)
	s.service.Resume(s.robots)
	started := make(chan struct{})
	close(started)
	go s.service.Run(t.Context(), started)
	if err := s.service.AwaitReady(t.Context()); err != nil {
		t.Fatal(err)
	}
	return s
}

// publish returns the stored values, and the number of writes.
func (s *site) publish(t *testing.T, count int) (records []api.Record, writes int) {
	t.Helper()
	feed := s.service.NewFeed("session", s)
	for i := range count {
		m := &protocol.Publish{ID: fmt.Sprint(i), Robot: "door", Interface: "custom", Reading: fmt.Appendf(nil, `{"angle":%d}`, i)}
		reading, err := published.Parse(m)
		if err != nil {
			t.Fatal(err)
		}
		feed.Publish(t.Context(), "", m, reading)
		time.Sleep(200 * time.Millisecond)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for space, values := range s.values {
		records = append(records, values.Records(space)...)
	}
	return records, s.writes
}

func TestRestartRestoresOnlyEvents(t *testing.T) {
	for reportsEvents, wantReadings := range map[bool]uint64{true: 1, false: 0} {
		synctest.Test(t, func(t *testing.T) {
			keys, writes := start(t, reportsEvents, nil).publish(t, 50)
			if !reportsEvents && writes != 2 {
				t.Errorf("a stream caused %d writes, want those of its robot and its publisher", writes)
			}
			next := start(t, reportsEvents, keys)
			time.Sleep(2 * time.Second)
			if door := next.robots.List()[0]; door.State != protocol.RobotUp || door.Readings != wantReadings {
				t.Errorf("events = %v: the door is %s with %d readings, want up with %d", reportsEvents, door.State, door.Readings, wantReadings)
			}
		})
	}
}

// deliver passes a reading to its host, and returns the numbers of commits and writes so far.
func (s *site) deliver(t *testing.T, p parcel, id, fields string) (commits, writes int) {
	t.Helper()
	reading, err := published.Parse(&protocol.Publish{ID: id, Robot: p.Robot, Interface: "custom", Reading: []byte(fields)})
	if err != nil {
		t.Fatal(err)
	}
	p.Readings = []*published.Reading{reading}
	if _, err := s.service.accept(t.Context(), &p, &hostapi.Claim{}); err != nil {
		t.Fatal(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.commits, s.writes
}

func TestEventIsReplacedInOneCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t, true, nil)
		door := parcel{Robot: "door", Session: "session", Edge: "b", Stream: 1}
		before, _ := s.deliver(t, door, "1", `{"open":true}`)
		after, writes := s.deliver(t, door, "2", `{"open":false}`)
		if after != before+1 {
			t.Errorf("a change took %d commits", after-before)
		}
		time.Sleep(100 * time.Millisecond)
		if _, later := s.deliver(t, door, "3", `{"open":false}`); later != writes {
			t.Errorf("a repeat caused %d writes", later-writes)
		}
	})
}

func TestOnlyDatedParcelsAreLate(t *testing.T) {
	for _, c := range []struct {
		name       string
		date       expiry.Date
		wantSilent bool
	}{
		{"undated", expiry.Date{}, false},
		{"timely", expiry.Date{Incarnation: "i", Time: 9100 * time.Millisecond}, false},
		{"late", expiry.Date{Incarnation: "i", Time: 8900 * time.Millisecond}, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := start(t, true, nil)
			time.Sleep(10 * time.Second)
			door := parcel{Robot: "door", Session: "session", Edge: "peer", Stream: 1}
			s.deliver(t, door, "1", `{"open":true}`)
			door.Date = c.date
			s.deliver(t, door, "2", `{"open":false}`)
			if isSilent := s.robots.Publishers().Statuses("door")[0].LacksReading; isSilent != c.wantSilent {
				t.Errorf("%s: silent is %v, want %v", c.name, isSilent, c.wantSilent)
			}
		})
	}
}

func TestOvertakenEventIsNotRestored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t, true, nil)
		time.Sleep(10 * time.Second)
		door := parcel{Robot: "door", Session: "session", Edge: "peer", Stream: 1}
		door.Date = expiry.Date{Incarnation: "i", Time: 10 * time.Second}
		s.deliver(t, door, "2", `{"open":true}`)
		door.Date.Time = 5 * time.Second
		s.deliver(t, door, "1", `{"open":false}`)
		for range 20 {
			time.Sleep(probeEach)
			if !s.robots.Publishers().Statuses("door")[0].LacksReading {
				t.Fatal("the door counts again with its older reading")
			}
		}
	})
}

func TestStalledPeerDoesNotHideALocalFreeze(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t, true, nil)
		s.publish(t, 1)
		s.hasStalledPeer.Store(true)
		s.deliver(t, parcel{Robot: "gate", Session: "remote", Edge: "peer", Stream: 1}, "1", `{"open":true}`)
		time.Sleep(2 * time.Second)
		isSilent := func() bool { return s.robots.Publishers().Statuses("door")[0].LacksReading }
		if isSilent() {
			t.Fatal("the door is silent while it answers")
		}
		s.lag.Store(int64(2 * published.MaxLag))
		for range 6 {
			time.Sleep(2 * probeEach)
			if !isSilent() {
				t.Fatal("the frozen door still counts")
			}
		}
	})
}

func TestMemberStaysUntilForget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t, true, nil)
		s.publish(t, 1)
		s.mu.Lock()
		s.hasEnded = true
		s.mu.Unlock()
		time.Sleep(2 * time.Minute)
		if all := s.robots.List(); len(all) != 1 || all[0].State != protocol.RobotAway {
			t.Fatalf("got %+v, want a door that is away", all)
		}
		dropped, _ := s.service.Forget("door")
		if keys, _ := s.publish(t, 0); !dropped.Robot || len(keys) > 0 || s.service.Memory() != 0 {
			t.Errorf("forget gave %+v, and left %v and %d bytes", dropped, keys, s.service.Memory())
		}
	})
}
