package config

import (
	"fmt"
	"strings"
	"testing"

	"callboard/player"
)

func TestDeclaredDeviceIsNotMissingBeforeItIsPublished(t *testing.T) {
	devices := map[string][]*player.Device{"r0": {{Addr: player.Addr{Interf: player.InterfacePosition2D}}}}
	declared := Device{Timing: Timing{Events: new(true)}}
	for name, want := range map[string]string{"custom": "", "laser:1": "", "power:0": "", "laser": "unless a program publishes it", "ranger:0": "no effect;"} {
		c := Config{Robots: map[string]Robot{"r0": {Devices: map[string]Device{name: declared}}}}
		warnings := c.MissingDevices(devices)
		if (len(warnings) == 0) != (want == "") || !strings.Contains(fmt.Sprint(warnings), want) {
			t.Errorf("%s: the warnings are %v", name, warnings)
		}
	}
}

func TestCustomDeviceIsNotMissingBeforeItIsPublished(t *testing.T) {
	devices := map[string][]*player.Device{"r0": {{Addr: player.Addr{Interf: player.InterfacePosition2D}}}}
	for name, want := range map[string]int{"custom": 0, "custom:1": 0, "laser:0": 1} {
		c := Config{Robots: map[string]Robot{"r0": {Devices: map[string]Device{name: {}}}}}
		if warnings := c.MissingDevices(devices); len(warnings) != want {
			t.Errorf("%s: the warnings are %v", name, warnings)
		}
	}
}
