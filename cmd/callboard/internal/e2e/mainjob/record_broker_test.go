package mainjob

import (
	"io"
	"log/slog"
	"path/filepath"
	"testing"

	"callboard/bridge/config"
	"callboard/bridge/recording"
	"callboard/bridge/recording/recorder"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/recordings/brokerfeed"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"

	"github.com/google/go-cmp/cmp"
)

func TestRecordAnnotationsOfABroker(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		c := &choir{}
		address := c.serve(t)
		base, laser := player.Addr{Interf: player.InterfacePosition2D}, player.Addr{Interf: player.InterfaceLaser}
		want := []player.Annotation{
			{Simulated: true, HasMinRange: true, MinRange: 0.3},
			{Source: player.SourceSimulation, Correction: player.Transform{X: 1.0 / 3, Yaw: 2}},
			{Source: player.SourceSimulation},
			{Source: player.SourceSimulation, Correction: player.Transform{Y: 4}},
		}
		server.Annotate(c.pub, laser, want[0])
		server.Annotate(c.pub, base, want[1])
		running := commandtest.InBackground(t)
		b, gate := commandtest.GatedBroker(t, running, []config.Player{{Address: address, Robot: "r0"}})
		close(gate)
		commandtest.Until(t, "the broker reads the robot", func() bool { return robotsUp(t, b) == 1 })
		client, err := rig.Of(t).Connect(t.Context(), callboard.Config{Brokers: []string{b.WebSocketURL()}})
		if err != nil {
			t.Fatal(err)
		}
		output := filepath.Join(t.TempDir(), "broker.log")
		r, err := recorder.New(recorder.Config{Output: output, Source: commandtest.SourceOf(brokerfeed.NewFeed(client, brokerfeed.Subscriptions(output, nil, nil), slog.New(slog.DiscardHandler)))})
		if err != nil {
			t.Fatal(err)
		}
		end := running.Run("recording", r.Run)
		commandtest.Until(t, "the recorder is up", func() bool { return r.Status().Up == 1 })
		c.pub.Publish(laser, iface.DataLaserScan, 0, &iface.LaserData{MaxAngle: 1, Resolution: 1, MaxRange: 8, Ranges: []float32{1, 2}})
		for i, a := range want[1:] {
			server.Annotate(c.pub, base, a)
			c.pub.Publish(base, iface.DataPosition2DState, float64(i+1), &iface.Position2DData{})
		}
		commandtest.Until(t, "all is recorded", func() bool { return r.Status().Messages == uint64(len(want)) })
		end()
		if diff := cmp.Diff(want, annotationsOfReadings(t, output)); diff != "" {
			t.Errorf("annotations (-sent +recorded):\n%s", diff)
		}
	})
}

func annotationsOfReadings(t *testing.T, name string) (all []player.Annotation) {
	t.Helper()
	f, err := recording.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	r, err := f.Reader(recording.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	for {
		switch rec, err := r.Next(); {
		case err == io.EOF:
			return all
		case err != nil:
			t.Fatal(err)
		case rec.Kind == recording.Data:
			all = append(all, rec.Device.Annotation)
		}
	}
}
