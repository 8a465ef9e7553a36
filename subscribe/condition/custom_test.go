package condition_test

import (
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

// ovenEnv has two custom readings that differ in mode.
func ovenEnv() *condition.Env {
	e := &condition.Env{}
	robot := view.NewRobot(e.Take)
	for _, mode := range []string{"idle", "bake"} {
		robot.Arrive(player.Reading{Device: &player.Device{Addr: player.Addr{Interf: player.InterfaceCustom}}, Time: 2, Payload: &iface.CustomData{Fields: []iface.CustomField{
			{Name: "heat", Type: iface.CustomNumber, Number: 41}, {Name: "mode", Type: iface.CustomText, Text: mode},
			{Name: "on", Type: iface.CustomBool, Number: 1}, {Name: "open", Type: iface.CustomBool},
		}}})
	}
	return e
}

func TestCustomConditions(t *testing.T) {
	compiler, _ := condition.New(condition.Config{})
	for want, texts := range map[bool][]string{
		true: {
			`custom.heat > 40`, `40 < custom.heat < 42`, `custom.heat != 1`, `custom["heat"] in [41, 2]`, `custom.heat not in [1]`,
			`custom.on`, `!custom.open && custom.on`, `custom.open == false`, `custom.on ? custom.on : custom.open`,
			`custom.mode == "bake"`, `"a" < custom.mode`, `custom.mode in ["bake"]`, `custom.mode matches "^b"`, `len(custom.mode) == 4`,
			`upper(custom.mode) + "!" == "BAKE!"`, `custom.mode != prev.custom.mode`, `custom.on != custom.open`, `custom.heat >= prev.custom.heat`,
			`!(custom.gone > 1)`, `not (custom.gone in [1])`, `custom.gone > 1 || custom.on`, `custom.time == 2`, `int(custom.heat) % 2 == 1`,
			`let on = custom.on; on`, `let m = custom.mode; m == "bake"`, `let custom = 1; custom == 1`, `any([1], custom.on)`,
			`(custom.gone ?? 7) == 7`, `(custom.heat ?? 7) == 41`, `custom.gone ?? true`, `!(custom.open ?? true)`, `(custom.gone ?? custom.mode ?? "") == "bake"`,
			`custom.gone == nil`, `custom.on != nil`, `let g = custom.gone; (g ?? 2) > 1`, `custom.heat % 2 == 1`, `[5, 6][custom.heat - 40] == 6`,
			`split(custom.mode, "k")[1] == "e"`, `custom.mode[:2] == "ba"`, `type(custom.on) == "bool"`, `"bake" in [custom.mode]`, `{"a b": 1}["a b"] == 1`,
			`string(custom.heat) == "41"`, `fromJSON('{"ok": true}').ok`, `join([custom.mode, prev.custom.mode]) == "bakeidle"`,
		},
		false: {
			`custom.heat > 41`, `custom.gone`, `custom.heat`, `custom.gone < 1`, `custom.gone != 1`, `custom.gone != "a"`, `custom.gone == ""`,
			`custom.gone == false`, `custom.gone != true`, `custom.gone == custom.gone`, `custom.gone not in [1]`, `custom.gone not contains "a"`,
			`custom.mode != 1`, `custom.heat != "a"`, `custom.on == 1`, `custom.heat != custom.mode`, `abs(custom.gone - 1) != 0`,
			`len(custom.gone) == 0`, `int(custom.gone) < 1`, `hasPrefix(custom.gone, "")`, `let h = custom.gone * 2; h != 1`,
			`custom.gone % 2 == 0`, `split(custom.gone, ",")[0] == ""`, `string(custom.gone) != ""`, `custom.gone ?? false`,
			`(custom.mode ?? 0) > 40`, `(custom.mode ?? 0) != 40`, `custom.heat ?? true`,
		},
	} {
		for _, text := range texts {
			for _, text := range []string{text, "let unused = 0; " + text} { // let runs in expr's machine
				p, problem := compiler.Condition(text)
				if problem != nil {
					t.Errorf("%s: %v", text, problem)
				} else if got, err := p.Test(&condition.Machine{}, ovenEnv(), nil); got != want || err != nil {
					t.Errorf("%s = %v, %v; want %v", text, got, err, want)
				}
			}
		}
	}
	for _, text := range []string{`custom["heat text"] == ""`, `custom.heat.x > 1`, `custom.heat + 1`, `custom > 1`} {
		if _, problem := compiler.Condition(text); problem == nil {
			t.Errorf("%s compiles", text)
		}
	}
}

func TestCustomSelect(t *testing.T) {
	compiler, _ := condition.New(condition.Config{})
	for text, want := range map[string]string{
		`custom.heat`: `41`, `custom.heat + 1`: `42`, `prev.custom.mode`: `"idle"`, `custom.on`: `true`, `custom.gone`: `null`,
		`custom.on ? custom.mode : "off"`: `"bake"`,
		`custom`:                          `{"time":2,"index":0,"heat":41,"mode":"bake","on":true,"open":false}`,
	} {
		p, problem := compiler.Expression(text)
		if problem != nil {
			t.Errorf("%s: %v", text, problem)
		} else if got, err := p.AppendValue(nil, &condition.Machine{}, ovenEnv()); string(got) != want || err != nil {
			t.Errorf("%s = %s, %v; want %s", text, got, err, want)
		}
	}
}
