//go:build unix

package mainjob

import (
	"io"
	"net"
	"slices"
	"testing"
	"time"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
)

// pullProgram speaks as libplayerc does, with both devices of writeStepLog open.
type pullProgram struct {
	*commandtest.ReloadRig
	conn  net.Conn
	times []float64 // of the readings since the last round
}

func newPullProgram(r *commandtest.ReloadRig, address string) *pullProgram {
	conn, err := rig.Of(r).Dial(r.Context(), address)
	r.Must(err)
	r.Cleanup(func() { conn.Close() })
	_, err = io.ReadFull(conn, make([]byte, player.BannerSize))
	r.Must(err)
	p := &pullProgram{ReloadRig: r, conn: conn}
	p.request(player.InterfacePlayer, player.PlayerDatamode, &iface.DeviceDatamodeReq{Mode: player.Pull})
	for index := range uint16(2) {
		device := player.Addr{Interf: player.InterfacePosition2D, Index: index}
		p.request(player.InterfacePlayer, player.PlayerDev, &iface.DeviceReq{Addr: device, Access: player.AccessOpen})
	}
	return p
}

func (p *pullProgram) request(interf player.Interface, subtype uint8, payload any) {
	body, err := iface.Append(nil, payload)
	p.Must(err)
	h := player.Header{Addr: player.Addr{Interf: interf}, Type: player.Request, Subtype: subtype, Size: uint32(len(body))}
	_, err = p.conn.Write(append(h.Append(nil), body...))
	p.Must(err)
	p.readUntil(player.Ack)
}

func (p *pullProgram) readUntil(wanted player.Type) {
	p.Must(p.conn.SetReadDeadline(time.Now().Add(5 * time.Second)))
	for {
		raw := make([]byte, player.HeaderSize)
		_, err := io.ReadFull(p.conn, raw)
		p.Must(err)
		h, err := player.ParseHeader(raw)
		p.Must(err)
		_, err = io.CopyN(io.Discard, p.conn, int64(h.Size))
		p.Must(err)
		switch h.Type {
		case wanted:
			return
		case player.Data:
			p.times = append(p.times, h.Timestamp)
		default:
			p.Fatalf("got %v, expected %v", h, wanted)
		}
	}
}

// expectSteps reads a round for each step. work, which may be nil, runs after each.
func (p *pullProgram) expectSteps(steps int, work func(*pullProgram)) {
	for step := 1; step <= steps; step++ {
		p.request(player.InterfacePlayer, player.PlayerData, nil)
		p.readUntil(player.Synch)
		at := float64(step) / 10
		if !slices.Equal(p.times, []float64{at, at}) {
			p.Fatalf("round %d has %d readings, expected two of the time %v: %.99v", step, len(p.times), at, p.times[:min(len(p.times), 9)])
		}
		p.times = nil
		if work != nil {
			work(p)
		}
	}
}

func TestFastestReplayHasOneStepInEachRound(t *testing.T) {
	const steps = 2000 // several times what a queue holds
	think := func(*pullProgram) { time.Sleep(300 * time.Millisecond) }
	askGeometry := func(p *pullProgram) {
		time.Sleep(10 * time.Millisecond)
		p.request(player.InterfacePosition2D, iface.ReqPosition2DGetGeom, nil)
	}
	for name, work := range map[string]func(*pullProgram){"fast": nil, "slow": think, "with requests": askGeometry} {
		t.Run("direct/"+name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				r := commandtest.NewReloadRig(t)
				writeStepLog(r, steps)
				_, replay := r.Start("replay", "steps.log", "--listen", "127.0.0.1:0", "--speed", "max")
				newPullProgram(r, replay.Await(1, `player://(\S+) `)).expectSteps(steps, work)
			})
		})
		t.Run("gateway/"+name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				r := commandtest.NewReloadRig(t)
				newPullProgram(r, serveStepLog(r, steps).gateway).expectSteps(steps, work)
			})
		})
	}
}

func TestReplayLeavesAGatewayProgramThatNeverReads(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		s := serveStepLog(r, 2000)
		newPullProgram(r, s.gateway)
		time.Sleep(50 * time.Second)
		s.replay.Lacks("finished")
		time.Sleep(20 * time.Second)
		s.broker.Await(1, "does not read, so the replay continues")
		s.replay.Await(1, "finished: 4,?000 messages")
	})
}
