//go:build unix

package failover

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/config"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

// The take becomes a plain hold of the same holder.
func TestStoredHoldAfterKill(t *testing.T) {
	brokertest.EachSuccession(t, allDeployments+" real-restart real-pair", func(s *brokertest.Succession) {
		c := s.Connect(s.Active)
		if result := s.Order(c, "r0", "hold"); strings.Contains(result, "warnings") {
			s.Errorf("the hold has the result %s", result)
		}
		refusal := s.WantHeld(c, "r0")
		s.Order(c, "r0", "take")
		s.Drive(c, 0.5)
		c = s.FailOver()
		s.AwaitSpeed(0)
		if got := s.WantHeld(c, "r0"); got != refusal {
			s.Errorf("the successor answers %q, want %q", got, refusal)
		}
		s.Order(c, "r0", "release")
		s.Drive(s.FailOver(), 0.2)
		s.WantMotions(0.5, 0.2)
	})
}

// The standby returns with an empty store, and so gets the hold in a snapshot.
func TestStoredHoldWithoutStandby(t *testing.T) {
	brokertest.EachSuccession(t, "pair", func(s *brokertest.Succession) {
		w := s.Twins
		standby := 1 - w.AwaitSync()
		mend := w.Lose("killed", standby)
		if result := s.Order(s.Connect(s.Active), "r0", "hold"); !strings.Contains(result, "not in sync") {
			s.Errorf("the hold has the result %s", result)
		}
		s.Must(os.RemoveAll(w.Sides[standby].DataDir()))
		mend()
		s.WantHeld(s.LoseSide("switched"), "r0")
		c := s.LoseSide("ended")
		s.WantHeld(c, "r0")
		s.Order(c, "r0", "release")
		s.Drive(c, 0.2)
		s.WantMotions(0.2)
	})
}

func TestStoredHoldAfterPowerCut(t *testing.T) {
	brokertest.EachSuccession(t, "restart", func(s *brokertest.Succession) {
		cutPower := func() *callboard.Client {
			s.Active.Kill()
			s.Must(os.Truncate(filepath.Join(s.Active.DataDir(), "tail-0"), 0))
			s.Must(os.Truncate(filepath.Join(s.Active.DataDir(), "tail-1"), 0))
			s.Must(os.Remove(filepath.Join(s.Active.DataDir(), "marker")))
			return s.FailOver()
		}
		s.Order(s.Connect(s.Active), "r0", "hold")
		c := cutPower()
		s.WantHeld(c, "r0")
		s.Order(c, "r0", "release")
		s.Drive(cutPower(), 0.2)
		s.WantMotions(0.2)
	})
}

func TestStoredHoldWithoutNATS(t *testing.T) {
	brokertest.EachSuccession(t, "fleet", func(s *brokertest.Succession) {
		c := s.Connect(s.Active)
		s.Drive(c, 0.5)
		s.NATS[0].Kill()
		if result := s.Order(c, "r0", "hold"); !strings.Contains(result, "not stored") {
			s.Errorf("the hold has the result %s", result)
		}
		s.AwaitSpeed(0)
		s.Must(s.NATS[0].Start())
		s.AwaitHoldStored()
		s.WantHeld(s.FailOver(), "r0")
	})
}

// A process that steps down for lack of NATS stores the hold in its next term.
func TestStoredHoldAfterSteppingDown(t *testing.T) {
	t.Parallel()
	s := brokertest.NewSuccession(t, "store")
	s.Active.Stop()
	rig.Of(s).Edit(s.File, "lease = 1", "lease = 3") // leaves time for the hold
	s.Active = s.Next()
	c := s.Connect(s.Active)
	s.Drive(c, 0.5)
	s.NATS[0].Kill()
	if result := s.Order(c, "r0", "hold"); !strings.Contains(result, "not stored") {
		s.Errorf("the hold has the result %s", result)
	}
	s.AwaitSpeed(0)
	s.Until("the process steps down", func() bool { return s.Metric("callboard_store_stepped_down_total") > 0 })
	s.Must(s.NATS[0].Start())
	s.WantHeld(s.Connect(s.Active), "r0")
	s.AwaitHoldStored()
	s.WantHeld(s.FailOver(), "r0")
}

