package brokerfeed

import (
	"context"
	"fmt"
	"testing"
	"time"

	"callboard/bridge/recording"
	"callboard/bridge/recording/recorder"
	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/sim/simdriver"
	"callboard/sim/simtest"

	"github.com/google/go-cmp/cmp"
)

const room = `
interval_sim 100
define robot position ( size [ 0.4 0.4 0.2 ] drive "diff" ranger ( sensor ( range [ 0 8 ] fov 90 samples 9 ) ) )
robot ( name "r0" pose [ 0 0 0 0 ] localization "gps" )
robot ( name "r1" pose [ 0 2 0 0 ] localization "odom" )
`

// serveRoom returns the addresses of r0 and r1.
func serveRoom(r *rig.Rig) []string {
	open := func(string) ([]byte, error) { return []byte(room), nil }
	return simtest.Serve(r, open, "room.world", simdriver.Config{Speed: 1}, "r0", "r1")
}

// recordServers is recordFile for the Player servers of r0, r1 and so on.
func recordServers(r *rig.Rig, addresses ...string) (finish func() *recording.File) {
	var config recorder.Config
	for i, address := range addresses {
		config.Servers = append(config.Servers, recorder.Server{Address: address, Robot: fmt.Sprint("r", i), Dial: r.NewHost().Dial})
	}
	return recordFile(r, config)
}

// trialsOf lists for each device its first trial, and the stamp at which each later one begins.
func trialsOf(r *rig.Rig, file *recording.File) map[string][]string {
	trials := map[string][]string{}
	latest := map[string]uint32{}
	eachRecord(r, file, func(rec *recording.Record) {
		if rec.Kind == recording.Down {
			r.Errorf("%s has an outage", rec.Robot)
		}
		if rec.Kind != recording.Data || rec.Device.Annotation.Resetting {
			return
		}
		a := rec.Device.Annotation
		name := rec.Robot + " " + rec.Device.Addr.String()
		if previous, isKnown := latest[name]; !isKnown {
			trials[name] = []string{fmt.Sprint(a.Trial)}
		} else if a.Trial != previous {
			trials[name] = append(trials[name], fmt.Sprintf("%d at %.1f", a.Trial, rec.Header.Timestamp))
		}
		latest[name] = a.Trial
	})
	return trials
}

func send(r *rig.Rig, c *callboard.Client, robot, name string, args ...any) {
	_, err := c.Command(r.Context(), callboard.Command{Robot: robot, Name: name, Args: args})
	r.Must(err)
	time.Sleep(1030 * time.Millisecond)
}

func TestEveryRecordingOfTheSimulatorHasItsTrials(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		ports := serveRoom(r)
		gateways := []string{r.FreeAddress(), r.FreeAddress()}
		var texts []string
		for i, port := range ports {
			texts = append(texts, fmt.Sprintf("[gateway]\nlisten = %q\n", gateways[i])+rig.PlayerTable(port, fmt.Sprint("r", i)))
		}
		row := r.Row(texts...)
		row[0].AwaitRobots(2)
		operator := r.Client(row[0])
		send(r, operator, "*", "reset")

		finishBroker := recordBroker(r, row[0])
		others := map[string]func() *recording.File{"ports": recordServers(r, ports...), "gateways": recordServers(r, gateways...)}
		time.Sleep(3 * time.Second)
		send(r, operator, "*", "velocity", 0.3)
		send(r, operator, "*", "reset")
		send(r, operator, "r0", "set_pose", 1.0, 1.0, 0.0)
		send(r, operator, "r1", "reset")
		send(r, operator, "r0", "pause", "on")
		send(r, operator, "*", "reset")
		send(r, operator, "r0", "pause", "off")

		want := trialsOf(r, finishBroker())
		if len(want) != 4 || len(want["r0 ranger:0"]) != 4 {
			t.Errorf("the broker's recording has the trials %q, want 4 of each device", want)
		}
		for name, finish := range others {
			if diff := cmp.Diff(want, trialsOf(r, finish())); diff != "" {
				t.Errorf("the trials differ (-broker +%s):\n%s", name, diff)
			}
		}
	})
}

func TestTheSimulatorBeginsATrialIfItsBrokerFails(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		port := serveRoom(r)[0]
		broker := r.Broker("b", rig.PlayerTable(port, "r0"))
		broker.AwaitRobots(1)
		finish := recordServers(r, port)
		operator := r.Client(broker)
		time.Sleep(time.Second)
		r.Go(func(ctx context.Context) error {
			_, _ = operator.Command(ctx, callboard.Command{Robot: "r0", Name: "reset"}) // its broker is killed
			return nil
		})
		time.Sleep(20 * time.Millisecond)
		broker.Kill()
		time.Sleep(15 * time.Second)
		if got := trialsOf(r, finish())["r0 ranger:0"]; len(got) != 2 {
			t.Errorf("the trials are %q, want 2", got)
		}
	})
}
