//go:build unix

package bridge_test

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/internal/rig"
	callboard "callboard/clients/go"
)

// forbidden is the speed, in m/s, that tests send to held robots.
const forbidden = 0.9

// order sends a command without arguments, and returns its result.
func (s *succession) order(c *callboard.Client, robot, name string) string {
	s.Helper()
	result, err := c.Command(s.ctx, callboard.Command{Robot: robot, Name: name})
	s.must(err)
	return string(result)
}

// wantHeld checks that a robot refuses a velocity, and returns the refusal.
func (s *succession) wantHeld(c *callboard.Client, robot string) string {
	s.Helper()
	_, err := c.Command(s.ctx, callboard.Command{Robot: robot, Name: "velocity", Args: []any{forbidden, 0, 0}})
	if err == nil || !strings.Contains(err.Error(), "conflict") {
		s.Fatalf("a velocity for the held robot %s: %v", robot, err)
	}
	return ages.ReplaceAllString(err.Error(), "(for some time")
}

var ages = regexp.MustCompile(`\(for [0-9hms]+`)

// wantMotions is wantSpeeds without the stops.
func (s *succession) wantMotions(want ...float64) {
	s.Helper()
	s.awaitSpeed(want[len(want)-1])
	if got := slices.DeleteFunc(s.robot.Speeds(), func(v float64) bool { return v == 0 }); !slices.Equal(got, want) {
		s.Errorf("the robot received the motions %v, want %v", got, want)
	}
}

// failOver kills the active broker, and returns a client of its successor.
func (s *succession) failOver() *callboard.Client {
	s.Helper()
	if s.twins != nil {
		return s.loseSide("killed")
	}
	s.active.Kill()
	s.active = s.next()
	return s.connect(s.active)
}

func (s *succession) loseSide(how string) *callboard.Client {
	active := s.twins.AwaitSync()
	mend := s.twins.Lose(how, active)
	s.active = s.twins.Sides[1-active]
	c := s.connect(s.active)
	mend()
	return c
}

// The take becomes a plain hold of the same holder.
func TestStoredHoldAfterKill(t *testing.T) {
	eachSuccession(t, allDeployments+" real-restart real-pair", func(s *succession) {
		c := s.connect(s.active)
		if result := s.order(c, "r0", "hold"); strings.Contains(result, "warnings") {
			s.Errorf("the hold has the result %s", result)
		}
		refusal := s.wantHeld(c, "r0")
		s.order(c, "r0", "take")
		s.drive(c, 0.5)
		c = s.failOver()
		s.awaitSpeed(0)
		if got := s.wantHeld(c, "r0"); got != refusal {
			s.Errorf("the successor answers %q, want %q", got, refusal)
		}
		s.order(c, "r0", "release")
		s.drive(s.failOver(), 0.2)
		s.wantMotions(0.5, 0.2)
	})
}

// The standby returns with an empty store, and so gets the hold in a snapshot.
func TestStoredHoldWithoutStandby(t *testing.T) {
	eachSuccession(t, "pair", func(s *succession) {
		w := s.twins
		standby := 1 - w.AwaitSync()
		mend := w.Lose("killed", standby)
		if result := s.order(s.connect(s.active), "r0", "hold"); !strings.Contains(result, "not in sync") {
			s.Errorf("the hold has the result %s", result)
		}
		s.must(os.RemoveAll(w.Sides[standby].DataDir()))
		mend()
		s.wantHeld(s.loseSide("switched"), "r0")
		c := s.loseSide("ended")
		s.wantHeld(c, "r0")
		s.order(c, "r0", "release")
		s.drive(c, 0.2)
		s.wantMotions(0.2)
	})
}