// The hold follows a new name and a new address, and its release clears the records of both.
func TestStoredHoldInChangingFleet(t *testing.T) {
	brokertest.EachSuccession(t, "fleet", func(s *brokertest.Succession) {
		c := s.Connect(s.Active)
		replace := func(address, robot string) {
			s.RemoveFromFleet()
			s.Until("the robot is removed", func() bool { return s.Metric("callboard_fleet_servers") == 0 })
			s.Must(s.Bucket.Add(s.Ctx, []config.Player{{Address: address, Robot: robot}}))
			c = s.Connect(s.Active)
		}
		s.Order(c, "r0", "hold")
		for _, address := range []string{s.Address, respell(s.Address)} {
			replace(address, "new")
			s.WantHeld(c, "new")
			s.AwaitHoldStored()
		}
		s.Order(c, "new", "release")
		replace(s.Address, "r0")
		s.Drive(c, 0.2)
		s.WantMotions(0.2)
	})
}

func TestStoredHoldOfRemovedRobot(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := brokertest.NewSuccession(t, "restart")
		s.Order(s.Connect(s.Active), "r0", "hold")
		s.Active.Kill()
		table := fmt.Sprintf("[[player]]\naddress = %q\nrobot = \"r0\"\n", s.Address)
		rig.Of(s).Edit(s.File, table, "# removed")
		p, awaitWarning := s.StartLogged(s.File, "a hold remains")
		awaitWarning(s.Address)
		p.Stop()
		rig.Of(s).Edit(s.File, "# removed", table)
		s.WantHeld(s.FailOver(), "r0")
	})
}

func TestHoldInDoubtIsLogged(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := brokertest.NewSuccession(t, "restart")
		s.Order(s.Connect(s.Active), "r0", "hold")
		s.Active.Kill()
		rig.Of(s).Edit(s.File, `robot = "r0"`, fmt.Sprintf("robot = \"r1\"\n[[player]]\naddress = %q\nrobot = \"r0\"", rig.Of(t).FreeAddress()))
		_, awaitWarning := s.StartLogged(s.File, "cannot be identified for certain")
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
					s := &brokertest.Succession{TB: t, Ctx: ctx}
					bases := []*rig.Robot{&s.Robot, {Index: 1}, {}}
					fill := strings.NewReplacer("$A", rig.Of(s).Player(bases[0], bases[1]).Address, "$B", rig.Of(s).Player(bases[2]).Address, "$X", rig.Of(t).FreeAddress()).Replace
					file := rig.Of(s).Configure("a", fill(c.before))
					p := rig.Of(t).Serve(file)
					restart := func() {
						p.Stop()
						p.Start()
					}
					client := s.Connect(p)
					_, err := client.Command(ctx, callboard.Command{Robot: "r0", Name: "hold"})
					if (err != nil) != (name == "away") {
						t.Fatalf("hold: %v", err)
					}
					client.Close()
					rig.Of(s).Edit(file, fill(c.before), fill(c.after))
					map[string]func(){"reload": p.Reload, "restart": restart}[how]()
					free := strings.Fields(c.free)
					for robot := range strings.FieldsSeq(c.held) { // each release frees only its robot, for good
						s.Probe(p, 0.1, free...)
						client = s.Connect(p)
						s.WantHeld(client, robot)
						s.Order(client, robot, "release")
						client.Close()
						free = append(free, robot)
						restart()
					}
					rig.Of(s).Edit(file, fill(c.after), fill(one("$A", "r0")))
					restart()
					s.Probe(p, 0.2, "r0")
					s.AwaitSpeed(0.2)
					for i, base := range bases {
						if slices.ContainsFunc(base.Commands(), func(c rig.Command) bool { return c.Speed == brokertest.Forbidden }) {
							t.Errorf("base %d moved while it was held", i)
						}
					}
				})
			})
		}
	}
}
