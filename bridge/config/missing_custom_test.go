package config

import (
	"testing"

	"callboard/player"
)

func TestCustomDeviceIsNotMissingBeforeItIsPublished(t *testing.T) {
	devices := map[string][]*player.Device{"r0": {{Addr: player.Addr{Interf: player.InterfacePosition2D}}}}
	for name, want := range map[string]int{"custom": 0, "custom:1": 0, "laser:0": 1} {
		c := Config{Robots: map[string]Robot{"r0": {Devices: map[string]Device{name: {}}}}}
		if warnings := c.MissingDevices(devices); len(warnings) != want {
			t.Errorf("%s: the warnings are %v", name, warnings)
		}
	}
}
