package resets

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

// jumps are true only across a placement, or while one robot stands on the other's start.
var jumps = []string{
	"abs(position.x - prev.position.x) > 0.2",
	"abs(pose.x - prev.pose.x) > 0.2",
	"position.x < 0.1 && laser.front < 0.9",
	"nearest.distance < 1",
	"abs(nearest.distance - prev.nearest.distance) > 0.3",
}

// crash drives r0 into the wall, and r1 to r0's start.
func (p *program) crash() {
	p.send("r0", "velocity", 0.5)
	p.send("r1", "velocity", 0.5, 0.0, 0.0, 4.0)
	time.Sleep(7 * time.Second)
}

func TestResetRestoresTheStart(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := roomBroker(rig.Of(t), "")
		p := connect(t, b.URL, "")
		const fresh = "position.x == 0 && position.vx == 0 && !position.stall"
		p.watch("", append(jumps, fresh)...)
		p.watch(protocol.TriggerRising, "position.stall", "laser.min < 9")
		for trial := uint32(1); trial < 4; trial++ {
			p.crash()
			p.drain(fresh)
			p.drain("laser.min < 9")
			p.reset("*", "r0 ok.", "r1 ok.")
			expectTrial(t, b.URL, "b", trial)
			time.Sleep(50 * time.Millisecond)
			if got := p.drain(fresh); len(got) != 2 || got[0].Time != got[1].Time {
				t.Errorf("the first step of the trial gave %+v", got)
			}
			time.Sleep(time.Second)
			p.expectX("r0", 0)
			p.expectX("r1", -2)
			if stalls, rises := len(p.drain("position.stall")), len(p.drain("laser.min < 9")); stalls != 1 || rises != 2 {
				t.Errorf("%d stalls and %d rises of a lasting condition; want 1 and 2", stalls, rises)
			}
		}
		p.expectNone(jumps...)
		p.expectNotBlind()
	})
}

func TestWindowsStartAfresh(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		p := connect(t, roomBroker(rig.Of(t), "").URL, "")
		windows := []string{"once(position.stall, 60)", "once(position.stall)", "once(position.stall) && nearest.distance > 0"}
		p.watch("", windows...)
		p.crash()
		p.reset("*", "r0 ok.", "r1 ok.")
		for _, condition := range windows {
			if len(p.drain(condition)) == 0 {
				t.Errorf("%s has not matched", condition)
			}
		}
		time.Sleep(2 * time.Second)
		p.expectNone(windows...)
	})
}

func TestResetWhilePaused(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := roomBroker(rig.Of(t), "")
		p := connect(t, b.URL, "")
		const always = "position.x < 9"
		p.watch("", append(jumps, always)...)
		p.crash()
		p.send("r0", "pause", "on")
		time.Sleep(time.Second)
		before := p.drain(always)
		p.reset("*", "r0 ok.", "r1 ok.")
		time.Sleep(time.Second)
		after := p.drain(always)
		if len(after) != 2 || after[0].Time > before[len(before)-1].Time+0.21 {
			t.Errorf("after %v s came %+v; want one reading of each robot, two steps later", before[len(before)-1].Time, after)
		}
		expectTrial(t, b.URL, "b", 1)
		p.expectX("r0", 0)
		p.expectNone(jumps...)
	})
}

func TestJumpLatchesNothing(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		rules := ""
		for i, condition := range append(jumps, "once(abs(pose.x - prev.pose.x) > 0.2, 30)", "fleet_max(abs(pose.x - prev.pose.x)) > 0.2") {
			rules += fmt.Sprintf("[[rule]]\nname = \"jump%d\"\nwhen = %q\nlatch = true\n", i, condition)
		}
		b := roomBroker(rig.Of(t), rules)
		p := connect(t, b.URL, "")
		time.Sleep(2 * time.Second)
		for range 2 {
			p.crash()
			if x := p.x("r0"); x < 2 {
				t.Fatalf("r0 has only reached %v", x)
			}
			p.reset("*", "r0 ok.", "r1 ok.")
			time.Sleep(2 * time.Second)
			expectHeld(t, b.URL, "")
		}
	})
}

