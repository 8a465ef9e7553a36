package config_test

import (
	"slices"
	"strings"
	"testing"

	"callboard/bridge/config"
)

func TestROSProblems(t *testing.T) {
	const table = "[[ros]]\naddress = \"ws://robot:8765\"\n"
	const player = "[[player]]\naddress = \"lab:6665\"\nrobot = \"r0\"\n"
	for text, want := range map[string]string{
		"[[ros]]":                               "ros[0].address: is missing",
		"[[ros]]\naddress = \"robot:8765\"":     "2:1: ros[0].address: \"robot:8765\" is not a WebSocket address",
		table + table:                           "4:1: ros[1].address: \"ws://robot:8765\" is listed twice",
		table + "robot = \"r0\"\n" + player:     "ros[0].robot: robot \"r0\" is defined twice",
		table + "input = \"cmd_vel\"":           "ros[0].input: has no output",
		table + "output = \"cmd vel\"":          "ros[0].output: \"cmd vel\" is not a ROS topic",
		table + "namespace = \"r 1\"":           "ros[0].namespace: \"/r 1\" is not a ROS namespace",
		table + "namespace = \"r0\"\n" + player: "robot \"r0\" is defined twice",
		table + "outptu = \"a\"":                "expected perhaps output",
		table + "ca_file = \"missing.pem\"":     "ros[0].ca_file",

		table + "namespace = \"a\"\n" + table + "namespace = \"b\"": "even for different namespaces: leave out robot and namespace",

		table + "output = \"/cmd_vel\"\ninput = \"cmd_vel\"":        "ros[0].input: equals output",
		table + "output = \"a\"\noutput_type = \"twist\"":           "expected \"Twist\" or \"TwistStamped\"",
		player + "pose_topic = \"odom\"":                            "player[0].pose_topic: has no effect",
		player + "[robot.r0]\npose_topic = \"odom\"":                "robot.r0.pose_topic: has no effect",
		table + "robot = \"r0\"\n[robot.r0]\npose_topic = \"odom\"": "",
		table + "[robot.found]\npose_topic = \"odom\"":              "",
	} {
		_, problems := config.Parse("c.toml", text, nil)
		got := strings.Join(append(problems.Lines(false), problems.Lines(true)...), "\n")
		if !strings.Contains(got, want) || len(problems) != min(len(want), 1) {
			t.Errorf("%s\ngot %q, want one problem with %q", text, got, want)
		}
	}
}

func TestRunningROSRobotKeepsItsName(t *testing.T) {
	c := &config.Config{ROS: []config.ROS{{Address: "ws://a"}, {Address: "ws://b"}, {Address: "ws://c", Robot: "named"}}}
	running, _ := c.WithROSRobots(map[string][]string{"ws://b": {"robot"}}, nil)
	next, refused := running.WithROSRobots(map[string][]string{"ws://a": {"named", "robot", "other"}, "ws://b": {"robot"}}, running.Players)
	var addresses []string
	for _, p := range next.Players {
		addresses = append(addresses, p.Address)
	}
	if want := []string{"ws://c", "ws://a#other", "ws://b#robot"}; !slices.Equal(addresses, want) || len(refused) != 2 {
		t.Errorf("got %v and the refusals %q, want %v and two", addresses, refused, want)
	}
}
