package mainjob

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

// patternSite is a program at the first of two brokers. That reads r0, and the other r1 and s0.
type patternSite struct {
	*rig.Rig
	robots  []*rig.Robot
	brokers []*rig.Broker
	host    *rig.Host
	program *callboard.Client
}

func atPatternSite(t *testing.T, name string, test func(s *patternSite)) {
	t.Run(name, func(t *testing.T) {
		rig.Simulate(t, func(t *testing.T) {
			s := &patternSite{Rig: rig.Of(t), robots: []*rig.Robot{{}, {}, {}}}
			s.brokers = s.Mesh(s.Player(s.robots[0]).Table("r0"), s.Player(s.robots[1]).Table("r1")+s.Player(s.robots[2]).Table("s0"))
			s.brokers[0].AwaitRobots(3)
			s.host = s.NewHost()
			var err error
			s.program, err = s.host.Connect(t.Context(), callboard.Config{Brokers: []string{s.brokers[0].WebSocketURL()}})
			s.Must(err)
			t.Cleanup(s.program.Close)
			test(s)
		})
	})
}

// send returns each robot's outcome, such as "r0 ok, r1 conflict".
func (s *patternSite) send(robots, name string, args ...any) string {
	text, err := s.program.Command(s.Context(), callboard.Command{Robot: robots, Name: name, Args: args})
	if err != nil {
		return err.Error()
	}
	var result protocol.PatternResult
	if len(text) > 0 {
		s.Must(json.Unmarshal(text, &result))
	}
	var outcomes []string
	for _, r := range result.Robots {
		outcome := "ok"
		if !r.OK {
			outcome = string(r.Error.Code)
		}
		outcomes = append(outcomes, r.Robot+" "+outcome)
	}
	for _, broker := range result.Unreachable {
		outcomes = append(outcomes, broker+" unreachable")
	}
	return strings.Join(outcomes, ", ")
}

func (s *patternSite) drive(want string, args ...any) {
	s.Helper()
	if got := s.send("r*", "velocity", args...); got != want {
		s.Fatalf("the outcome is %q; expected %q", got, want)
	}
}

func (s *patternSite) wantSpeedsAfter(wait time.Duration, want ...float64) {
	s.Helper()
	time.Sleep(wait)
	var got []float64
	for _, robot := range s.robots {
		got = append(got, robot.Speed())
	}
	if !slices.Equal(got, want) {
		s.Fatalf("after %v, the speeds are %v; expected %v", wait, got, want)
	}
}

func (s *patternSite) delayLink(delay time.Duration) {
	s.brokers[0].Cable.SetPath(s.brokers[1].Cable, memnet.Path{Delay: delay})
}

func TestPatternVelocity(t *testing.T) {
	atPatternSite(t, "has one deadline", func(s *patternSite) {
		s.delayLink(200 * time.Millisecond)
		sent := time.Now()
		s.drive("r0 ok, r1 ok", 0.5, 0, 0, 3)
		s.wantSpeedsAfter(2700*time.Millisecond-time.Since(sent), 0.5, 0.5, 0)
		s.wantSpeedsAfter(350*time.Millisecond, 0, 0, 0)
	})
	atPatternSite(t, "respects a hold", func(s *patternSite) {
		s.send("r1", "hold")
		s.drive("r0 ok, r1 conflict", 0.5)
		s.wantSpeedsAfter(time.Second, 0.5, 0, 0)
	})
	atPatternSite(t, "expires", func(s *patternSite) {
		s.delayLink(2500 * time.Millisecond)
		s.drive("r0 ok, b1 unreachable", 0.5)
		s.wantSpeedsAfter(10*time.Second, 0.5, 0, 0)
	})
	atPatternSite(t, "reports wrong arguments", func(s *patternSite) {
		s.drive("r0 bad_message, r1 bad_message", "fast")
	})
	atPatternSite(t, "ends when its client closes", func(s *patternSite) {
		s.drive("r0 ok, r1 ok", 0.5)
		s.program.Close()
		s.wantSpeedsAfter(100*time.Millisecond, 0, 0, 0)
	})
	atPatternSite(t, "ends with its connection", func(s *patternSite) {
		s.send("s0", "velocity", 0.2, 0, 0, 60)
		s.drive("r0 ok, r1 ok", 0.5)
		s.wantSpeedsAfter(10*time.Second, 0.5, 0.5, 0.2)
		s.host.Cable.Crash()
		s.wantSpeedsAfter(100*time.Millisecond, 0, 0, 0)
	})
	atPatternSite(t, "ends while a link is down", func(s *patternSite) {
		s.drive("r0 ok, r1 ok", 0.5)
		s.brokers[1].Cable.Unplug()
		s.host.Cable.Crash()
		time.Sleep(2 * time.Minute)
		s.brokers[1].Cable.Plug()
		s.wantSpeedsAfter(time.Minute, 0, 0, 0)
	})
}

