//go:build unix

package bridge_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/engine"
	"callboard/bridge/internal/rig"
	"callboard/bridge/overlay"
	"callboard/bridge/spool"
	callboard "callboard/clients/go"
)

// probe sends an untimed velocity to each robot. Its reply follows any inherited stop,
// and the clearing of that stop's record.
func (s *succession) probe(p *rig.Broker, speed float64, robots ...string) {
	s.Helper()
	s.until("the robots are up", func() bool { return rig.Of(s).RobotsUp(p.URL) >= len(robots) })
	c := s.connect(p)
	defer c.Close()
	for _, robot := range robots {
		_, err := c.Command(s.ctx, callboard.Command{Robot: robot, Name: "velocity", Args: []any{speed, 0, 0}})
		s.must(err)
	}
}

// startLogged starts a broker, and returns a function that waits for a warning with a text.
func (s *succession) startLogged(file, message string) (p *rig.Broker, awaitWarning func(text string)) {
	p = rig.Of(s).Serve(file)
	return p, func(text string) {
		s.Helper()
		s.until("the broker warns of "+text, func() bool {
			return slices.ContainsFunc(strings.Split(p.Log.String(), "\n"), func(line string) bool {
				return strings.Contains(line, "WARN") && strings.Contains(line, message) && strings.Contains(line, text)
			})
		})
	}
}

func (s *succession) removeFromFleet() {
	board, err := s.bucket.Read(s.ctx)
	s.must(err)
	s.must(s.bucket.Remove(s.ctx, board.Servers()))
}

func respell(address string) string { return strings.Replace(address, "127.0.0.1", "localhost", 1) }

func TestOwedStopAfterRename(t *testing.T) {
	eachSuccession(t, allDeployments, func(s *succession) {
		if w := s.twins; w != nil { // the standby gets the new name first
			standby := 1 - slices.Index(w.Sides[:], s.active)
			w.Sides[standby].Stop()
			rig.Of(s).Edit(w.Sides[standby].File, `"r0"`, `"new"`)
			w.Sides[standby] = rig.Of(s).Serve(w.Sides[standby].File)
			w.AwaitSync()
		}
		s.drive(s.connect(s.active), 0.5, 600)
		s.active.Kill()
		if s.bucket != nil {
			s.must(s.bucket.Add(s.ctx, []config.Player{{Address: s.address, Robot: "new"}}))
		} else if s.twins == nil {
			rig.Of(s).Edit(s.file, `"r0"`, `"new"`)
		}
		next := s.next()
		s.awaitSpeed(0)
		if s.twins != nil {
			return
		}
		s.probe(next, 0.1, "new")
		next.Kill()
		s.probe(s.next(), 0.2, "new")
		s.awaitSpeed(0.2)
		s.wantSpeeds(0.5, 0, 0.1, 0.2)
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
				s := &succession{TB: t, ctx: ctx}
				bases := []*rig.Robot{&s.robot, {Index: 1}, {}}
				a, b := rig.Of(s).Player(bases[0], bases[1]).Address, rig.Of(s).Player(bases[2]).Address
				fill := strings.NewReplacer("$A", a, "$a", respell(a), "$B", b).Replace
				file := rig.Of(s).Configure("a", fill(c.before))
				p := rig.Of(t).Serve(file)
				s.probe(p, 0.1, "r0")
				s.drive(s.connect(p), 0.5, 600)
				rig.Of(s).Edit(file, fill(c.before), fill(c.after))
				for _, speed := range []float64{0.2, 0.3} { // the second restart stops nothing
					p.Kill()
					p = rig.Of(t).Serve(file)
					s.probe(p, speed, strings.Fields(c.robots)...)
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
			inDeployment(t, deployment, func(t *testing.T) {
				s := newSuccession(t, deployment)
				s.drive(s.connect(s.active), 0.5, 600)
				s.active.Kill()
				table := fmt.Sprintf("[[player]]\naddress = %q\nrobot = \"r0\"\n", s.address)
				if s.bucket != nil {
					s.removeFromFleet()
				} else {
					rig.Of(s).Edit(s.file, table, "")
				}
				p, awaitWarning := s.startLogged(s.file, "a stop is owed")
				awaitWarning(s.address)
				p.Stop()
				if s.bucket != nil {
					s.must(s.bucket.Add(s.ctx, []config.Player{{Address: s.address, Robot: "back"}}))
				} else {
					rig.Of(s).Edit(s.file, "announce = false\n", "announce = false\n"+table)
				}
				s.next()
				s.awaitSpeed(0)
			})
		})
	}
}

func TestOwedStopAfterNewFleetAddress(t *testing.T) {
	eachSuccession(t, "fleet", func(s *succession) {
		s.drive(s.connect(s.active), 0.5, 600)
		s.active.Kill()
		s.removeFromFleet()
		s.must(s.bucket.Add(s.ctx, []config.Player{{Address: respell(s.address), Robot: "r0"}}))
		next := s.next()
		s.probe(next, 0.1, "r0")
		next.Kill()
		s.probe(s.next(), 0.2, "r0")
		s.awaitSpeed(0.2)
		s.wantSpeeds(0.5, 0, 0.1, 0.2)
	})
}

// Release ddb30a9 reads and writes only the robot's name.
func TestOwedStopByNameOnly(t *testing.T) {
	eachSuccession(t, "restart fleet", func(s *succession) {
		s.drive(s.connect(s.active), 0.5, 600)
		s.active.Kill()
		if s.bucket != nil {
			s.keepOnlyNameInClaim()
			s.must(s.bucket.Add(s.ctx, []config.Player{{Address: s.address, Robot: "new"}}))
		} else {
			s.keepOnlyNameInStore()
		}
		s.next()
		s.awaitSpeed(0)
	})
}

func (s *succession) keepOnlyNameInClaim() {
	entry, err := s.claims.Get(s.ctx, "claim."+engine.Key(s.address))
	s.must(err)
	var c struct {
		Broker string   `json:"broker"`
		Turn   uint64   `json:"turn"`
		Owed   []string `json:"owed"`
	}
	s.must(json.Unmarshal(entry.Value(), &c))
	c.Owed = slices.DeleteFunc(c.Owed, func(key string) bool { return key != "r0" })
	value, err := json.Marshal(c)
	s.must(err)
	_, err = s.claims.Put(s.ctx, entry.Key(), value)
	s.must(err)
}

func (s *succession) keepOnlyNameInStore() {
	store, err := spool.Open(spool.Config{Dir: s.active.DataDir(), Broker: "a"})
	s.must(err)
	for _, r := range store.Restored().Records {
		if key, _, ok := overlay.ParseStopRecord(r); ok && key != "r0" {
			store.Append([]overlay.Record{overlay.NewStopRecord(key, false)})
		}
	}
	s.must(store.Close())
}
