package config

import (
	"fmt"
	"strings"
	"testing"

	"callboard/player"
)

func TestBadDeclarations(t *testing.T) {
	for line, want := range map[string]string{
		"device.custom.period = 0":                   "device.custom.period",
		"device.custom.period = nan":                 "device.custom.period",
		"topic.lift.period = true":                   "topic.lift.period",
		"topic.lift.events = 'yes'":                  "topic.lift.events",
		"topic.lift = { events = true, period = 1 }": "only one of them",
		"topic.lift.event = true":                    "unknown key",
		"topic.'lift*'.events = true":                "is not a topic",
		"device.laser.clock = 'robot'":               `expected "server" or "own"`,
	} {
		_, problems := Parse("a.toml", "[robot.r0]\n"+line, nil)
		got := fmt.Sprint(problems.Err())
		if len(problems) != 1 || !strings.Contains(got, "a.toml:2:") || !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want one problem with %q", line, got, want)
		}
	}
}

func TestSpecificDeclarationsWin(t *testing.T) {
	c, problems := Parse("a.toml", `[robot.r0]
device.custom = { events = true, clock = "own" }
device."custom:1".period = 0.2
topic.lift.period = 1
topic."/r0/lift".events = true`, nil)
	if problems != nil {
		t.Fatal(problems)
	}
	custom := c.Robot("r0").Annotate(player.Addr{Interf: player.InterfaceCustom, Index: 1}, player.Annotation{})
	if want := (player.Declaration{Period: 0.2, Clock: player.OwnClock}); custom.Declared != want {
		t.Errorf("the device has %+v", custom.Declared)
	}
	recorded := player.Annotation{Topic: &player.Topic{Name: "/r0/lift", Namespace: "/r0"}, Declared: player.Declaration{Period: 5}}
	lift := c.Robot("r0").Annotate(player.Addr{Interf: player.InterfaceTopic}, recorded)
	if want := (player.Declaration{Events: true}); lift.Declared != want {
		t.Errorf("the topic has %+v", lift.Declared)
	}
}
