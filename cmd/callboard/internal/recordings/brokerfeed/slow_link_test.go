package brokerfeed

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/recording"
	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

// brokerOfWorlds starts a broker that reads one robot, WORLD-r0, in each world.
func brokerOfWorlds(r *rig.Rig, worlds ...string) *callboard.Client {
	var tables string
	for _, world := range worlds {
		tables += r.Player(&rig.Robot{}).Table(world+"-r0") + fmt.Sprintf("world = %q\n", world)
	}
	broker := r.Broker("b1", tables)
	time.Sleep(5 * time.Second)
	return r.Client(broker)
}

func TestRecorderSaysThatItAwaitsFloorPlans(t *testing.T) {
	for delay, want := range map[time.Duration]int{time.Second: 0, 5 * time.Second: 1} {
		rig.Simulate(t, func(t *testing.T) {
			r := rig.Of(t)
			client := brokerOfWorlds(r, "a")
			config := callboard.Config{Brokers: []string{"ws://127.0.0.1:1/ws"}}
			config.Dial = func(context.Context, string, string) (net.Conn, error) {
				time.Sleep(delay)
				return nil, errors.New("the link is slow")
			}
			log := r.NewLog("recorder")
			_, err := Files(t.Context(), client, config, nil, nil, log.Logger())
			r.Must(err)
			time.Sleep(time.Minute)
			if got := strings.Count(log.String(), "has not started yet"); got != want {
				t.Errorf("%d notices after a wait of %v, want %d", got, delay, want)
			}
		})
	}
}

func TestRecorderAsksOnlyForTheSelectedFloorPlans(t *testing.T) {
	for patterns, want := range map[string]string{"": "abc", "a-* c-r0": "ac", "a-* later": "abc"} {
		rig.Simulate(t, func(t *testing.T) {
			r := rig.Of(t)
			client := brokerOfWorlds(r, "a", "b", "c")
			config := callboard.Config{Brokers: []string{"ws://127.0.0.1:1/ws"}}
			config.Dial = func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("the link is down") }
			log := r.NewLog("recorder")
			_, err := Files(t.Context(), client, config, strings.Fields(patterns), nil, log.Logger())
			r.Must(err)
			asked := ""
			for _, world := range []string{"a", "b", "c"} {
				if strings.Contains(log.String(), "world="+world) { // each request fails with a warning
					asked += world
				}
			}
			if asked != want {
				t.Errorf("the patterns %q asked for the worlds %q, want %q", patterns, asked, want)
			}
		})
	}
}

func TestARobotWithoutAWorldMayNeedAnyFloorPlan(t *testing.T) {
	robots := []placedRobot{{Robot: "r0", World: "cave"}, {Robot: "r1"}, {Robot: "x0", World: "hospital"}}
	for _, pattern := range []string{"r1", "r*"} {
		if got := selectedWorlds(robots, []string{pattern}); !slices.Equal(got, []string{"cave", "hospital"}) {
			t.Errorf("%s: the worlds are %v, want all", pattern, got)
		}
	}
}

func TestOneListServesRobotsThatCameUpTogether(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		client := brokerOfWorlds(r, "a", "b", "c")
		log := r.NewLog("recorder")
		var up []string
		source := NewFeed(client, nil, log.Logger()).source
		source.put = func(record *recording.Record) {
			if record.Kind == recording.Up && len(record.Devices) > 0 {
				up = append(up, record.Robot)
			}
		}
		tell := func(robot, state string, afterListed float64) error {
			event := protocol.Robot{Robot: robot, State: state, Since: source.robot(robot).since + afterListed, Seen: protocol.Versions{"b1": 1}}
			return source.take(t.Context(), &callboard.Robot{Robot: event})
		}
		r.Must(tell("unlisted", protocol.RobotUp, 1))
		client.Close() // from now on, asking for a list fails
		r.Must(tell("a-r0", protocol.RobotUp, 0))
		r.Must(tell("b-r0", protocol.RobotUp, 0.0005))
		if !slices.Equal(up, []string{"a-r0", "b-r0"}) {
			t.Errorf("recorded %v with their devices, want a-r0 and b-r0", up)
		}
		if text := log.String(); strings.Count(text, "did not list") != 1 || !strings.Contains(text, "robot=unlisted") {
			t.Errorf("want one warning, of the unlisted robot; the log is\n%s", text)
		}
		r.Must(tell("b-r0", protocol.RobotAway, 1))
		if tell("b-r0", protocol.RobotUp, 0) == nil {
			t.Error("a robot that came back was recorded from the old list")
		}
		if tell("c-r0", protocol.RobotUp, 1) == nil {
			t.Error("a robot that came up after the list was recorded from it")
		}
	})
}