func TestPatternVelocityKeepsItsOrder(t *testing.T) {
	for _, later := range []callboard.Command{
		{Robot: "r1", Name: "stop"},
		{Robot: "r[1]", Name: "stop"},
		{Robot: "r1", Name: "velocity", Args: []any{0}},
		{Robot: "r[1]", Name: "velocity", Args: []any{0}},
	} {
		for _, delay := range []time.Duration{time.Millisecond, 300 * time.Millisecond} {
			atPatternSite(t, fmt.Sprint(later.Robot, " ", later.Name, " ", delay), func(s *patternSite) {
				s.delayLink(delay)
				var sending sync.WaitGroup
				sending.Go(func() { s.send("r*", "velocity", 0.5) })
				time.Sleep(time.Microsecond)
				s.send(later.Robot, later.Name, later.Args...)
				sending.Wait()
				s.wantSpeedsAfter(5*time.Second, 0.5, 0, 0)
			})
		}
	}
}

// The link is down for longer than a velocity lasts, so some never start.
func TestStreamOfPatternVelocitiesSurvivesLosses(t *testing.T) {
	atPatternSite(t, "50 Hz", func(s *patternSite) {
		s.delayLink(30 * time.Millisecond)
		var sending sync.WaitGroup
		defer sending.Wait()
		stream := func(ticks int) {
			for range ticks {
				sending.Go(func() { s.send("r*", "velocity", 0.5, 0, 0, 0.5) })
				time.Sleep(20 * time.Millisecond)
			}
		}
		stream(50)
		s.brokers[1].Cable.Stall()
		stream(35)
		s.brokers[1].Cable.Resume()
		stream(50)
		s.wantSpeedsAfter(0, 0.5, 0.5, 0)
	})
}

func TestPatternVelocityObeysEachRobotsBounds(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		const secret = "a-secret-of-16-bytes"
		secretFile := filepath.Join(t.TempDir(), "secret")
		r.Must(os.WriteFile(secretFile, []byte(secret), 0o600))
		s := &patternSite{Rig: r}
		var texts []string
		for _, side := range []string{"near", "far"} {
			table := func(name string) string {
				s.robots = append(s.robots, &rig.Robot{})
				return r.Player(s.robots[len(s.robots)-1]).Table(side + "-" + name)
			}
			text := table("free") + table("limited") + table("slow") + "max_speed = 0.3\n" + table("foreign")
			text += "[[rule]]\nname = \"crawl\"\nrobots = [\"*-limited\"]\nwhen = \"position.x < 99\"\nlimit = { speed = 0.1 }\n"
			text += fmt.Sprintf("[[token]]\nname = \"some\"\nsecret_file = %q\nrobots = [\"*-free\", \"*-limited\", \"*-slow\"]\n", secretFile)
			texts = append(texts, text)
		}
		s.brokers = r.Mesh(texts...)
		time.Sleep(5 * time.Second)
		program, err := r.Connect(t.Context(), callboard.Config{Brokers: []string{s.brokers[0].WebSocketURL()}, Token: secret})
		r.Must(err)
		t.Cleanup(program.Close)

		text, err := program.Command(t.Context(), callboard.Command{Robot: "*", Name: "velocity", Args: []any{0.5}})
		r.Must(err)
		var result protocol.PatternResult
		r.Must(json.Unmarshal(text, &result))
		var got []string
		for _, one := range result.Robots {
			got = append(got, fmt.Sprint(one.Robot, " ", one.OK, " ", one.LimitedBy))
		}
		want := []string{
			"far-free true []", "far-limited true [crawl]", "far-slow false []",
			"near-free true []", "near-limited true [crawl]", "near-slow false []",
		}
		if !slices.Equal(got, want) {
			t.Errorf("the result is %s; expected %q", text, want)
		}
		s.wantSpeedsAfter(time.Second, 0.5, 0.1, 0, 0, 0.5, 0.1, 0, 0)
	})
}
