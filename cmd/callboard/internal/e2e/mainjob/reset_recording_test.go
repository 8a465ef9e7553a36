//go:build unix

package mainjob

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
)

// wallWorld has a wall 2.7 m ahead of two robots. r0 knows its true pose, and r1 has only odometry.
const wallWorld = `resolution 0.02
model ( name "wall" pose [ 3 0 0 0 ] size [ 0.2 6 1 ] )
define robot position ( size [ 0.4 0.4 0.2 ] drive "diff" )
robot ( name "r0" pose [ 0 -1 0 0 ] localization "gps" )
robot ( name "r1" pose [ 0 1 0 0 ] localization "odom" odom_error [ 0 0 0 0 ] )`

// wallBroker is a broker of a simulated wallWorld.
type wallBroker struct {
	*commandtest.Reloadable
	addresses []string // of the Player servers of r0 and r1
}

func serveWall(t *testing.T) *wallBroker {
	r := commandtest.NewReloadRig(t)
	r.WriteFile("wall.world", wallWorld)
	_, log := r.Start("sim", "wall.world", "--listen", "127.0.0.1:0")
	b := &wallBroker{}
	var tables string
	for i := range 2 {
		b.addresses = append(b.addresses, log.Await(i+1, `player://(\S+) `))
		tables += fmt.Sprintf("[[player]]\nrobot = 'r%d'\naddress = %q\n", i, b.addresses[i])
	}
	b.Reloadable = r.Serve("b", r.Address(), tables)
	b.Shows("/api/robots", `(?s)"state":"up".*"state":"up"`, true)
	time.Sleep(time.Second)
	return b
}

func (b *wallBroker) send(args ...string) {
	b.Helper()
	b.Succeed(append([]string{"send", "--broker", b.URL}, args...)...)
}

// drive drives both robots ahead at 0.5 m/s, and waits until they have stopped.
func (b *wallBroker) drive(seconds int) {
	for _, robot := range []string{"r0", "r1"} {
		b.send(robot, "velocity", "0.5", "0", "0", fmt.Sprint(seconds))
	}
	time.Sleep(time.Duration(seconds+1) * time.Second)
}

// record starts a recording, and returns a function that ends it and returns its file.
func (b *wallBroker) record(name string, source ...string) func() []string {
	file := filepath.Join(b.TempDir(), name)
	recorder, _ := b.Start(append([]string{"record", "-o", file}, source...)...)
	time.Sleep(2 * time.Second)
	return func() []string {
		b.Must(recorder.Signal(os.Interrupt))
		b.Must(recorder.Wait())
		return []string{file}
	}
}

func TestThreeTrialsByReset(t *testing.T) {
	asked := []protocol.Subscription{
		{ID: "hit", Condition: "position.stall", Trigger: "rising"},
		{ID: "away", Condition: "pose.x > 0.62", Trigger: "rising", For: 0.25},
		{ID: "seldom", Condition: "position.speed > 0.1", MinInterval: 600},
		{ID: "near", Condition: "nearest.distance < 9 && pose.x > 0.32", Trigger: "rising"},
		{ID: "jump", Condition: "position.x < prev.position.x - 0.1 || moved(1) > 0.9"},
	}
	for i := range asked {
		asked[i].Select = map[string]string{"stall": "position.stall"} // a log rounds numbers
	}
	for _, name := range []string{"trials.mcap", "trials.log"} {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				b := serveWall(t)
				b.send("*", "reset")
				end := b.record(name, "--broker", b.URL)
				live, err := rig.Of(t).Connect(t.Context(), callboard.Config{Brokers: []string{"ws" + strings.TrimPrefix(strings.TrimSuffix(b.URL, "/"), "http") + "/ws"}})
				b.Must(err)
				defer live.Close()
				for _, s := range asked {
					_, err := live.Subscribe(t.Context(), s)
					b.Must(err)
				}
				for _, seconds := range []int{8, 2, 8} {
					b.send("*", "reset")
					b.drive(seconds)
				}
				files := end()

				expectQuery(t, files, neverStalls, `^1 (fail .*100 %.*trial 1\)\n){2}pass .*100 %.*trial 2\)\n(fail .*100 %.*trial 3\)\n){2}.*is not a trial\n.*live, they were 2 to 4\n$`)
				expectQuery(t, files, "--per-robot", `^0 .*\n( +1 +r. +2\.(6[5-9]|70). +1\n){2}( +2 +r. +1\.000 +0\n){2}( +3 +r. +2\.(6[5-9]|70). +1\n){2}.*is not a trial\n.*live, they were 2 to 4\n$`)
				expectQuery(t, files, "position.stall --trigger rising", `^0 (.*stall.*\n){4}$`)
				queried := commandtest.Queried(t, files[0], asked)
				for id, want := range map[string]int{"hit": 4, "seldom": 6, "jump": 0} {
					if got := strings.Count("\n"+strings.Join(queried, "\n"), "\n"+id+" "); got != want {
						t.Errorf("%s matched %d times, want %d", id, got, want)
					}
				}
				if diff := cmp.Diff(queried, commandtest.Notifications(t, live, len(queried))); diff != "" {
					t.Errorf("-query +live:\n%s", diff)
				}
				if diff := cmp.Diff(queried, commandtest.ReplayedFor(t, files[0], asked, len(queried))); diff != "" {
					t.Errorf("-query +replay:\n%s", diff)
				}
			})
		})
	}
}

func TestStallFromBeforePlacementIsNoCollision(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := serveWall(t)
		endThroughout := b.record("throughout.mcap", "--broker", b.URL)
		endDirect := b.record("direct.mcap", "--player", "r0="+b.addresses[0], "--player", "r1="+b.addresses[1])
		b.drive(8)
		b.send("*", "stop")
		b.send("r0", "set_pose", "0", "-1", "0")
		b.send("r1", "set_pose", "0", "1", "0")
		time.Sleep(time.Second)
		endAfter := b.record("after.mcap", "--broker", b.URL)
		b.drive(2)

		after := endAfter()
		expectQuery(t, after, neverStalls+" --per-robot", `^0 .*\n(r. +1\.000 +0\n){2}\npass `)
		for _, files := range [][]string{endThroughout(), endDirect()} {
			expectQuery(t, files, "--per-robot", `^0 .*\n(r. +3\.(6[5-9]|70). +1\n){2}$`)
			expectQuery(t, files, neverStalls+" --per-robot --from @15", `^0 .*\n(r. +1\.000 +0\n){2}\npass `)
		}
	})
}
