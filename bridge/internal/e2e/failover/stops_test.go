package failover

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

// driver starts a program that drives by a dialect of a broker.
func driver(t *testing.T, broker *rig.Broker, path string) *exec.Cmd {
	t.Helper()
	c := exec.Command(os.Args[0])
	c.Env = append(os.Environ(), brokertest.Driving+"=ws"+strings.TrimPrefix(broker.URL, "http")+path)
	c.Stderr = t.Output()
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Process.Kill(); c.Wait() })
	return c
}

// TestNobodyDrives: a robot stops when the program that drives it is killed, when the
// broker ends that reads it, and when the broker is killed at which the program is. A
// second broker reads the robot all the time, so the Player server has no reason of
// its own to stop it.
func TestNobodyDrives(t *testing.T) {
	for _, path := range []string{"/rosbridge", "/foxglove"} {
		t.Run(path[1:], func(t *testing.T) {
			var player config.Player
			b := brokertest.Simulated(t, func(c *config.Config) { player = c.Players[0] }, "r0")
			watcher := brokertest.Speak(t, b, "/rosbridge", nil)
			watcher.Message("/odom", "nav_msgs/Odometry")
			watcher.Say(`{"op":"subscribe","topic":"/odom"}`)

			dir, links := t.TempDir(), map[string]string{"near": rig.Of(t).FreeAddress(), "far": rig.Of(t).FreeAddress()}
			start := func(id, more string) *rig.Broker {
				file := filepath.Join(dir, id+".toml")
				text := fmt.Sprintf("[broker]\nid = %q\nlisten = \"127.0.0.1:0\"\nheartbeat = 0.2\ndata = \"data-%s\"\nlinks = %q\n[registry]\nbroker = \"near\"\n%s",
					id, id, links[id], more)
				if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
				return rig.Of(t).Serve(file)
			}
			neighbour := func(id string) string {
				return fmt.Sprintf("[[neighbour]]\nid = %q\naddress = %q\n", id, links[id])
			}
			near := start("near", neighbour("far")+fmt.Sprintf("[[player]]\naddress = %q\nrobot = \"r0\"\n", player.Address))
			far := start("far", neighbour("near"))

			program := driver(t, near, path)
			watcher.Speed("/odom", 0.25)
			if err := program.Process.Kill(); err != nil {
				t.Fatal(err)
			}
			watcher.Stands("/odom")

			driver(t, far, path)
			watcher.Speed("/odom", 0.25)
			far.Kill()
			killed := time.Now()
			watcher.Stands("/odom")
			if took := time.Since(killed); took > 10*time.Second {
				t.Errorf("the robot stopped %v after the program's broker was killed, expected 1.5 s", took)
			}

			driver(t, near, path)
			watcher.Speed("/odom", 0.25)
			if err := near.Terminate(); err != nil {
				t.Error(err)
			}
			watcher.Stands("/odom")
		})
	}
}
