package input

import (
	"maps"
	"math"
	"testing"

	"callboard/player"
)

// sender is one input of a real robot, whose readings are on time.
type sender struct {
	Record
	in   *Input
	time float64
}

var sources = map[string]player.Device{
	"topic":     {Addr: player.Addr{Interf: player.InterfaceTopic}},
	"published": {Addr: player.Addr{Interf: player.InterfaceCustom}, Annotation: player.Annotation{Published: true}},
	"device":    {Addr: player.Addr{Interf: player.InterfaceBumper}},
}

func newSender(d player.Device) *sender {
	s := &sender{Record: Record{Live: true, Server: RealServer}, in: Of(&d), time: 100}
	s.Add(s.in)
	return s
}

func (s *sender) send(count int, gaps ...float64) {
	for i := range count {
		s.time += gaps[i%len(gaps)]
		s.Take(s.in, s.time, s.time)
	}
}

func (s *sender) lifetime(need Need) float64 {
	return math.Round(s.Expiry(s.in, need).Left*100) / 100
}

func TestUnevenStreamsExpire(t *testing.T) {
	for name, device := range sources {
		for _, gaps := range [][]float64{{0.05, 0.15}, {0.5, 1.5}, {0.001, 0.001, 0.3}, {0.02, 0.3, 0.07, 0.15}} {
			s := newSender(device)
			s.send(60, gaps...)
			stored := s.Streams()
			for i := range 100 {
				gap := gaps[i%len(gaps)]
				if left := s.lifetime(Need{}); !s.in.IsStream() || left < gap || left > 5 {
					t.Fatalf("%s with gaps %v: current for %v s", name, gaps, left)
				}
				s.send(1, gap)
				if !maps.Equal(stored, s.Streams()) {
					t.Fatalf("%s with gaps %v: the stored %v has become %v", name, gaps, stored, s.Streams())
				}
			}
		}
	}
}

func TestDeclarationsDecide(t *testing.T) {
	events := player.Declaration{Events: true}
	for name, device := range sources {
		for _, c := range []struct {
			declared player.Declaration
			messages int
			need     Need
			want     float64
		}{
			{events, 20, Need{}, math.Inf(1)},
			{events, 20, Need{Timeout: 1, Blanket: true}, math.Inf(1)},
			{events, 20, Need{Timeout: 1}, 1},
			{player.Declaration{Period: 2}, 1, Need{}, 6},
			{player.Declaration{Period: 2}, 20, Need{}, 6},
			{player.Declaration{Period: 2}, 20, Need{Timeout: 1, Blanket: true}, 1},
			{player.Declaration{Stream: true}, 1, Need{}, MinTimeout},
		} {
			device.Annotation.Declared = c.declared
			s := newSender(device)
			s.send(c.messages, 0.1)
			if got := s.lifetime(c.need); got != c.want || s.in.Guess() != "" {
				t.Errorf("%s, %+v: current for %v s, with the guess %q", name, c, got, s.in.Guess())
			}
		}
	}
}

func TestOnlyInputsWithPublishersRestUndeclared(t *testing.T) {
	for name, want := range map[string]float64{"topic": math.Inf(1), "published": math.Inf(1), "device": MinTimeout} {
		s := newSender(sources[name])
		s.send(1, 1)
		if got := s.lifetime(Need{}); got != want {
			t.Errorf("%s: current for %v s, want %v", name, got, want)
		}
	}
}

func TestStreamOutlastsReconnectAndRestart(t *testing.T) {
	for _, name := range []string{"topic", "published"} {
		device := sources[name]
		reconnected := newSender(device)
		reconnected.send(8, 1)
		restarted := newSender(device)
		restarted.ExpectStreams(reconnected.Streams())
		reconnected.Clear()
		reconnected.in = Of(&device)
		reconnected.Add(reconnected.in)
		for _, s := range []*sender{reconnected, restarted} {
			s.send(1, 1)
			if got := s.lifetime(Need{}); got != 3 {
				t.Errorf("%s: current for %v s, want 3", name, got)
			}
		}
	}
}

func TestEventsOfADeviceMayBeInABacklog(t *testing.T) {
	s := newSender(sources["device"])
	s.in.Declared.Events = true
	s.MeasureLink(0.01)
	s.send(1, 1)
	for _, trip := range []float64{0.01, 2, 0.01} {
		s.time += 5
		s.Advance(s.time)
		s.RoundTrip(s.time-trip, s.time-trip)
		if isCurrent := s.lifetime(Need{}) > 0; isCurrent != (trip < 1) {
			t.Errorf("after a round trip of %v s, current is %v", trip, isCurrent)
		}
	}
}

func TestLatchedMessageOfEachConnectionFreesNoRobot(t *testing.T) {
	device := sources["topic"]
	limit := Need{Prompt: true}
	s := newSender(device)
	s.send(30, 0.1)
	for reconnects := range 3 {
		s.Clear()
		s.in = Of(&device)
		s.Add(s.in)
		s.send(1, 5)
		if got := s.lifetime(limit); got > 0 {
			t.Errorf("reconnect %d: one message is current for %v s", reconnects, got)
		}
	}
	s.send(1, 0.1)
	if s.lifetime(limit) <= 0 {
		t.Error("the second message of a connection is not current")
	}
}

func TestOdometryOfASimulatorSaysNothingOfARealRobot(t *testing.T) {
	newBase := func(r *Record) *Input {
		base := &Input{Name: "position2d:0", isPosition: true}
		r.Add(base)
		return base
	}
	simulated := &Record{Live: true, Server: SimulatedServer}
	simulated.NoteStreamAtRest(newBase(simulated))
	for server, want := range map[Server]bool{SimulatedServer: true, RealServer: false} {
		restarted := &Record{Live: true, Server: server}
		base := newBase(restarted)
		restarted.ExpectStreams(simulated.Streams())
		if base.StreamsAtRest != want {
			t.Errorf("at a server of kind %v, StreamsAtRest is %t", server, base.StreamsAtRest)
		}
	}
}
