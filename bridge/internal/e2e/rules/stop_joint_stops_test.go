package rules

import (
	"context"
	"fmt"
	"math"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/internal/testing/rig"
	"callboard/player/iface"
	"callboard/player/server"
)

const (
	distantTarget = 100 // rad
	jointWarning  = "a joint ignores speed 0"
)

// servo is an arm whose second joint turns to its target at 1 rad/s. By default it behaves like
// Player's p2os driver: it ignores speed commands, and always reports speed 0.
type servo struct {
	arm
	brakeTime    time.Duration // after speed 0; 0: it ignores that
	reportsSpeed bool
	isRunaway    bool // it ignores all targets but the first

	mu        sync.Mutex
	position  float64
	target    float64
	speed     float64
	isBraking bool
	frozen    *iface.ActarrayActuator // replaces its readings
	targets   int                     // position commands for any joint
}

func (s *servo) Handle(c *server.Call) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch command := c.Payload.(type) {
	case *iface.ActarraySpeedCmd:
		s.isBraking = s.brakeTime > 0
	case *iface.ActarrayPositionCmd:
		s.targets++
		if command.Joint == 1 && (!s.isRunaway || s.targets == 1) {
			s.target = float64(command.Position)
			s.speed = 1
			s.isBraking = false
		}
	default:
		s.arm.Handle(c)
	}
}

func (s *servo) Run(ctx context.Context) error {
	for ticks := time.Tick(rig.Period); ctx.Err() == nil; <-ticks {
		joints := []iface.ActarrayActuator{{State: iface.ActarrayActstateIdle}, s.step()}
		s.publisher.Publish(actarray, iface.DataActarrayState, float64(time.Now().UnixMicro())/1e6, &iface.ActarrayData{Actuators: joints})
	}
	return nil
}

func (s *servo) step() iface.ActarrayActuator {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isBraking {
		s.speed = max(0, s.speed-rig.Period.Seconds()/s.brakeTime.Seconds())
	}
	reach := s.speed * rig.Period.Seconds()
	travel := max(-reach, min(reach, s.target-s.position))
	s.position += travel
	s.turns.Store(math.Abs(travel) > 1e-6)
	joint := iface.ActarrayActuator{Position: float32(s.position), State: iface.ActarrayActstateIdle}
	if s.turns.Load() {
		joint.State = iface.ActarrayActstateMoving
	}
	if s.reportsSpeed {
		joint.Speed = float32(s.speed)
	}
	if s.frozen != nil {
		return *s.frozen
	}
	return joint
}

func (s *servo) freezeReadings() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.frozen = &iface.ActarrayActuator{Position: float32(s.position), State: iface.ActarrayActstateMoving}
}

func (s *servo) state() (position float64, targets int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.position, s.targets
}

// newTurningCell returns a cell whose joint is on its way to a distant target.
func newTurningCell(t *testing.T, driver *servo) *cell { return startTurning(t, driver, &driver.arm) }

func startTurning(t *testing.T, driver server.Driver, a *arm) *cell {
	c := &cell{Rig: rig.Of(t), arm: a}
	c.player = c.Player(&rig.Robot{}, driver)
	gateway := c.FreeAddress()
	c.broker = c.Broker("b", fmt.Sprintf("[gateway]\nlisten = %q\n", gateway)+c.player.Table("r0"))
	c.broker.AwaitRobots(1)
	c.program = startProgram(c.Rig, gateway)
	c.aimFarAway()
	time.Sleep(2 * time.Second)
	c.wantTurning(true)
	return c
}

func (c *cell) aimFarAway() {
	c.forward(actarray, iface.CmdActarrayPos, &iface.ActarrayPositionCmd{Joint: 1, Position: distantTarget})
}

func TestJointThatIgnoresSpeedZero(t *testing.T) {
	cases := map[string]struct {
		driver      func() *servo
		keepsMoving bool
		ownTargets  int // that the broker sends
	}{
		"pioneer":      {driver: func() *servo { return &servo{} }, ownTargets: 1},
		"steady speed": {driver: func() *servo { return &servo{reportsSpeed: true} }, ownTargets: 1},
		"runaway":      {driver: func() *servo { return &servo{isRunaway: true} }, ownTargets: 1, keepsMoving: true},
		"obedient":     {driver: func() *servo { return &servo{brakeTime: time.Millisecond} }},
		"braking":      {driver: func() *servo { return &servo{brakeTime: 400 * time.Millisecond} }},
		"heavy":        {driver: func() *servo { return &servo{brakeTime: 1500 * time.Millisecond, reportsSpeed: true} }},
	}
	for name, want := range cases {
		for _, command := range []string{"stop", "hold"} {
			simulateStop(t, name+" "+command, func(t *testing.T) {
				driver := want.driver()
				c := newTurningCell(t, driver)
				before, _ := driver.state()
				sentAt := time.Now()
				c.Must(c.send(command))
				if took := time.Since(sentAt); took > 50*time.Millisecond {
					t.Errorf("the reply took %v", took)
				}
				time.Sleep(5 * time.Second)
				c.wantTurning(want.keepsMoving)
				after, targets := driver.state()
				if travel := after - before; !want.keepsMoving && (travel < 0 || travel > 0.8) {
					t.Errorf("the joint has turned by %.2f rad", travel)
				}
				warnings := strings.Count(c.broker.Log.String(), jointWarning)
				if targets-1 != want.ownTargets || warnings != want.ownTargets {
					t.Errorf("the broker sent %d targets with %d warnings, want %d", targets-1, warnings, want.ownTargets)
				}
			})
		}
	}
}

func TestJointStopOutlastsACrash(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		c := newTurningCell(t, &servo{})
		c.Must(c.send("stop"))
		time.Sleep(300 * time.Millisecond)
		c.crash()
		time.Sleep(2 * time.Second)
		c.wantTurning(false)
	})
}

func TestJointKeepsATargetThatFollowsTheStop(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		c := newTurningCell(t, &servo{})
		c.Must(c.send("stop"))
		c.aimFarAway()
		time.Sleep(5 * time.Second)
		c.wantTurning(true)
	})
}

func TestJointIsNotSentAFrozenPosition(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		driver := &servo{brakeTime: time.Millisecond}
		c := newTurningCell(t, driver)
		driver.freezeReadings()
		time.Sleep(time.Second)
		c.Must(c.send("stop"))
		time.Sleep(5 * time.Second)
		if _, targets := driver.state(); targets != 1 {
			t.Errorf("the broker sent %d targets", targets-1)
		}
	})
}
