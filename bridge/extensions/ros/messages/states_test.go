package messages

import (
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
)

func TestSentinelsAreNaN(t *testing.T) {
	for _, c := range []struct {
		kind    *Kind
		interf  player.Interface
		payload any
		want    string
	}{
		{&Kind{write: writeFix}, player.InterfaceGPS, &iface.GPSData{}, `"latitude":null,"longitude":null,"altitude":null`},
		{&Kind{write: writeFix}, player.InterfaceGPS, &iface.GPSData{Quality: 1, Latitude: 515000000}, `"latitude":51.5,"longitude":0`},
		{&Kind{write: writeBattery}, player.InterfacePower, &iface.PowerData{Valid: iface.PowerMaskVolts, Volts: -1}, `"voltage":null`},
		{joints, player.InterfacePTZ, &iface.PTZData{Zoom: -1, PanSpeed: -1, TiltSpeed: -1}, `"velocity":[null,null]`},
	} {
		if text, _ := c.kind.Append(nil, JSON, reading(t, device(c.interf), c.payload)); !strings.Contains(string(text), c.want) {
			t.Errorf("no %s in %s", c.want, text)
		}
	}
}

func TestBatteryCurrent(t *testing.T) {
	for p, want := range map[iface.PowerData]string{
		{Valid: 31, Volts: 12, Watts: -24}:               "-2", // roomba
		{Valid: 31, Volts: 12, Watts: 24, Charging: 1}:   "2",
		{Valid: 31, Volts: 12, Watts: -24, Charging: -1}: "-2",
		{Valid: 3, Volts: 12, Watts: 24}:                 "-2", // roboteq
		{Valid: 31, Volts: 12, Watts: -24, Charging: 1}:  "2",  // from a bag
		{Valid: 1, Volts: 12, Watts: 24}:                 "null",
		{Valid: 3, Watts: 24}:                            "null",
	} {
		text, _ := kinds[player.InterfacePower][0].Append(nil, JSON, reading(t, device(player.InterfacePower), &p))
		if !strings.Contains(string(text), `"current":`+want+",") {
			t.Errorf("%+v: got %s, want the current %s", p, text, want)
		}
	}
}
