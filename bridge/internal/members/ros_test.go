package members

import (
	"slices"
	"strings"
	"testing"
)

type fixedIdentities struct {
	byRobot   map[string]string
	simulated bool
}

func (f fixedIdentities) Identities() (map[string]string, bool) { return f.byRobot, f.simulated }
func (fixedIdentities) Remember(string, string) error           { return nil }

func TestLargeROSRobotFitsIntoKeys(t *testing.T) {
	source := fixedIdentities{byRobot: map[string]string{"big": strings.Repeat("ä<\"", 20000), "free": "{}"}}
	isGuarded := func(robot string) bool { return robot == "big" }
	keys := Bridge{Address: "ws://robot", Source: source}.Keys(isGuarded)
	if slices.ContainsFunc(keys, func(key string) bool { return len(key) > 30000 }) {
		t.Error("a key is too long for the store")
	}
	slices.Reverse(keys)
	if got := ROSRobots(keys); len(got) != 1 || got[0].Identity != source.byRobot["big"] {
		t.Errorf("got %d robots, or another identity", len(got))
	}
	source.simulated = true
	if keys := (Bridge{Source: source}).Keys(isGuarded); keys != nil {
		t.Errorf("a simulation has %d keys", len(keys))
	}
}