func TestLatchesAndHoldsStay(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := roomBroker(rig.Of(t), "[[rule]]\nname = \"crash\"\nwhen = \"position.stall\"\nlatch = true\n")
		p := connect(t, b.URL, "")
		time.Sleep(time.Second)
		p.crash()
		p.send("r1", "hold")
		p.reset("*", "r0 ok.", "r1 ok.")
		p.expectX("r0", 0)
		expectHeld(t, b.URL, "r0 r1")
		p.send("*", "release")
		p.crash()
		expectHeld(t, b.URL, "r0")
	})
}

func TestRuleThatIsTrueAtTheStartLatches(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := roomBroker(rig.Of(t), "[[rule]]\nname = \"zone\"\nwhen = \"pose.x < -1\"\nlatch = true\n")
		p := connect(t, b.URL, "")
		time.Sleep(time.Second)
		p.send("r1", "set_pose", 1.0, 1.0, 0.0)
		time.Sleep(time.Second)
		p.send("r1", "release")
		p.reset("r1", "r1 ok.")
		time.Sleep(time.Second)
		expectHeld(t, b.URL, "r1")
	})
}

func TestOtherRobotsDriveOn(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		rules := "[[rule]]\nname = \"near\"\nwhen = \"nearest.distance < 0.5\"\nlimit = { speed = 0 }\n" +
			"[[rule]]\nname = \"wall\"\nwhen = \"laser.front < 0.2 && pose.x > 0\"\nlimit = { speed = 0 }\n"
		b := roomBroker(rig.Of(t), rules)
		p := connect(t, b.URL, "")
		time.Sleep(2 * time.Second)
		p.send("r1", "velocity", -0.5)
		p.reset("r0", "r0 ok.")
		time.Sleep(2 * time.Second)
		if x := p.x("r1"); x > -2.9 {
			t.Errorf("r1 has stopped at %v", x)
		}
		expectTrial(t, b.URL, "b", 1)
	})
}

func TestControllerWaitsForTheTrial(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		b := roomBroker(r, "")
		p := connect(t, b.URL, "")
		controller := r.Client(b)
		r.Go(func(ctx context.Context) error {
			for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
				_, _ = controller.Command(ctx, callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.5}})
			}
			return nil
		})
		time.Sleep(time.Second)
		const atStart = "pose.x == 0 && position.vx == 0"
		p.watch("", atStart)
		p.reset("r0", "r0 ok.")
		time.Sleep(time.Second)
		if got := p.drain(atStart); len(got) != 1 || p.x("r0") < 0.3 {
			t.Errorf("%d readings at the start, and then r0 is at %v", len(got), p.x("r0"))
		}
	})
}

func TestStallEndsWithPlacement(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		p := connect(t, roomBroker(rig.Of(t), "").URL, "")
		p.crash()
		p.send("r0", "stop")
		p.send("r0", "set_pose", 1.0, 1.0, 0.0)
		time.Sleep(200 * time.Millisecond)
		p.watch("", "position.stall")
		p.expectNone("position.stall")
	})
}

func TestOneTrialOnAllBrokers(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		at := serveRoom(r)
		row := r.Row("", rig.PlayerTable(at[0], "r0"), rig.PlayerTable(at[1], "r1"))
		row[0].AwaitRobots(2)
		p := connect(t, row[0].URL, "")
		p.watch("", jumps...)
		expectAll := func(trial uint32) {
			t.Helper()
			time.Sleep(time.Second)
			expectTrial(t, row[1].URL, "b1", trial)
			expectTrial(t, row[2].URL, "b2", trial)
		}
		p.crash()
		p.reset("*", "r0 ok.", "r1 ok.")
		expectAll(1)
		p.expectX("r1", -2)
		p.reset("r1", "r1 ok.")
		expectAll(2)

		var both sync.WaitGroup
		for i, robot := range []string{"r0", "r1"} {
			both.Go(func() {
				if _, err := connect(t, row[2-i].URL, "").tryReset(t.Context(), robot); err != nil {
					t.Error(err)
				}
			})
		}
		both.Wait()
		expectAll(4)
		p.expectNone(jumps...)

		row[2].Kill()
		time.Sleep(10 * time.Second)
		if result := p.reset("*", "r0 ok.", "r1: broker b2 is unreachable"); len(result.Unreachable) != 1 {
			t.Errorf("unreachable: %q", result.Unreachable)
		}
	})
}

