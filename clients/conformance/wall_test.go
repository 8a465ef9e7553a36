//go:build linux

package conformance

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	callboard "callboard/clients/go"
	"callboard/internal/testing/systemtest"
	"callboard/sim/simdriver"
	"callboard/sim/simtest"
	"callboard/worlds"
)

// lane has a wall ahead of r0, and another so near r1 that its sonar matches where it stands.
// A robot passes through both, so a late command causes no collision.
const lane = `
resolution 0.02
interval_sim 100
include "rover.inc"
model ( name "ahead" size [ 0.2 2 1 ] pose [ 1.1 0 0 0 ] obstacle_return 0 )
model ( name "aside" size [ 0.2 1 1 ] pose [ 0.6 3 0 0 ] obstacle_return 0 )
rover ( name "r0" pose [ 0 0 0 0 ] )
rover ( name "r1" pose [ 0 3 0 0 ] )
`

// The motion of the example wall in the lane.
const (
	laneStep     = 0.1  // s
	wallForward  = 0.3  // m/s
	wallTurn     = 0.5  // rad/s
	wallX        = 0.45 // m, at the first step that matches
	wallYaw      = 1.0  // rad, after the turn
	wallReaction = 0.4  // s of real time that a busy machine may add to each command
)

func openLane(name string) ([]byte, error) {
	if name == "lane.world" {
		return []byte(lane), nil
	}
	return worlds.Open(name)
}

// TestWall runs one program in each language on a simulator, in a run and on a recording.
func TestWall(t *testing.T) {
	systemtest.Require(t)
	for _, l := range libraries {
		t.Run(l.name, func(t *testing.T) {
			testWall(t, controller(t, l.name, "examples/wall"))
			t.Run("moving", func(t *testing.T) { testWallWhileMoving(t, l) })
		})
	}
}

// testWall takes the command line of the example wall.
func testWall(t *testing.T, wall []string) {
	for _, speed := range []float64{1, 5} {
		t.Run(fmt.Sprint("speed-", speed), func(t *testing.T) { testWallLive(t, wall, speed) })
	}
	t.Run("run", func(t *testing.T) { testWallInRuns(t, wall) })
}

// newLane serves r0 at the first of two brokers, and returns their addresses.
func newLane(t *testing.T, speed float64) []string {
	const heartbeat = 5 // s, so that a stalled machine loses no connection
	p := newPair(t, heartbeat, [2]string{}, simtest.Serve(t, openLane, "lane.world", simdriver.Config{Speed: speed}, "r0", "r1"), nil)
	brokers := []string{p.relays[0].url(), p.relays[1].url()}
	awaitRobot(t, brokers[0], "r1")
	awaitRobot(t, brokers[1], "r0")
	return brokers
}

// testWallLive ends the program with Ctrl-C, which must print nothing and leave no subscription.
func testWallLive(t *testing.T, wall []string, speed float64) {
	t.Parallel()
	broker := newLane(t, speed)[0]
	cmd := exec.Command(wall[0], wall[1:]...)
	cmd.Env = append(os.Environ(), "CALLBOARD_URL="+broker)
	running := begin(t, cmd)
	x, err := strconv.ParseFloat(running.nextLine(), 64)
	if err != nil {
		t.Fatal(err)
	}
	running.says(`r1 0\.\d+`)
	expectAtWall(t, broker, speed, x)
	running.interruptQuietly()
	awaitSubscriptions(t, broker, false)
}

// expectAtWall judges by r0's true pose, and compares that with the x that the program has read.
func expectAtWall(t *testing.T, broker string, speed, readX float64) {
	t.Helper()
	client, err := callboard.Dial(t.Context(), callboard.Config{Brokers: []string{broker}, Anonymous: true})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	result, err := client.Command(t.Context(), callboard.Command{Robot: "r0", Name: "get_pose"})
	var pose struct{ X, Yaw float64 }
	if err == nil {
		err = json.Unmarshal(result, &pose)
	}
	if err != nil {
		t.Fatal(err)
	}
	if pose.Yaw < 0 { // it has turned past π
		pose.Yaw += 2 * math.Pi
	}
	t.Logf("r0 stands at x %.3f, yaw %.3f", pose.X, pose.Yaw)
	delay := 2*laneStep + wallReaction*speed // s of the robot's time
	if pose.X < wallX-wallForward*laneStep || pose.X > wallX+wallForward*delay {
		t.Errorf("x is %.3f; expected %v, and at most %.3f more", pose.X, wallX, wallForward*delay)
	}
	if pose.Yaw < wallYaw-wallTurn*2*laneStep || pose.Yaw > wallYaw+wallTurn*2*delay {
		t.Errorf("yaw is %.3f; expected %v, and at most %.3f more", pose.Yaw, wallYaw, wallTurn*2*delay)
	}
	if math.Abs(readX-pose.X) > 0.01 {
		t.Errorf("the program has read x %.3f; the true one is %.3f", readX, pose.X)
	}
}

