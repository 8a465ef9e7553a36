//go:build unix

package failover

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

func respell(address string) string { return strings.Replace(address, "127.0.0.1", "localhost", 1) }

func TestOwedStopAfterRename(t *testing.T) {
	brokertest.EachSuccession(t, allDeployments, func(s *brokertest.Succession) {
		if w := s.Twins; w != nil { // the standby gets the new name first
			standby := 1 - slices.Index(w.Sides[:], s.Active)
			w.Sides[standby].Stop()
			rig.Of(s).Edit(w.Sides[standby].File, `"r0"`, `"new"`)
			w.Sides[standby] = rig.Of(s).Serve(w.Sides[standby].File)
			w.AwaitSync()
		}
		s.Drive(s.Connect(s.Active), 0.5, 600)
		s.Active.Kill()
		if s.Bucket != nil {
			s.Must(s.Bucket.Add(s.Ctx, []config.Player{{Address: s.Address, Robot: "new"}}))
		} else if s.Twins == nil {
			rig.Of(s).Edit(s.File, `"r0"`, `"new"`)
		}
		next := s.Next()
		s.AwaitSpeed(0)
		if s.Twins != nil {
			return
		}
		s.Probe(next, 0.1, "new")
		next.Kill()
		s.Probe(s.Next(), 0.2, "new")
		s.AwaitSpeed(0.2)
		s.WantSpeeds(0.5, 0, 0.1, 0.2)
	})
}

// The server A has the moving base 0 and the base 1. The server B has a third base.
func TestOwedStopFollowsDevice(t *testing.T) {
	t.Parallel()
	one := func(address, name string) string {
		return fmt.Sprintf("[[player]]\naddress = %q\nrobot = %q\n", address, name)
	}
	two := func(address, first, second string) string {
		return fmt.Sprintf("[[player]]\naddress = %q\n[player.robots]\n%s = [\"position2d:0\"]\n%s = [\"position2d:1\"]\n", address, first, second)
	}
	for name, c := range map[string]struct {
		before, after, robots string
		stopped               [3]bool
	}{
		"swapped servers": {one("$A", "r0") + one("$B", "r1"), one("$A", "r1") + one("$B", "r0"), "r0 r1", [3]bool{true, true, false}},
		"swapped devices": {two("$A", "r0", "r1"), two("$A", "r1", "r0"), "r0 r1", [3]bool{true}},
		"one renamed":     {two("$A", "r0", "r1"), two("$A", "new", "r1"), "new r1", [3]bool{true}},
		"split":           {one("$A", "r0"), two("$A", "x", "y") + one("$B", "r0"), "x y r0", [3]bool{true, true, false}},
		"merged":          {two("$A", "r0", "r1"), one("$A", "x"), "x", [3]bool{true, true, false}},
		"respelt":         {one("$A", "r0") + one("$B", "r1"), one("$a", "r0") + one("$B", "r1"), "r0 r1", [3]bool{true, true, false}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rig.Simulate(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				s := &brokertest.Succession{TB: t, Ctx: ctx}
				bases := []*rig.Robot{&s.Robot, {Index: 1}, {}}
				a, b := rig.Of(s).Player(bases[0], bases[1]).Address, rig.Of(s).Player(bases[2]).Address
				fill := strings.NewReplacer("$A", a, "$a", respell(a), "$B", b).Replace
				file := rig.Of(s).Configure("a", fill(c.before))
				p := rig.Of(t).Serve(file)
				s.Probe(p, 0.1, "r0")
				s.Drive(s.Connect(p), 0.5, 600)
				rig.Of(s).Edit(file, fill(c.before), fill(c.after))
				for _, speed := range []float64{0.2, 0.3} { // the second restart stops nothing
					p.Kill()
					p = rig.Of(t).Serve(file)
					s.Probe(p, speed, strings.Fields(c.robots)...)
				}
				p.Stop()
				for i, base := range bases {
					stops := len(slices.DeleteFunc(base.Commands(), func(c rig.Command) bool { return c.Speed != 0 }))
					if stops > 1 || (stops == 1) != c.stopped[i] {
						t.Errorf("base %d received %d stops; expected one: %v", i, stops, c.stopped[i])
					}
				}
			})
		})
	}
}

func TestOwedStopOfRemovedRobot(t *testing.T) {
	for _, deployment := range []string{"restart", "fleet"} {
		t.Run(deployment, func(t *testing.T) {
			brokertest.InDeployment(t, deployment, func(t *testing.T) {
				s := brokertest.NewSuccession(t, deployment)
				s.Drive(s.Connect(s.Active), 0.5, 600)
				s.Active.Kill()
				table := fmt.Sprintf("[[player]]\naddress = %q\nrobot = \"r0\"\n", s.Address)
				if s.Bucket != nil {
					s.RemoveFromFleet()
				} else {
					rig.Of(s).Edit(s.File, table, "")
				}
				p, awaitWarning := s.StartLogged(s.File, "a stop is owed")
				awaitWarning(s.Address)
				p.Stop()
				if s.Bucket != nil {
					s.Must(s.Bucket.Add(s.Ctx, []config.Player{{Address: s.Address, Robot: "back"}}))
				} else {
					rig.Of(s).Edit(s.File, "announce = false\n", "announce = false\n"+table)
				}
				s.Next()
				s.AwaitSpeed(0)
			})
		})
	}
}

func TestOwedStopAfterNewFleetAddress(t *testing.T) {
	brokertest.EachSuccession(t, "fleet", func(s *brokertest.Succession) {
		s.Drive(s.Connect(s.Active), 0.5, 600)
		s.Active.Kill()
		s.RemoveFromFleet()
		s.Must(s.Bucket.Add(s.Ctx, []config.Player{{Address: respell(s.Address), Robot: "r0"}}))
		next := s.Next()
		s.Probe(next, 0.1, "r0")
		next.Kill()
		s.Probe(s.Next(), 0.2, "r0")
		s.AwaitSpeed(0.2)
		s.WantSpeeds(0.5, 0, 0.1, 0.2)
	})
}

// Release ddb30a9 reads and writes only the robot's name.
func TestOwedStopByNameOnly(t *testing.T) {
	brokertest.EachSuccession(t, "restart fleet", func(s *brokertest.Succession) {
		s.Drive(s.Connect(s.Active), 0.5, 600)
		s.Active.Kill()
		if s.Bucket != nil {
			s.KeepOnlyNameInClaim()
			s.Must(s.Bucket.Add(s.Ctx, []config.Player{{Address: s.Address, Robot: "new"}}))
		} else {
			s.KeepOnlyNameInStore()
		}
		s.Next()
		s.AwaitSpeed(0)
	})
}
