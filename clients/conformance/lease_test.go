//go:build linux

package conformance

import (
	"os"
	"slices"
	"testing"
	"time"

	"callboard/bridge/drive/leases"
	"callboard/internal/testing/rig"
	"callboard/internal/testing/systemtest"
)

const (
	atOnce      = leases.Term - 2*leases.Interval // before a lease can run out by itself
	beyondLease = leases.Term + 2*leases.Interval
)

func TestLease(t *testing.T) {
	for _, l := range libraries {
		t.Run(l.name, func(t *testing.T) { testLease(t, l) })
	}
}

// leasePlay is a program that drives a robot through two real brokers.
type leasePlay struct {
	*play
	rig     *rig.Rig
	robot   *rig.Robot
	brokers []*rig.Broker
}

// startDriving returns once the robot moves. The options continue the command's JSON.
func startDriving(t *testing.T, l library, options string) *leasePlay {
	p := &leasePlay{play: &play{t: t, library: l, kept: map[string]object{}}, rig: rig.Of(t), robot: &rig.Robot{}}
	p.brokers = p.rig.Mesh(p.rig.Player(p.robot).Table("r0"), "")
	for _, b := range p.brokers {
		b.AwaitRobots(1)
	}
	p.driver = p.startProgram()
	p.playLines(`do 1 command {"robot": "r0", "name": "velocity", "args": [0.1], "ttl": 30%s}
		result 1`, options)
	p.rig.Until("the robot drives", p.robot.HasMoved)
	return p
}

func (p *leasePlay) startProgram() *driver {
	return p.library.start(p.t, object{"brokers": []any{p.brokers[0].WebSocketURL()}, "client": "me", "backoff": []any{0.02, 0.2}})
}

func (p *leasePlay) move() {
	p.playLines("do 2 move {\"url\": %q}\nresult 2", p.brokers[1].WebSocketURL())
}

// expectStop checks that an action stops the robot in time, and that nothing has stopped it before.
func (p *leasePlay) expectStop(within time.Duration, action func()) {
	p.t.Helper()
	p.expectSpeeds(0.1)
	action()
	p.expectStoppedWithin(within)
}

func (p *leasePlay) expectStoppedWithin(within time.Duration) {
	p.t.Helper()
	began := time.Now()
	p.rig.Until("the robot stands", p.robot.IsStopped)
	if took := time.Since(began); took > within {
		p.t.Errorf("the robot stopped after %v; expected at most %v", took, within)
	}
	p.expectSpeeds(0.1, 0)
}

// driveFor checks that the robot keeps moving for some time.
func (p *leasePlay) driveFor(duration time.Duration) {
	p.t.Helper()
	goal := p.robot.X() + 0.1*duration.Seconds()
	p.rig.Until("the robot has driven on", func() bool { return p.robot.X() > goal || p.robot.IsStopped() })
	p.expectSpeeds(0.1)
}

func (p *leasePlay) expectSpeeds(want ...float64) {
	p.t.Helper()
	if got := p.robot.Speeds(); !slices.Equal(got, want) {
		p.t.Fatalf("the robot has had the speeds %v; expected %v", got, want)
	}
}

// testLease ends a program in each way, and judges by the robot.
func testLease(t *testing.T, l library) {
	systemtest.Require(t)
	run := func(name, options string, script func(*leasePlay)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			script(startDriving(t, l, options))
		})
	}
	run("close", "", func(p *leasePlay) {
		p.expectStop(atOnce, func() { p.playLines("do 2 close") })
	})
	run("interrupt", "", func(p *leasePlay) {
		p.expectStop(atOnce, func() { p.rig.Must(p.driver.cmd.Process.Signal(os.Interrupt)) })
	})
	run("kill", "", func(p *leasePlay) {
		p.expectStop(atOnce, p.driver.kill)
	})
	run("taken-over", "", func(p *leasePlay) {
		p.startProgram()
		p.playLines(`end "taken_over"`)
		p.expectStoppedWithin(beyondLease) // it has neither closed its client nor been killed
	})
	run("move-and-drive", "", func(p *leasePlay) {
		p.move()
		p.driveFor(beyondLease)
		p.expectStop(atOnce, func() { p.playLines("do 3 close") })
	})
	run("move-and-kill", "", func(p *leasePlay) {
		p.move()
		p.driveFor(2 * leases.Interval) // until the robot's broker has a renewal from the new connection
		p.expectStop(atOnce, p.driver.kill)
	})
	run("detach", `, "detach": true`, func(p *leasePlay) {
		p.playLines("do 2 close\n" + `end ""`)
		p.driveFor(beyondLease)
	})
	if l.name == "js" || l.name == "python" { // the others renew from a thread
		run("blocked", "", func(p *leasePlay) {
			p.expectStop(beyondLease, func() { p.playLines("do 2 block") })
		})
	}
}
