//go:build unix

package mainjob

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/systemtest"
)

func TestPlayer30Program(t *testing.T) {
	path := filepath.Dir(systemtest.Python(t)) + ":" + os.Getenv("PATH")
	r := commandtest.NewReloadRig(t)
	program, err := os.ReadFile("testdata/player30.py")
	r.Must(err)
	r.WriteFile("program.py", string(program))
	r.WriteFile("one.world", `model ( name "wall" size [ 4 1 1 ] )
position ( name "r0" pose [ 1 2 0 0 ] localization "gps" localization_origin [ 0 0 0 0 ] )`)
	r.WriteFile("one.cfg", `driver ( name "stage" provides [ "simulation:0" ] worldfile "one.world" )
driver ( name "stage" provides [ "position2d:0" ] model "r0" )
driver ( name "fakelocalize" provides [ "localize:0" ] requires [ "simulation:0" ] model "r0" )
driver ( name "stage" provides [ "map:0" ] model "wall" )
driver ( name "wavefront" provides [ "planner:0" ] requires [ "output:::position2d:0" "input:::position2d:0" "map:0" ] )`)
	succeeds := func(command string) {
		t.Helper()
		shell := exec.Command("sh", "-c", command)
		shell.Dir = r.Dir
		shell.Env = append(os.Environ(), "PATH="+path)
		output, err := shell.CombinedOutput()
		if os.Remove(filepath.Join(r.Dir, "succeeded")) != nil || err != nil {
			t.Errorf("%s: %v\n%s", command, err, output)
		}
	}
	succeeds("callboard run one.cfg --duration 2 --never position.stall --player-version 3.0 --player-controller 'python3 program.py'")

	const onPort = "CALLBOARD_PLAYER_PORT=%s python3 program.py"
	_, log := r.Start("sim", "one.cfg", "--listen", "127.0.0.1:0", "--player-version", "3.0")
	succeeds(fmt.Sprintf(onPort, log.Await(1, `player://\S+:(\d+) `)))

	_, log = r.Start("sim", "one.cfg", "--listen", "127.0.0.1:0")
	broker := r.Serve("b", r.Address(), fmt.Sprintf("[gateway]\nlisten = '127.0.0.1:0'\nplayer_version = '3.0'\n[[player]]\nrobot = 'rover'\naddress = %q\n",
		log.Await(1, `player://(\S+) `)))
	broker.AwaitSpeed(0)
	succeeds(fmt.Sprintf(onPort, broker.Await(1, `player://\S+:(\d+) `)))

	_, log = r.Start("sim", "one.cfg", "--listen", "127.0.0.1:0", "--player-version", "2")
	log.Await(1, `--player-version: unknown Player version "2"`)
}
