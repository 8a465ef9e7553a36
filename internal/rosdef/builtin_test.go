package rosdef

import (
	"strings"
	"testing"
)

func TestBuiltinsSurviveTheirOwnDefinition(t *testing.T) {
	for key := range builtins() {
		name, _, _ := strings.Cut(key, " ")
		for _, encoding := range []string{ROS1, CDR} {
			first, err := Builtin(name, encoding)
			if err != nil {
				t.Fatalf("%q in %s: %v", key, encoding, err)
			}
			second, err := Parse(name, encoding, first.Definition())
			if err != nil || second.Definition() != first.Definition() || second.layout != first.layout {
				t.Errorf("%s in %s changed; error %v:\n%s", name, encoding, err, first.Definition())
			}
		}
	}
}
