package replay_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"callboard/bridge/recording"
	"callboard/bridge/recording/replay"
	"callboard/player"
	"callboard/player/iface"
)

// The messages have the ports that record --broker of 0.8 invented: from 6665, in the order given.
func TestRobotsKeepTheirDialedPorts(t *testing.T) {
	type robot struct {
		name, address string
		index         uint16
	}
	for want, robots := range map[string][]robot{
		"7001 [r1] 7002 [r2] 7010 [r10]": {{"r1", "a:7001", 0}, {"r10", "a:7010", 0}, {"r2", "a:7002", 0}},
		"7000 [scout] 7001 [carrier]":    {{"carrier", "a:7001", 0}, {"scout", "a:7000", 0}},
		"7000 [r0 r1]":                   {{"r0", "a:7000", 0}, {"r1", "a:7000", 1}},
		"7000 [r0] 7000 [r1]":            {{"r0", "a:7000", 0}, {"r1", "b:7000", 0}},
		"7001 [r0] 7001 [r1]":            {{"r0", "localhost:7001", 0}, {"r1", "localhost:7001", 0}},
		"6666 [door] 6665 [r0]":          {{"door", "", 0}, {"r0", "a:6665", 0}},
	} {
		var file bytes.Buffer
		w, err := recording.NewLogWriter(&file)
		if err != nil {
			t.Fatal(err)
		}
		for i, r := range robots {
			d := &player.Device{Addr: player.Addr{Robot: 6665 + uint32(i), Interf: player.InterfacePosition2D, Index: r.index}, Robot: r.name}
			header := player.Header{Addr: d.Addr, Type: player.Data, Subtype: iface.DataPosition2DState, Timestamp: 1}
			for _, rec := range []recording.Record{
				{Kind: recording.Up, Robot: r.name, Player: r.address, Devices: []*player.Device{d}},
				{Kind: recording.Data, Robot: r.name, Player: r.address, Device: d, Header: header, Payload: &iface.Position2DData{}},
			} {
				if err := w.Write(&rec); err != nil {
					t.Fatal(err)
				}
			}
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		r, err := replay.New(replay.Config{Sources: []replay.Source{source(t, "run.log", file.Bytes())}})
		if err != nil {
			t.Fatalf("%s: %v", want, err)
		}
		var ports []string
		for _, p := range r.Ports() {
			ports = append(ports, fmt.Sprint(p.Recorded, " ", p.Robots))
		}
		if got := strings.Join(ports, " "); got != want {
			t.Errorf("the ports are %s, want %s", got, want)
		}
	}
}