func TestStoredHoldAfterPowerCut(t *testing.T) {
	eachSuccession(t, "restart", func(s *succession) {
		cutPower := func() *callboard.Client {
			s.active.Kill()
			s.must(os.Truncate(filepath.Join(s.active.DataDir(), "tail-0"), 0))
			s.must(os.Truncate(filepath.Join(s.active.DataDir(), "tail-1"), 0))
			s.must(os.Remove(filepath.Join(s.active.DataDir(), "marker")))
			return s.failOver()
		}
		s.order(s.connect(s.active), "r0", "hold")
		c := cutPower()
		s.wantHeld(c, "r0")
		s.order(c, "r0", "release")
		s.drive(cutPower(), 0.2)
		s.wantMotions(0.2)
	})
}

func TestStoredHoldWithoutNATS(t *testing.T) {
	eachSuccession(t, "fleet", func(s *succession) {
		c := s.connect(s.active)
		s.drive(c, 0.5)
		s.nats[0].Kill()
		if result := s.order(c, "r0", "hold"); !strings.Contains(result, "not stored") {
			s.Errorf("the hold has the result %s", result)
		}
		s.awaitSpeed(0)
		s.must(s.nats[0].Start())
		s.awaitHoldStored()
		s.wantHeld(s.failOver(), "r0")
	})
}

// A process that steps down for lack of NATS stores the hold in its next term.
func TestStoredHoldAfterSteppingDown(t *testing.T) {
	t.Parallel()
	s := newSuccession(t, "store")
	s.active.Stop()
	rig.Of(s).Edit(s.file, "lease = 1", "lease = 3") // leaves time for the hold
	s.active = s.next()
	c := s.connect(s.active)
	s.drive(c, 0.5)
	s.nats[0].Kill()
	if result := s.order(c, "r0", "hold"); !strings.Contains(result, "not stored") {
		s.Errorf("the hold has the result %s", result)
	}
	s.awaitSpeed(0)
	s.until("the process steps down", func() bool { return s.metric("callboard_store_stepped_down_total") > 0 })
	s.must(s.nats[0].Start())
	s.wantHeld(s.connect(s.active), "r0")
	s.awaitHoldStored()
	s.wantHeld(s.failOver(), "r0")
}

func (s *succession) awaitHoldStored() {
	s.Helper()
	s.until("the hold is stored", func() bool {
		answer, err := rig.Of(s).HTTP().Get(s.active.URL + "/api/robots")
		s.must(err)
		defer answer.Body.Close()
		list, err := io.ReadAll(answer.Body)
		s.must(err)
		return strings.Contains(string(list), `"hold":`) && !strings.Contains(string(list), `"unstored"`)
	})
}

// The hold follows a new name and a new address, and its release clears the records of both.
func TestStoredHoldInChangingFleet(t *testing.T) {
	eachSuccession(t, "fleet", func(s *succession) {
		c := s.connect(s.active)
		replace := func(address, robot string) {
			s.removeFromFleet()
			s.until("the robot is removed", func() bool { return s.metric("callboard_fleet_servers") == 0 })
			s.must(s.bucket.Add(s.ctx, []config.Player{{Address: address, Robot: robot}}))
			c = s.connect(s.active)
		}
		s.order(c, "r0", "hold")
		for _, address := range []string{s.address, respell(s.address)} {
			replace(address, "new")
			s.wantHeld(c, "new")
			s.awaitHoldStored()
		}
		s.order(c, "new", "release")
		replace(s.address, "r0")
		s.drive(c, 0.2)
		s.wantMotions(0.2)
	})
}

func TestStoredHoldOfRemovedRobot(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := newSuccession(t, "restart")
		s.order(s.connect(s.active), "r0", "hold")
		s.active.Kill()
		table := fmt.Sprintf("[[player]]\naddress = %q\nrobot = \"r0\"\n", s.address)
		rig.Of(s).Edit(s.file, table, "# removed")
		p, awaitWarning := s.startLogged(s.file, "a hold remains")
		awaitWarning(s.address)
		p.Stop()
		rig.Of(s).Edit(s.file, "# removed", table)
		s.wantHeld(s.failOver(), "r0")
	})
}

