package resets

import (
	"strings"
	"testing"
	"time"

	"callboard/internal/testing/rig"
)

const (
	hasCrashed = "once(position.stall, 60)"
	crashLimit = "[[rule]]\nname = \"after-crash\"\nwhen = \"" + hasCrashed + "\"\nlimit = { speed = 0.1 }\n"
	jumpLatch  = "[[rule]]\nname = \"jump\"\nwhen = \"once(abs(pose.x - prev.pose.x) > 0.2, 30)\"\nlatch = true\n"
)

// startPair returns a pair whose standby is aligned, the active side, and a client that watches for crashes.
func startPair(t *testing.T, text string) (*rig.Pair, int, *program) {
	pair := rig.Of(t).Pair(rig.PairConfig{Text: text})
	active := pair.AwaitSync()
	pair.AwaitAligned(1 - active)
	p := connectToAny(t, []string{pair.Sides[active].URL, pair.Sides[1-active].URL}, "")
	p.watch("", hasCrashed, "true")
	return pair, active, p
}

// roomPair is startPair with both robots of the room, after their crash.
func roomPair(t *testing.T) (*rig.Pair, int, *program) {
	at := serveRoom(rig.Of(t))
	pair, active, p := startPair(t, rig.PlayerTable(at[0], "r0")+rig.PlayerTable(at[1], "r1")+crashLimit+jumpLatch)
	p.watch("", jumps...)
	p.crash()
	return pair, active, p
}

// latestTrial returns the trial of the latest notification of "true".
func (p *program) latestTrial() uint32 {
	p.t.Helper()
	got := p.drain("true")
	if len(got) == 0 {
		p.t.Fatal("no reading has arrived")
	}
	return got[len(got)-1].Trial
}

// expectCleanTrial expects that the readings since the last drain are of a trial without a crash.
func (p *program) expectCleanTrial(trial uint32) {
	p.t.Helper()
	time.Sleep(3 * time.Second)
	p.expectNone(append(jumps, hasCrashed)...)
	got := p.drain("true")
	if len(got) == 0 {
		p.t.Fatal("no reading has arrived")
	}
	for _, n := range got {
		if n.Trial != trial {
			p.t.Fatalf("a reading of %s at %v s has trial %d; want %d", n.Robot, n.Time, n.Trial, trial)
		}
	}
	if reply := string(p.send("r0", "velocity", 0.2, 0.0, 0.0, 0.2)); strings.Contains(reply, "limit") {
		p.t.Errorf("a motion gave %s", reply)
	}
}

func TestTakeoverKeepsTheTrial(t *testing.T) {
	for _, how := range []string{"switched", "killed"} {
		for _, delay := range []time.Duration{50 * time.Millisecond, 3 * time.Second} {
			t.Run(how+" after "+delay.String(), func(t *testing.T) {
				rig.Simulate(t, func(t *testing.T) {
					pair, active, p := roomPair(t)
					p.reset("*", "r0 ok.", "r1 ok.")
					time.Sleep(delay)
					trial := p.latestTrial()
					p.drain(hasCrashed)
					pair.Lose(how, active)
					p.expectCleanTrial(trial)
					expectHeld(t, pair.Sides[1-active].URL, "")
					p.reset("*", "r0 ok.", "r1 ok.")
					time.Sleep(time.Second)
					if next := p.latestTrial(); next != trial+1 {
						t.Errorf("trial %d follows %d", next, trial)
					}
				})
			})
		}
	}
}

func TestStandbyThatJoinsLaterLearnsTheTrial(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		pair, active, p := roomPair(t)
		pair.Sides[1-active].Kill()
		time.Sleep(2 * time.Second)
		p.reset("*", "r0 ok.", "r1 ok.")
		p.reset("*", "r0 ok.", "r1 ok.")
		pair.Sides[1-active].Start()
		pair.AwaitSync()
		pair.AwaitAligned(1 - active)
		trial := p.latestTrial()
		p.drain(hasCrashed)
		pair.Lose("killed", active)
		p.expectCleanTrial(trial)
	})
}

func TestTakeoverDuringResetBeginsTheTrial(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		pair, active, p := roomPair(t)
		p.reset("*", "r0 ok.", "r1 ok.")
		p.crash()
		before := p.latestTrial()
		p.startReset("*")
		pair.Lose("killed", active)
		time.Sleep(time.Second)
		p.drain("true")
		p.drain(hasCrashed)
		p.expectCleanTrial(before + 1)
		expectHeld(t, pair.Sides[1-active].URL, "")
	})
}

// The placement is too short for the standby to notice it by itself.
func TestStandbyClearsAnOldStall(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := &stage{x: map[string]float64{"r0": 0.9}}
		pair, active, p := startPair(t, rig.Of(t).Player(s).Table("r0"))
		p.send("r0", "velocity", 0.5, 0.0, 0.0, 1.0)
		time.Sleep(2 * time.Second)
		p.send("r0", "set_pose", 0.9, 0.0, 0.0)
		time.Sleep(time.Second)
		p.watch("", "position.stall")
		pair.Lose("killed", active)
		time.Sleep(3 * time.Second)
		s.expect(t, 0.9, true)
		p.expectNone("position.stall")
		p.send("r0", "velocity", 0.5)
		time.Sleep(2 * time.Second)
		if len(p.drain("position.stall")) == 0 {
			t.Error("the next crash gave no stall")
		}
	})
}
