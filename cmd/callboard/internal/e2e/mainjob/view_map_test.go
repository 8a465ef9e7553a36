//go:build unix

package mainjob

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/scenarios/worldmap"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
)

func TestScanMapsKeepWorldsApart(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	var out bytes.Buffer
	writer, err := recording.NewMCAPWriter(recording.MCAPConfig{W: &out, Plain: true})
	check(err)
	worlds := []string{"a", "b"}
	for i, world := range worlds {
		base := &player.Device{Addr: player.Addr{Robot: uint32(6665 + i), Interf: player.InterfacePosition2D}, Robot: world, World: world}
		laser := &player.Device{Addr: player.Addr{Robot: uint32(6665 + i), Interf: player.InterfaceLaser}, Robot: world, World: world}
		check(writer.Write(&recording.Record{Kind: recording.Up, Robot: world, World: world, Devices: []*player.Device{base, laser}}))
		check(writer.Write(&recording.Record{
			Kind: recording.Data, Robot: world, World: world, Device: base,
			Header:  player.Header{Addr: base.Addr, Type: player.Data, Subtype: iface.DataPosition2DState, Timestamp: 1},
			Payload: &iface.Position2DData{Pos: iface.Pose2D{Px: float64(100 * i)}},
		}))
		check(writer.Write(&recording.Record{
			Kind: recording.Data, Robot: world, World: world, Device: laser,
			Header:  player.Header{Addr: laser.Addr, Type: player.Data, Subtype: iface.DataLaserScan, Timestamp: 1},
			Payload: &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 1, MaxRange: 8, Ranges: []float32{2, 2, 2}},
		}))
	}
	check(writer.Close())
	path := filepath.Join(t.TempDir(), "worlds.mcap")
	check(os.WriteFile(path, out.Bytes(), 0o600))

	rig := commandtest.NewReloadRig(t)
	_, log := rig.Start("view", path, "--paused", "--listen", "127.0.0.1:0")
	viewer := &commandtest.Reloadable{ReloadRig: rig, URL: log.Await(1, `(?m)^(http\S+)\n`)}
	for i, world := range worlds {
		viewer.Shows("/api/worlds/"+world, "^200", true)
		_, body, _ := strings.Cut(viewer.Get("/api/worlds/"+world), "\n")
		var plan worldmap.Plan
		check(json.Unmarshal([]byte(body), &plan))
		if x := float64(100 * i); plan.Bounds[0] < x || plan.Bounds[2] > x+3 {
			t.Fatalf("world %s has the bounds %v, want only its scan at x=%g", world, plan.Bounds, x)
		}
	}
}

// The simulator has a map device, which a recording lists without its cells.
func TestViewDrawsWallsOfRecordedSimulator(t *testing.T) {
	path := filepath.Join(t.TempDir(), "run.mcap")
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		_, log := r.Start("sim", "--robots", "1", "--wander", "--player-port", "0")
		r.Succeed("record", "-o", path, "--player", "r0="+log.Await(1, `player://(\S+) r0`), "--duration", "3s")
	})
	r := commandtest.NewReloadRig(t)
	_, log := r.Start("view", path, "--paused", "--listen", "127.0.0.1:0")
	viewer := &commandtest.Reloadable{ReloadRig: r, URL: log.Await(1, `(?m)^(http\S+)\n`)}
	viewer.Shows("/api/worlds/scans", `"outlines":\[\{"points"`, true)
}