func TestHoldInDoubtIsLogged(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := newSuccession(t, "restart")
		s.order(s.connect(s.active), "r0", "hold")
		s.active.Kill()
		rig.Of(s).Edit(s.file, `robot = "r0"`, fmt.Sprintf("robot = \"r1\"\n[[player]]\naddress = %q\nrobot = \"r0\"", rig.Of(t).FreeAddress()))
		_, awaitWarning := s.startLogged(s.file, "cannot be identified for certain")
		awaitWarning("r1, r0")
	})
}

// The server A has the bases 0 and 1, the server B a third, and X is down. r0 is held.
func TestStoredHoldFollowsDevices(t *testing.T) {
	t.Parallel()
	one := func(address, name string) string {
		return fmt.Sprintf("[[player]]\naddress = %q\nrobot = %q\n", address, name)
	}
	two := func(first, second string) string {
		return fmt.Sprintf("[[player]]\naddress = \"$A\"\n[player.robots]\n%s = [\"*:0\"]\n%s = [\"position2d:1\"]\n", first, second)
	}
	for name, c := range map[string]struct{ before, after, held, free string }{
		"unchanged":       {two("r0", "r1"), two("r0", "r1"), "r0", "r1"},
		"swapped servers": {one("$A", "r0") + one("$B", "r1"), one("$A", "r1") + one("$B", "r0"), "r1 r0", ""},
		"swapped devices": {two("r0", "r1"), two("r1", "r0"), "r0 r1", ""},
		"renamed":         {two("r1", "r0"), two("r1", "new"), "new", "r1"},
		"split":           {one("$A", "r0"), two("r0", "x") + one("$B", "y"), "r0 x", "y"},
		"merged":          {two("r0", "r1"), one("$A", "x"), "x", ""},
		"away":            {one("$X", "r0") + one("$B", "r1"), one("$A", "r0") + one("$B", "r1"), "r0", "r1"},
	} {
		for _, how := range []string{"reload", "restart"} {
			t.Run(name+"/"+how, func(t *testing.T) {
				t.Parallel()
				rig.Simulate(t, func(t *testing.T) {
					ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
					defer cancel()
					s := &succession{TB: t, ctx: ctx}
					bases := []*rig.Robot{&s.robot, {Index: 1}, {}}
					fill := strings.NewReplacer("$A", rig.Of(s).Player(bases[0], bases[1]).Address, "$B", rig.Of(s).Player(bases[2]).Address, "$X", rig.Of(t).FreeAddress()).Replace
					file := rig.Of(s).Configure("a", fill(c.before))
					p := rig.Of(t).Serve(file)
					restart := func() {
						p.Stop()
						p.Start()
					}
					client := s.connect(p)
					_, err := client.Command(ctx, callboard.Command{Robot: "r0", Name: "hold"})
					if (err != nil) != (name == "away") {
						t.Fatalf("hold: %v", err)
					}
					client.Close()
					rig.Of(s).Edit(file, fill(c.before), fill(c.after))
					map[string]func(){"reload": p.Reload, "restart": restart}[how]()
					free := strings.Fields(c.free)
					for robot := range strings.FieldsSeq(c.held) { // each release frees only its robot, for good
						s.probe(p, 0.1, free...)
						client = s.connect(p)
						s.wantHeld(client, robot)
						s.order(client, robot, "release")
						client.Close()
						free = append(free, robot)
						restart()
					}
					rig.Of(s).Edit(file, fill(c.after), fill(one("$A", "r0")))
					restart()
					s.probe(p, 0.2, "r0")
					s.awaitSpeed(0.2)
					for i, base := range bases {
						if slices.ContainsFunc(base.Commands(), func(c rig.Command) bool { return c.Speed == forbidden }) {
							t.Errorf("base %d moved while it was held", i)
						}
					}
				})
			})
		}
	}
}
