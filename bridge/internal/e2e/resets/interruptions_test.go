package resets

import (
	"context"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/player/server"
)

// startReset sends a reset, and does not wait for its result.
func (p *program) startReset(pattern string) {
	rig.Of(p.t).Go(func(ctx context.Context) error {
		_, _ = p.tryReset(ctx, pattern)
		return nil
	})
	time.Sleep(20 * time.Millisecond)
}

func TestStopDoesNotWaitForReset(t *testing.T) {
	for _, pattern := range []string{"real", "*"} {
		rig.Simulate(t, func(t *testing.T) {
			r := rig.Of(t)
			physical := &rig.Robot{}
			row := r.Row(r.Player(physical).Table("real"), "")
			row[1].AwaitRobots(1)
			p := connect(t, row[0].URL, "")
			p.send("real", "velocity", 0.5)
			row[1].Cable.Stall() // the reset waits for this broker's list
			p.startReset(pattern)
			r.Go(func(ctx context.Context) error {
				_, _ = p.Command(ctx, callboard.Command{Robot: "real", Name: "stop"})
				return nil
			})
			time.Sleep(300 * time.Millisecond)
			if speed := physical.Speed(); speed != 0 {
				t.Errorf("after a reset of %s and a stop, the robot drives at %v m/s", pattern, speed)
			}
			row[1].Cable.Resume()
		})
	}
}

// simulationOnly is a server's simulation device, without a robot.
type simulationOnly struct{ stage }

func (s *simulationOnly) Devices() []server.DeviceInfo { return s.stage.Devices()[1:] }

func (s *simulationOnly) Run(ctx context.Context) error {
	<-ctx.Done()
	return nil
}

// The laser stands for a converter such as rangertolaser, whose stamps are not known to be the simulator's.
func TestSensorWithoutBaseBeginsTheTrial(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		sensor := r.Player(&rig.Robot{Lasers: 1}, &simulationOnly{}).Table("sensor") + "devices = [\"laser:0\"]\n"
		b := r.Broker("b", rig.PlayerTable(serveRoom(r)[0], "r0")+inRoom+sensor+inRoom)
		b.AwaitRobots(2)
		p := connect(t, b.URL, "")
		p.reset("r0", "r0 ok.")
		time.Sleep(time.Second)
		p.expectSameTrial("r0", "sensor")
	})
}

const inRoom = "world = \"room\"\n"

// expectSameTrial expects scans of two robots, in a trial that a reset has begun.
func (p *program) expectSameTrial(robot, other string) {
	p.t.Helper()
	const scans = "laser.time > 0"
	p.watch("", scans)
	trials := map[string]uint32{}
	for _, n := range p.drain(scans) {
		trials[n.Robot] = n.Trial
	}
	if trials[robot] == 0 || trials[robot] != trials[other] {
		p.t.Errorf("the robots that send scans have the trials %v; want the same for %s and %s", trials, robot, other)
	}
}

func TestRobotThatConnectsDuringResetBeginsTheTrial(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		at := serveRoom(r)
		b := r.Broker("b", rig.PlayerTable(at[0], "r0")+inRoom+"#more\n")
		b.AwaitRobots(1)
		p := connect(t, b.URL, "")
		p.send("r0", "speed", 0.1) // a step takes 1 s
		time.Sleep(time.Second)
		p.startReset("r0")
		r.Edit(b.File, "#more\n", rig.PlayerTable(at[1], "r1")+inRoom)
		b.Reload()
		time.Sleep(5 * time.Second)
		p.send("r0", "speed", 1.0)
		p.expectSameTrial("r0", "r1")
	})
}

func TestEachResetOfChainedBrokersBeginsATrial(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		gateway := r.FreeAddress()
		first := r.Broker("first", "[gateway]\nlisten = \""+gateway+"\"\n"+rig.PlayerTable(serveRoom(r)[0], "r0"))
		first.AwaitRobots(1)
		chained := r.Broker("chained", rig.PlayerTable(gateway, "r0"))
		chained.AwaitRobots(1)
		atFirst := connect(t, first.URL, "")
		atChained := connect(t, chained.URL, "")
		atChained.watch("", "true")
		for i, sender := range []*program{atFirst, atFirst, atChained, atChained, atChained, atFirst} {
			sender.reset("r0", "r0 ok.")
			time.Sleep(time.Second)
			got := atChained.drain("true")
			if got[len(got)-1].Trial <= got[0].Trial {
				t.Errorf("reset %d has begun no trial", i)
			}
			time.Sleep(time.Second)
		}
	})
}

func TestDeadLeaderIsReported(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		physical := r.Player(&rig.Robot{}).Table("real") + inRoom
		row := r.Row(physical, rig.PlayerTable(serveRoom(r)[0], "r0")+inRoom, "")
		row[2].AwaitRobots(2)
		p := connect(t, row[0].URL, "")
		const own = "position.x < 9"
		const across = "nearest.distance > 0"
		p.watch("", own, across)
		time.Sleep(3 * time.Second)
		connect(t, row[2].URL, "").startReset("r0")
		row[2].Kill()
		time.Sleep(2 * time.Second)
		p.expectBlind(own, "resetting [r0]")
		p.expectBlind(across, "resetting [r0 real]")
		time.Sleep(11 * time.Second)
		p.expectBlind(own, "")
		p.expectBlind(across, "")
	})
}
