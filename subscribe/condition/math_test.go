package condition

import (
	"fmt"
	"slices"
	"testing"
)

func wantValue(t *testing.T, text, want string) {
	t.Helper()
	p, problem := newCompiler(t).Expression(text)
	if problem != nil {
		t.Errorf("%s: %v", text, problem)
		return
	}
	if got, err := p.AppendValue(nil, &Machine{}, testEnv()); err != nil || string(got) != want {
		t.Errorf("%s = %s, %v; want %s", text, got, err, want)
	}
}

func TestMath(t *testing.T) {
	for text, want := range map[string]string{
		"pi": "3.141592653589793", "-inf < laser.min < inf": "true", "3 < pi < 4": "true", "inf > 1e308": "true",
		"sqrt(laser.count)": "2", "sqrt(-1) >= 0 || sqrt(-1) < 0": "false", "hypot(3, laser.count)": "5",
		"sin(position.yaw)": "1", "cos(pi)": "-1", "atan2(1, 0) == pi / 2": "true", "atan2(0, -1) == pi": "true",
	} {
		wantValue(t, text, want)
		wantValue(t, "let unused = 0; "+text, want) // runs in expr's machine
	}
}

func TestConstantBoundsAreIndexed(t *testing.T) {
	for _, text := range []string{"position.yaw > pi / 2", "laser.min < sqrt(2)", "hypot(position.x, position.y) < hypot(1, 2)"} {
		p, problem := newCompiler(t).Condition(text)
		if problem != nil || !p.Plan("r1", true).Exact {
			t.Errorf("%s has no exact plan: %v", text, problem)
		}
	}
}

func TestLetShadowsNewerNames(t *testing.T) {
	names := slices.DeleteFunc(new(checker).names(), func(name string) bool { return slices.Contains(reserved, name) })
	for _, name := range append(names, "pi", "inf", "sqrt", "pose", "age", "nearest", "custom") {
		wantValue(t, fmt.Sprintf(`let %[1]s = 7; 6 < %[1]s < 8 && inside("dock") && distance(1, 2) < %[1]s`, name), "true")
	}
	wantValue(t, "(let pi = 3; pi) + floor(pi * 10)", "34")
	wantValue(t, "let pi = 2 * pi; floor(pi)", "6")
	wantValue(t, "let sqrt = 9; sqrt(sqrt)", "3")
	wantValue(t, "0 < (let inf = 1; inf) < 2", "true")
}
