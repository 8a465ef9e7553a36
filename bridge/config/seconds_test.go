package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestTimesWithUnits(t *testing.T) {
	const rule = "[[rule]]\nname = 'a'\nwhen = 'laser.min < 1'\nexpect = 'never'\n"
	c, problems := Parse("rules.toml", "[broker]\nheartbeat = '500ms'\n"+rule+"for = '2s'\ntimeout = { laser = '1m' }\n", nil)
	if len(problems) > 0 || c.Broker.Heartbeat != 0.5 || c.Rules[0].For != 2 || c.Rules[0].Timeouts["laser"] != 60 {
		t.Errorf("got heartbeat %v, %+v and %v", c.Broker.Heartbeat, c.Rules, problems)
	}
	for text, want := range map[string]string{
		rule + "for = '2 seconds'": `a time with a unit, such as "2s"`,
		rule + "for = '-2s'":       "rule[0].for",
		rule + "timeout = '0s'":    "rule[0].timeout: is 0",
		rule + "limit = 0.2":       "such as { speed = 0.2 }",
		"[[player]]\naddress = 'lab:6665'\ncommand_timeout = '0s'": "command_timeout: is 0",
	} {
		if _, problems := Parse("rules.toml", text, nil); !strings.Contains(fmt.Sprint(problems), want) {
			t.Errorf("%s: got %v; want %s", text, problems, want)
		}
	}
}