func testWallInRuns(t *testing.T, wall []string) {
	t.Parallel()
	binary := systemtest.Callboard(t)
	folder := t.TempDir()
	for _, name := range []string{"lane.world", "rover.inc"} {
		text, err := openLane(name)
		if err == nil {
			err = os.WriteFile(filepath.Join(folder, name), text, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	world := filepath.Join(folder, "lane.world")
	rules := []string{"--duration", "6", "--never", "position.x > 0.49", "--robot", "r0", "--eventually", "position.yaw > 0.95"}
	first := runWall(t, binary, wall, world, append(rules, "--record", folder)...)
	if second := runWall(t, binary, wall, world, rules...); second != first {
		t.Errorf("the same program gave the digests %s and %s", first, second)
	}
	runWall(t, binary, wall, filepath.Join(folder, "lane-seed-1.mcap"))
	expectQuietEnd(t, wall, world)
}

func TestEndOfRunHidesNoPythonError(t *testing.T) {
	systemtest.Require(t)
	program := "'" + strings.Join(controller(t, "python", "testdata/cleanup"), "' '") + "'"
	out, err := exec.Command(systemtest.Callboard(t), "run", "cave", "--duration", "1", "--controller", program).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "has not matched within 0.2 s") {
		t.Errorf("the run ended with %v; expected a failure that shows the timeout\n%s", err, out)
	}
}

// expectQuietEnd ends a run while its program waits, which is no crash.
func expectQuietEnd(t *testing.T, program []string, world string) {
	t.Helper()
	cmd := exec.Command(systemtest.Callboard(t), "run", world, "--duration", "0.5", "--controller", "'"+strings.Join(program, "' '")+"'")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("a run that ends during a wait: %v\n%s", err, out)
	}
}

// runWall returns the digest of a run, which must pass and in which the program must print its x and a match.
func runWall(t *testing.T, binary string, wall []string, world string, flags ...string) string {
	t.Helper()
	cmd := exec.Command(binary, "run", world, "--json", "--controller", "'"+strings.Join(wall, "' '")+"'")
	cmd.Args = append(cmd.Args, flags...)
	var log bytes.Buffer
	cmd.Stderr = &log
	out, err := cmd.Output()
	var result struct{ Outcome, Digest string }
	if err == nil {
		err = json.Unmarshal(out, &result)
	}
	printed := regexp.MustCompile(`(?s)\b0\.(45|4499)\d*\n.*\br1 0\.\d+\n`).Match(log.Bytes())
	if err != nil || result.Outcome != "pass" || result.Digest == "" || !printed {
		t.Fatalf("run %s: %v\n%s%s", filepath.Base(world), err, out, &log)
	}
	return result.Digest
}

// testWallWhileMoving makes the calls of the example through a driver, which changes its broker during each wait.
func testWallWhileMoving(t *testing.T, l library) {
	t.Parallel()
	brokers := newLane(t, 1)
	p := &play{t: t, library: l, kept: map[string]object{}}
	p.driver = l.start(t, object{"brokers": []any{brokers[0]}, "backoff": []any{0.02, 0.2}})
	p.playLines(`do 1 velocity {"robot": "r0", "forward": 0.3}
		result 1
		do wall wait_until {"condition": "laser.front < 0.5", "robot": "r0", "timeout": 30}
		do 2 wait_until {"condition": "position.x > 0.05", "robot": "r0"}
		result 2
		do 3 move {"url": %[2]q}
		result 3
		result wall {"robot": "r0"}
		do 4 velocity {"robot": "r0", "turn": 0.5}
		result 4
		do turn sleep {"seconds": 2, "robot": "r0"}
		do turned watch {"condition": "position.yaw > 0.8", "robot": "r0", "trigger": "rising", "count": 1}
		do 5 sleep {"seconds": 0.5, "robot": "r0"}
		result 5
		do 6 move {"url": %[1]q}
		result 6
		result turn
		do 7 stop_robot {"robot": "r0"}
		result 7
		result turned [{"robot": "r0"}]
		do 8 move {"url": %[2]q}
		do x read {"robot": "r0", "expression": "position.x"}
		result 8`, brokers[0], brokers[1])
	got, err := p.driver.result("x", p.kept)
	x, isNumber := got["value"].(float64)
	if err != nil || !isNumber {
		t.Fatalf("read: %s, %v", shown(got), err)
	}
	expectAtWall(t, brokers[0], 1, x)
	awaitSubscriptions(t, brokers[0], false)
}
