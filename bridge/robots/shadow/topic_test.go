package shadow

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
)

// In a script, "own a 5" is a message with content a that this side gets at 5 s. The active has
// tested that of "mark a 5", and sent that of "state a 5" with its State.
func TestTopicRingKeepsWhatTheActiveHasNotTested(t *testing.T) {
	for name, c := range map[string]struct {
		script   string
		untested []float64
	}{
		"later here":               {"mark a 5, own a 5.01, own a 7", []float64{7}},
		"earlier here":             {"own a 4.99, own b 5, mark a 5", []float64{5}},
		"latched later":            {"own a 90, own a 95, state a 5", []float64{95}},
		"latched earlier":          {"own a 5, mark a 90, own a 91", []float64{91}},
		"latched after its mark":   {"mark a 5, own a 5.5", nil},
		"hours apart":              {"own a 5, own b 9000", []float64{5, 9000}},
		"missed, then equal":       {"state a 5, own a 9", []float64{9}},
		"mark before a repetition": {"own a 5, mark a 5.021, own a 5.02, own a 5.04", []float64{5.04}},
		"missed repetition":        {"mark a 5, own a 5.05, own a 5.1, mark a 5.051", []float64{5.1}},
		"stopped clock":            {"own a 5, own a 5, own a 5, mark a 5, mark a 5", []float64{5}},
		"clock runs backwards":     {"own a 5, mark a 5, mark b 6, own c 1", []float64{1}},
	} {
		t.Run(name, func(t *testing.T) {
			var now api.Instant
			var marker Marker
			ring := &topicRing{now: &now}
			for line := range strings.SplitSeq(c.script, ",") {
				var step, content string
				var time float64
				if _, err := fmt.Sscan(line, &step, &content, &time); err != nil {
					t.Fatal(err)
				}
				now = max(now, api.Instant(time*float64(api.Second)))
				hash := Hash(1, []byte(content))
				if step == "own" {
					ring.Put(now, time, hash, &message{Message: Message{Time: time}})
					continue
				}
				mark := marker.Test(time, hash)
				if step == "state" {
					ring.Agree(mark)
				}
				ring.Pass(mark)
			}
			rest, aligned := ring.Take()
			var got []float64
			for _, m := range rest {
				got = append(got, m.Time)
			}
			if !aligned || !slices.Equal(got, c.untested) {
				t.Errorf("got %v, aligned %v, want %v", got, aligned, c.untested)
			}
		})
	}
}

func TestTopicRingIsBounded(t *testing.T) {
	for _, size := range []int{1, maxTopicBytes / 2} {
		ring := &topicRing{now: new(api.Instant)}
		body := make([]byte, size)
		for range maxTopicMessages + 1 {
			ring.Put(0, 0, 1, &message{Message: Message{Body: body}})
		}
		if rest, aligned := ring.Rest(); aligned || len(rest) > maxTopicMessages || len(rest)*size > maxTopicBytes+size {
			t.Errorf("it keeps %d messages of %d bytes, aligned %v", len(rest), size, aligned)
		}
	}
}

func TestTopicRingExpiresUnmarkedLiveMessages(t *testing.T) {
	var now api.Instant
	ring := &topicRing{now: &now}
	for range 3 {
		now += 2 * settled
		ring.Put(now, 0, 1, &message{})
	}
	if rest, aligned := ring.Rest(); aligned || len(rest) != 1 {
		t.Errorf("it keeps %d messages, aligned %v", len(rest), aligned)
	}
}

func topicAt(index uint16, name string) *player.Device {
	return &player.Device{
		Addr: player.Addr{Interf: player.InterfaceTopic, Index: index}, Robot: "r",
		Annotation: player.Annotation{Topic: &player.Topic{Name: name, Type: "std_msgs/Bool"}},
	}
}

func TestMissedEventIsUnsoundUntilStateArrives(t *testing.T) {
	m, err := subscribe.New(subscribe.Config{})
	if err != nil {
		t.Fatal(err)
	}
	by := m.Prepare(nil)
	r := NewRobot(m.NewSession(subscribe.SessionConfig{Robot: "r"}), NewRecorder().Trail("r"))
	r.Up(0, nil)
	now := 2 * settled
	active := topicAt(3, "/estop")
	tested := &Tested{Device: active.Addr, Topic: topicName(active), Mark: mark3}
	follow := func(x Item, wants bool) {
		t.Helper()
		now += settled
		r.Follow(now, x, by)
		r.Advance()
		if r.Sound() == wants || r.Wants(now) != wants {
			t.Fatalf("after %T: sound %v, wants %v", x, r.Sound(), r.Wants(now))
		}
	}
	state := func() *State {
		return &State{
			Devices:  []DeviceState{{Addr: active.Addr, Topic: tested.Topic, Mark: tested.Mark, Messages: []Message{{Subtype: iface.DataTopicMessage}}}},
			Policies: []subscribe.Policy{{Device: active.Addr, Verdicts: "6:3 241:3"}},
		}
	}
	follow(state(), false) // the topic is not open here
	r.Changed(topicAt(4, "/estop"))
	follow(&Flushed{}, true)
	s := state()
	follow(s, false)
	if p := s.Policies[0]; p.Device.Index != 4 || p.Verdicts != "6:3 241:4" {
		t.Errorf("the policy has the active's index: %+v", p)
	}
	tested.Mark.Time++
	follow(tested, false)
	follow(&Flushed{}, true)
	if r.GoOn() {
		t.Error("it resumes on the message before the one that it has missed")
	}
	follow(state(), false)
}

func TestStateOmitsAClosedTopic(t *testing.T) {
	trail := NewRecorder().Trail("r")
	topic := topicAt(3, "/estop")
	trail.Changed(topic)
	trail.Tested(topic.Addr, 1, iface.DataTopicMessage, 5, nil)
	trail.Changed(&player.Device{Addr: topic.Addr})
	var s State
	trail.Post(&s)
	if len(s.Devices) > 0 {
		t.Errorf("got %+v", s.Devices)
	}
}
