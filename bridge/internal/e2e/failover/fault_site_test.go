package failover

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"callboard/internal/testing/rig"
)

const nearWall = "laser.min < 0.5"

func limitWhen(condition string) string {
	return fmt.Sprintf("[[rule]]\nname = \"guard\"\nrobots = [\"r0\"]\nwhen = %q\nlimit = { speed = 0 }\n", condition)
}

// faultSite is a broker or pair that reads one robot.
type faultSite struct {
	*rig.Site
	interruption string
	robot        string
}

// eachInterruption runs a test in simulated time for each of some interruptions.
func eachInterruption(t *testing.T, name, interruptions string, test func(*faultSite)) {
	for interruption := range strings.FieldsSeq(interruptions) {
		t.Run(name+"/"+interruption, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				test(&faultSite{Site: rig.NewSite(t), interruption: interruption, robot: "r0"})
			})
		})
	}
}

func (s *faultSite) start(tables string) {
	if s.interruption == "takeover" {
		s.StartPair(tables)
	} else {
		s.Use(s.Broker("a", tables))
	}
	s.awaitRule("clear")
	time.Sleep(2 * time.Second)
}

// interrupt calls meanwhile while the next broker is not running. A takeover is by a standby that has just started.
func (s *faultSite) interrupt(meanwhile func()) {
	switch s.interruption {
	case "crash":
		s.Active.Kill()
		meanwhile()
		s.Active.Start()
	case "restart":
		s.Active.Stop()
		meanwhile()
		s.Active.Start()
	case "reload":
		s.Edit(s.Active.File, "\nrobot = ", "\nworld = \"yard\"\nrobot = ")
		s.Active.Reload()
		s.interruption = "crash"
	case "rename":
		s.Edit(s.Active.File, `"r0"`, `"r1"`)
		s.Edit(s.Active.File, `"r0"`, `"r1"`)
		s.robot = "r1"
		s.Active.Reload()
		s.interruption = "crash"
	case "takeover":
		standby := 1 - s.Paired.AwaitSync()
		s.Paired.Sides[standby].Stop()
		meanwhile()
		s.Paired.Sides[standby].Start()
		s.Paired.AwaitSync()
		time.Sleep(2 * time.Second)
		mend := s.Paired.Lose("killed", 1-standby)
		s.Until("the standby is active", func() bool { return s.Paired.Standing(standby).Active })
		s.Active = s.Paired.Sides[standby]
		mend()
	}
}

func nothing() {}

// rule returns the state of the rule, with its cause.
func (s *faultSite) rule() string {
	var robots []struct {
		Rules []struct{ State, Cause string }
	}
	if s.GetJSON(s.Active.URL+"/api/robots", &robots) != nil || len(robots) == 0 || len(robots[0].Rules) == 0 {
		return ""
	}
	return robots[0].Rules[0].State + ": " + robots[0].Rules[0].Cause
}

func (s *faultSite) awaitRule(part string) {
	s.Helper()
	if !s.Eventually(func() bool { return strings.Contains(s.rule(), part) }) {
		s.Fatalf("the rule is %q, want %q", s.rule(), part)
	}
}

// travel returns how far a robot gets under a controller that keeps sending.
func (s *faultSite) travel(robot *rig.Robot, duration time.Duration) float64 {
	client := s.Client(s.Active)
	defer client.Close()
	from := robot.X()
	for end := time.Now().Add(duration); time.Now().Before(end); time.Sleep(40 * time.Millisecond) {
		_ = rig.Drive(client, s.robot, 0.5, time.Second) // refused while the robot is away
	}
	return robot.X() - from
}

func (s *faultSite) wantStanding(robot *rig.Robot, cause string) {
	s.Helper()
	if distance := s.travel(robot, 2*time.Second); distance > 0 {
		s.Fatalf("the robot drove %.3f m; the rule is %s", distance, s.rule())
	}
	s.awaitRule(cause)
}

func (s *faultSite) wantDriving(robot *rig.Robot) {
	s.Helper()
	if distance := s.travel(robot, 2*time.Second); distance < 0.5 || robot.Speed() == 0 {
		s.Fatalf("the robot drove only %.3f m; the rule is %s", distance, s.rule())
	}
}

func (s *faultSite) forget() {
	s.Helper()
	s.Send(s.robot, "forget")
}

func (s *faultSite) wantNoWrites() {
	s.Helper()
	const writes = "callboard_spool_records_total"
	before, err := s.Metric(s.Active.URL, writes)
	s.Must(err)
	time.Sleep(10 * time.Second)
	after, err := s.Metric(s.Active.URL, writes)
	s.Must(err)
	if after != before {
		s.Fatalf("the store got %g records while nothing happened", after-before)
	}
}
