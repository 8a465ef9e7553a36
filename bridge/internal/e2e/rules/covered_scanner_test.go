package rules

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"callboard/internal/testing/rig"
)

func TestCoveredScannerStopsTheRobot(t *testing.T) {
	const stop = "\nlimit = { forward = 0 }"
	for name, rule := range map[string]string{
		"own body": `when = "min(filter(laser.ranges, # > 0.1)) < 0.6"` + stop,
		"band":     `when = "min(filter(laser.ranges, # > 0.1 && # < 0.6)) < 0.6"` + stop,
		"any":      `when = "any(laser.ranges, # > 0.1 && # < 0.6)"` + stop,
		"count":    `when = "position.stall || count(laser.ranges, 0.1 < # < 0.6) > 0"` + stop,
		"for":      `when = "min(filter(laser.ranges, # > 0.1)) < 0.6"` + "\nfor = 0.2" + stop,
		"window":   `when = "min_over(min(filter(laser.ranges, # > 0.1)), 1) < 0.6"` + stop,
		"bound":    `when = "true"` + "\n" + `limit = { forward = "min(filter(laser.ranges, # > 0.1)) - 0.6" }`,
	} {
		for _, lasers := range []int{1, 2} {
			t.Run(fmt.Sprint(name, " ", lasers), func(t *testing.T) {
				rig.Simulate(t, func(t *testing.T) { driveAndCover(t, rule, lasers) })
			})
		}
	}
}

func driveAndCover(t *testing.T, rule string, lasers int) {
	r := rig.Of(t)
	robot := &rig.Robot{Lasers: lasers}
	robot.CoverLastLaser(true)
	broker := r.Broker("b", r.Player(robot).Table("r0")+"\n[[rule]]\nname = \"obstacle\"\n"+rule)
	broker.AwaitRobots(1)
	client := r.Client(broker)
	drive := func(duration time.Duration) {
		for range duration / rig.Period {
			r.Must(rig.Drive(client, "r0", 0.5, time.Minute))
			time.Sleep(rig.Period)
		}
	}
	drive(3 * time.Second)
	if robot.HasMoved() {
		t.Fatalf("the robot drove %.2f m with a covered scanner", robot.X())
	}
	response, err := r.HTTP().Post(broker.URL+"/api/why", "application/json", strings.NewReader(`{"robot":"r0"}`))
	r.Must(err)
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	r.Must(err)
	if summary, _, _ := strings.Cut(string(answer), `"reasons"`); !strings.Contains(summary, "dropped as too near") {
		t.Errorf("why does not name the cause: %s", answer)
	}

	robot.CoverLastLaser(false)
	drive(4 * time.Second)
	if robot.Speed() != 0.5 {
		t.Fatalf("the robot drives at %v m/s in open space", robot.Speed())
	}

	robot.CoverLastLaser(true)
	coveredAt := robot.X()
	time.Sleep(3 * time.Second)
	if distance := robot.X() - coveredAt; distance > 0.1 {
		t.Errorf("the robot drove on for %.2f m after its scanner was covered", distance)
	}
}
