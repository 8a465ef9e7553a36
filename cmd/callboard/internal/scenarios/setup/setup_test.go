package setup

import (
	"fmt"
	"strings"
	"testing"

	"callboard/bridge/config"
	"callboard/internal/problem"
	"callboard/player"
)

func parse(t *testing.T, text string) *config.Config {
	t.Helper()
	c, problems := config.Parse("test.toml", text, nil)
	if err := problems.Err(); err != nil {
		t.Fatal(err)
	}
	if err := c.CheckConditions().Err(); err != nil {
		t.Fatal(err)
	}
	return c
}

// expect checks that there is one warning that contains want, or none if want is "".
func expect(t *testing.T, subject string, warnings problem.List, want string) {
	t.Helper()
	if want == "" && len(warnings) == 0 {
		return
	}
	if want == "" || len(warnings) != 1 || !strings.Contains(warnings[0].Error(), want) {
		t.Errorf("%s: got %v, want %q", subject, warnings, want)
	}
}

func TestOscillation(t *testing.T) {
	for _, c := range []struct{ when, limit, want string }{
		{`topic("lift").height > 1 && position.speed > 0.3`, "forward = 0.3", "remove the test of position.speed"},
		{"position.vx > 0.5 || laser.min < 1", "speed = 0.2", "position.vx"},
		{"!(position.speed <= 0.3)", "speed = 0.3", "speed = 0.3"},
		{"position.vx < -0.2", "backward = 0.1", "position.vx"},
		{"abs(position.vyaw) > 1", "turn = 0.5", "position.vyaw"},
		{"abs(position.vx) > 1", "backward = 0.5", "position.vx"},
		{"position.speed != 0 && laser.min < 1", "forward = 0", "position.speed"},
		{"position.speed > 0.5 && nearest.distance < 1", "speed = 0.2", "position.speed"},
		{"laser.min < 0.3 + position.speed", "speed = 0", "position.speed"},

		{"position.speed * 3.6 > 1", "speed = 0.5", ""},
		{"laser.front < 2 * position.vx", "backward = 0", ""},
		{"position.speed > 0.1", "speed = 0.3", ""},
		{"position.speed < 0.5 && laser.min < 1", "speed = 0.3", ""},
		{"position.speed > 1", "turn = 0.5", ""},
		{"position.vx > 0.5", "backward = 0", ""},
		{"abs(position.vyaw) > 1", "forward = 0.2", ""},
		{"laser.min < 1 && (position.speed > 0.5 || position.speed > 0.1)", "speed = 0.3", ""},
		{`other("r1", position.speed) > 1`, "speed = 0.3", ""},
	} {
		text := fmt.Sprintf("[[rule]]\nname = 'it'\nwhen = '%s'\nlimit = { %s }\n", c.when, c.limit)
		expect(t, text, Warnings(Facts{Config: parse(t, text)}), c.want)
		expect(t, text+"latch", Warnings(Facts{Config: parse(t, text+"latch = true")}), "")
	}
}

func TestPatterns(t *testing.T) {
	for when, want := range map[string]string{
		`fleet_count(laser.min < 1, "R*") > 0`:  `test.toml:3:1: warning: rule[0].when: rule "it": the pattern "R*" matches no robot`,
		`neighbours(2, "fork*") > 0`:            "the robots are r0, r1",
		`once(distance_to("r2") < 1, 5)`:        `"r2"`,
		`fleet_count(laser.min < 1, "r*") > 0`:  "",
		`fleet_count(robot == "x") > 0`:         "",
		`neighbors(2, "r1") + neighbors(1) > 0`: "",
	} {
		c := parse(t, "[[rule]]\nname = 'it'\nwhen = '"+when+"'\nexpect = 'never'")
		expect(t, when, Warnings(Facts{Config: c, Robots: []string{"r1", "r0"}}), want)
		expect(t, when+" with unknown robots", Warnings(Facts{Config: c}), "")
	}
}

func TestDevices(t *testing.T) {
	scanner := &player.Device{Addr: player.Addr{Interf: player.InterfaceRanger}, Geometry: &player.Geometry{Elements: make([]player.Pose, 1)}}
	base := &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}, Annotation: player.Annotation{Unopened: "ir:0"}}
	for setting, want := range map[string]string{
		`device."ranger:1".min_range = 1`: "its devices are ir:0, position2d:0, ranger:0",
		`device.sonar.min_range = 1`:      "robot.r0.device.sonar: robot r0 has no device sonar",
		`base = "position2d:1"`:           "robot.r0.base",
		`device."ranger:0".min_range = 1`: "",
		`device.ranger.min_range = 1`:     "",
		`device.laser.min_range = 1`:      "",
		`device.ir.min_range = 1`:         "",
	} {
		facts := Facts{Config: parse(t, "[robot.r0]\n"+setting), Devices: map[string][]*player.Device{"r0": {scanner, base}}}
		expect(t, setting, Warnings(facts), want)
	}
}

func block(left, bottom, right, top float64) []Outline {
	return []Outline{{Points: [][2]float64{{left, bottom}, {right, bottom}, {right, top}, {left, top}}, High: 1}}
}

// room has four walls around 10 by 10 m, a rack, and a beam overhead.
func room() Floor {
	beam := block(7, 0, 8, 10)
	beam[0].Low = 2
	beam[0].High = 3
	walls := [][]Outline{block(0, 0, 10, 0.1), block(0, 9.9, 10, 10), block(0, 0, 0.1, 10), block(9.9, 0, 10, 10)}
	return Floor{World: "room", Obstacles: append(walls, block(4, 4, 6, 6), beam)}
}

func TestStarts(t *testing.T) {
	openFloor := Floor{Obstacles: [][]Outline{block(0, 0, 1, 1), block(5, 5, 6, 6)}}
	arena := Floor{Obstacles: [][]Outline{block(0, 0, 10, 10)}}
	for name, c := range map[string]struct {
		floor Floor
		x, y  float64
		want  string
	}{
		"free":         {room(), 2, 2, ""},
		"below a beam": {room(), 7.5, 2, ""},
		"on an edge":   {room(), 0.2, 2, "in a wall"},
		"in a rack":    {room(), 5, 5, "in a wall"},
		"outside":      {room(), 20, 2, "outside the floor plan; give it a pose within x 0.00 to 10.00 m"},
		"open floor":   {openFloor, 20, 2, ""},
		"hollow arena": {arena, 5, 5, ""},
	} {
		c.floor.Starts = []Start{{Robot: "r0", At: [2]float64{c.x, c.y}, Body: block(c.x-0.2, c.y-0.2, c.x+0.2, c.y+0.2)}}
		expect(t, name, c.floor.Warnings(), c.want)
	}
}

func TestZones(t *testing.T) {
	for zone, want := range map[string]string{
		"[[100, 100], [200, 100], [200, 150]]":     "zones.dock: lies outside the floor plan",
		"[[30, 0], [30, 30], [0, 30]]":             "room spans x 0.00 to 10.00 m",
		"[[1, 1], [2, 1], [2, 2]]":                 "",
		"[[-50, -50], [90, -50], [0, 90]]":         "",
		"[[-50, 1], [50, 1], [50, 2], [-50, 2.0]]": "",
	} {
		c := parse(t, "zones.dock = "+zone)
		expect(t, zone, Warnings(Facts{Config: c, Floors: []Floor{room()}}), want)
		expect(t, zone+" with an unknown plan", Warnings(Facts{Config: c, Floors: []Floor{room(), {}}}), "")
	}
}