func TestTrialBeginsIfTheLeaderFails(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		row := r.Row(rig.PlayerTable(serveRoom(r)[0], "r0"), "")
		row[1].AwaitRobots(1)
		leader := connect(t, row[1].URL, "")
		r.Go(func(ctx context.Context) error {
			_, _ = leader.tryReset(ctx, "r0")
			return nil
		})
		time.Sleep(20 * time.Millisecond)
		row[1].Kill()
		time.Sleep(13 * time.Second)
		expectTrial(t, row[0].URL, "b0", 1)
		connect(t, row[0].URL, "").reset("r0", "r0 ok.")
	})
}

func TestTokenMustCoverTheWorld(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		at := serveRoom(r)
		text := rig.PlayerTable(at[0], "r0") + rig.PlayerTable(at[1], "r1")
		for name, robots := range map[string]string{"one": "r0", "both": "r?"} {
			file := filepath.Join(t.TempDir(), name)
			r.Must(os.WriteFile(file, []byte(name+"-secret-of-16-bytes"), 0o600))
			text += fmt.Sprintf("[[token]]\nname = %q\nsecret_file = %q\nrobots = [%q]\n", name, file, robots)
		}
		b := r.Broker("b", text)
		time.Sleep(2 * time.Second)
		one := connect(t, b.URL, "one-secret-of-16-bytes")
		one.expectRefusal("r1", "does not allow")
		one.expectRefusal("r0", "the token allows only some")
		one.reset("*", "r0: a reset begins a new trial for all robots")
		if result := connect(t, b.URL, "both-secret-of-16-bytes").reset("*", "r0 ok.", "r1 ok."); len(result.Warnings) != 1 {
			t.Errorf("warnings: %q; want one of the other models", result.Warnings)
		}
	})
}

func TestTokenMustCoverPublishedRobots(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		text := rig.PlayerTable(serveRoom(r)[0], "r0")
		for name, robots := range map[string]string{"some": "r?", "every": "*"} {
			file := filepath.Join(t.TempDir(), name)
			r.Must(os.WriteFile(file, []byte(name+"-secret-of-16-bytes"), 0o600))
			text += fmt.Sprintf("[[token]]\nname = %q\nsecret_file = %q\nrobots = [%q]\nmay = [\"command\", \"publish\"]\n", name, file, robots)
		}
		b := r.Broker("b", text)
		time.Sleep(2 * time.Second)
		some := connect(t, b.URL, "some-secret-of-16-bytes")
		every := connect(t, b.URL, "every-secret-of-16-bytes")
		fields := map[string]any{"open": true}
		r.Must(every.Publish(t.Context(), callboard.Reading{Robot: "gate", World: "elsewhere", Fields: fields}))
		some.reset("r0", "r0 ok.")
		r.Must(every.Publish(t.Context(), callboard.Reading{Robot: "door", Fields: fields}))
		some.expectRefusal("r0", "the token allows only some")
		every.reset("*", "r0 ok.")
		every.expectRefusal("door", "no robot that takes commands")
	})
}

func TestRefusals(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		physical := &rig.Robot{}
		b := roomBroker(r, r.Player(physical).Table("real")+r.Player(&rig.Robot{Driver: "stage"}).Table("stage")+rig.PlayerTable(r.FreeAddress(), "away"))
		p := connect(t, b.URL, "")
		time.Sleep(time.Second)
		p.expectRefusal("real", "not simulated")
		p.expectRefusal("stage", "--player-cfg")
		p.expectRefusal("away", "is away")
		p.expectRefusal("nobody", "no robot")
		p.expectRefusal("x*", "no robot")
		expectTrial(t, b.URL, "b", 0)
		p.reset("*", "away is away", "r0 ok.", "r1 ok.", "real is not simulated", "stage: the broker does not know")
		if len(physical.Commands()) > 0 {
			t.Error("the real robot got a command")
		}
		for _, wrong := range []callboard.Command{{Args: []any{1.0}}, {Index: new(0)}, {Key: "k"}} {
			wrong.Robot = "r0"
			wrong.Name = protocol.CommandReset
			if _, err := p.Command(t.Context(), wrong); err == nil {
				t.Errorf("%+v was accepted", wrong)
			}
		}
	})
}
