//go:build unix

package ros

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
	"callboard/player"
)

func TestROSDrivesInWorldOrder(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		rover, crate := r.OrderedWorld()
		linkA, linkB := r.Address(), r.Address()
		const head = "links = %q\n[registry]\nbroker = \"a\"\n"
		a := r.Serve("a", r.Address(), fmt.Sprintf(head, linkA)+commandtest.NeighbourTable("b", linkB)+crate)
		b := r.Serve("b", r.Address(), fmt.Sprintf(head, linkB)+commandtest.NeighbourTable("a", linkA)+rover)
		probe, tries := a.Client(""), 0
		commandtest.Until(t, "a route to the rover", func() bool {
			tries++
			probe.Send(`{"op":"command","id":"c","robot":"rover","name":"get_pose"}`)
			return strings.Contains(probe.Await(tries, `.*"id":"c".*`), `"yaw"`)
		})
		for i, at := range []*commandtest.Reloadable{a, b} {
			at.Shows("/api/robots", `(?s)"state":"up".*"state":"up"`, true)
			drive := func() *commandtest.ReloadClient {
				ros := at.Dial("/rosbridge", nil)
				ros.Send(`{"op":"publish","topic":"/robot_0/cmd_vel","msg":{"linear":{"x":0.25}}}`)
				b.AwaitSpeed(0.25)
				return ros
			}
			drive().WS.Close()
			b.Shows("/metrics", fmt.Sprintf(`stops_total\{.*reason="disconnect".*\} %d\n`, i+1), true)
			b.AwaitSpeed(0)

			ros, other := drive(), b.Client("")
			other.Send(`{"op":"command","id":"c","robot":"rover","name":"velocity","args":[0.5,0,0]}`)
			other.Await(1, `"op":"reply"`)
			ros.WS.Close()
			b.AwaitSpeed(0.5)
		}
	})
}

func TestKilledGatewayProgramStopsItsRobot(t *testing.T) {
	r := commandtest.NewReloadRig(t)
	rover, _ := r.OrderedWorld()
	gateway := r.Address()
	b := r.Serve("a", r.Address(), fmt.Sprintf("[gateway]\nlisten = %q\n%s", gateway, rover))
	b.Shows("/api/robots", `"state":"up"`, true)
	for _, open := range []bool{true, false} {
		first := b.PlayerProgram(gateway, 0.25, open, false)
		second := b.PlayerProgram(gateway, 0.5, open, false)
		r.Must(first.Kill())
		b.AwaitSpeed(0.5)
		_, status := r.Start("status", "--broker", "ws"+strings.TrimPrefix(b.URL, "http")+"/ws")
		status.Await(1, `driver rover sender="gateway 127.0.0.1:\d+" command=velocity until=disconnected`)
		r.Must(second.Kill())
		b.AwaitSpeed(0)
	}
	// Closing the device is enough.
	b.PlayerProgram(gateway, 0.25, true, true)
	b.AwaitSpeed(0)
}

func TestWorldFileGivesOrdinals(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		r.WriteFile("w.world", `model ( name "wall" ) position ( name "rover" ) position ( name "crate" )`)
		s, err := scenario.Resolve(scenario.Inputs{World: filepath.Join(r.Dir, "w.world"), Flags: func(c *config.Config) {
			c.Players = []config.Player{{Robot: "crate", Address: "localhost:6665"}}
		}})
		if err != nil {
			t.Fatal(err)
		}
		if a := s.Config.Robot("crate").Annotate(player.Addr{Interf: player.InterfacePosition2D}, player.Annotation{}); a.Ordinal != 2 {
			t.Errorf("got ordinal %d, want 2", a.Ordinal)
		}
	})
}
