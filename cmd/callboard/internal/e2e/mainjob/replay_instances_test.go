//go:build unix

package mainjob

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"

	"github.com/google/go-cmp/cmp"
)

// recordInstances records copies of the cave, each in a world of its own, to lab.mcap.
func recordInstances(r *commandtest.ReloadRig, instances int, settings string) {
	var tables strings.Builder
	for i := range instances {
		simulator, log := r.Start("sim", "cave", "--wander", "--seed", fmt.Sprint(i+1), "--listen", "127.0.0.1:0")
		defer func() { r.Must(simulator.Signal(syscall.SIGTERM)) }()
		for robot := range 3 {
			address := log.Await(robot+1, `player://(\S+) `)
			fmt.Fprintf(&tables, "[[player]]\nrobot = 'i%d-r%d'\nworld = 'i%[1]d-cave'\naddress = %[3]q\n", i, robot, address)
		}
	}
	r.WriteFile("lab.toml", tables.String()+settings)
	r.Succeed("record", "-o", filepath.Join(r.Dir, "lab.mcap"), "--config", "lab.toml", "--duration", "3", "--plain")
}

// replayTables returns the [[player]] tables that --player would give for the ports of a replay.
func replayTables(replay *commandtest.LineLog, ports int) (tables string) {
	const portLine = `player://(\S+) +(\S+)`
	replay.Await(ports, portLine)
	for _, port := range replay.Find(portLine) {
		tables += fmt.Sprintf("[[player]]\naddress = %q\nrobot = %q\n", port[1], port[2])
	}
	return tables
}

// notificationsByRobot returns the times and selected values in the output of watch or query.
func notificationsByRobot(r *commandtest.ReloadRig, output string) map[string][]string {
	all := map[string][]string{}
	for line := range strings.Lines(output) {
		if !strings.HasPrefix(line, "{") {
			continue
		}
		var n struct {
			Robot   string
			Time    float64
			Matches []struct{ Values map[string]any } `json:"subscriptions"`
		}
		r.Must(json.Unmarshal([]byte(line), &n))
		if len(n.Matches) > 0 {
			all[n.Robot] = append(all[n.Robot], fmt.Sprint(n.Time, n.Matches[0].Values["v"].(float64)))
		}
	}
	return all
}

// compareWithQuery resumes a paused replay. selections has a number to select for each condition.
func compareWithQuery(r *commandtest.ReloadRig, files []string, replay *commandtest.LineLog, listen, robot string, selections map[string]string) {
	r.Helper()
	broker := "--broker=ws://" + listen + "/ws"
	watches := map[string]*commandtest.LineLog{}
	for condition, value := range selections {
		_, watches[condition] = r.Start("watch", condition, "--json", "--select", "v="+value, broker)
	}
	time.Sleep(5 * time.Second)
	r.Succeed("send", robot, "pause", "off", broker)
	replay.Await(1, "finished")
	time.Sleep(3 * time.Second)
	for _, condition := range slices.Sorted(maps.Keys(selections)) {
		query := slices.Concat([]string{"query"}, files, []string{condition, "--json", "--select", "v=" + selections[condition]})
		want := notificationsByRobot(r, r.Succeed(query...))
		got := notificationsByRobot(r, watches[condition].Await(1, `(?s).*`))
		if diff := cmp.Diff(want, got); diff != "" || len(want) == 0 {
			r.Errorf("%s matches %d robots (-query +broker):\n%.1500s", condition, len(want), diff)
		}
	}
}

func TestReplayedInstancesKeepTheirWorlds(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		recordInstances(r, 2, "")
		_, replay := r.Start("replay", "lab.mcap", "--listen", "127.0.0.1:0", "--speed", "max", "--paused")
		listen := r.Address()
		r.Serve("b", listen, replayTables(replay, 6))
		compareWithQuery(r, []string{"lab.mcap"}, replay, listen, "i0-r0", map[string]string{
			"nearest.distance < 99":                 "nearest.distance",
			`world == "i1-cave" && laser.count > 0`: "laser.min",
		})
	})
}

func TestTenReplayedInstancesInThreeBrokers(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		recordInstances(r, 10, "[zones]\nwest = [[-99, -99], [0, -99], [0, 99], [-99, 99]]\n[proximity]\ntick = 0.2\n")
		args := []string{"replay", "lab.mcap", "--listen", "127.0.0.1:0", "--speed", "max", "--paused"}
		var files, links []string
		for i := range 3 {
			files = append(files, filepath.Join(r.Dir, fmt.Sprintf("robots%d.toml", i)))
			links = append(links, r.Address())
			args = append(args, "--write-config", files[i])
		}
		_, replay := r.Start(args...)
		replay.Await(30, "player://")
		var listen string
		for i, file := range files {
			network := fmt.Sprintf("links = %q\n[registry]\nbroker = 'b0'\n", links[i])
			for _, other := range []int{(i + 1) % 3, (i + 2) % 3} {
				network += fmt.Sprintf("[[neighbour]]\nid = 'b%d'\naddress = %q\n", other, links[other])
			}
			written, err := os.ReadFile(file)
			r.Must(err)
			listen = r.Address()
			r.Serve(fmt.Sprint("b", i), listen, network+string(written)).Await(9, "robot up")
		}
		compareWithQuery(r, []string{"lab.mcap"}, replay, listen, "i0-r0", map[string]string{
			"laser.min < 2":                     "laser.min",
			"avg_over(position.speed, 1) > 0.1": "avg_over(position.speed, 1)",
			`inside("west")`:                    "pose.x",
			"nearest.distance < 9":              "nearest.distance",
		})
	})
}

// hallRecording has the robots a and b, which drive apart in steps of 0.1 s.
type hallRecording struct {
	world        string
	from, to     int // steps
	down, up     int // the steps of b's outage; 0: none
	sharesServer bool
	continued    bool
}

func (h hallRecording) write(r *commandtest.ReloadRig, name string) {
	var out strings.Builder
	writer, err := recording.NewMCAPWriter(recording.MCAPConfig{W: &out, Plain: true})
	r.Must(err)
	bases := []*player.Device{
		{Robot: "a", World: h.world, Addr: player.Addr{Robot: 6665, Interf: player.InterfacePosition2D}},
		{Robot: "b", World: h.world, Addr: player.Addr{Robot: 6666, Interf: player.InterfacePosition2D, Index: 1}},
	}
	if h.sharesServer {
		bases[1].Addr.Robot = 6665
	}
	for step := h.from; step < h.to; step++ {
		for i, base := range bases {
			put := func(rec recording.Record) {
				rec.Robot = base.Robot
				rec.World = h.world
				rec.Logged = time.Unix(1e9, int64(step)*1e8)
				r.Must(writer.Write(&rec))
			}
			isB := i == 1
			if isB && step == h.down {
				put(recording.Record{Kind: recording.Down})
			}
			if isB && h.down <= step && step < h.up {
				continue
			}
			if step == h.from || isB && step == h.up {
				put(recording.Record{Kind: recording.Up, Devices: []*player.Device{base}, Continued: h.continued})
			}
			header := player.Header{Addr: base.Addr, Type: player.Data, Subtype: iface.DataPosition2DState, Timestamp: float64(step) / 10}
			state := &iface.Position2DData{Pos: iface.Pose2D{Px: float64(step*(i+1)) / 64}}
			put(recording.Record{Kind: recording.Data, Device: base, Header: header, Payload: state})
		}
	}
	r.Must(writer.Close())
	r.WriteFile(name, out.String())
}

func TestReplayedOutageResetsHistory(t *testing.T) {
	for name, parts := range map[string][]hallRecording{
		"early and short": {{from: 1, to: 60, down: 20, up: 22}},
		"late and long":   {{from: 1, to: 200, down: 100, up: 153}},
		"without return":  {{from: 1, to: 60, down: 30, up: 99}},
		"shared server":   {{from: 1, to: 200, down: 100, up: 153, sharesServer: true}},
		"second recorder": {{from: 1, to: 30}, {from: 32, to: 60}},
		"rotated file":    {{from: 1, to: 30}, {from: 30, to: 60, continued: true}},
	} {
		for _, speed := range []string{"1", "max"} {
			t.Run(name+"/"+speed, func(t *testing.T) {
				rig.Simulate(t, func(t *testing.T) {
					r := commandtest.NewReloadRig(t)
					var files []string
					for i, part := range parts {
						files = append(files, fmt.Sprintf("hall%d.mcap", i))
						part.write(r, files[i])
					}
					file := filepath.Join(r.Dir, "robots.toml")
					_, replay := r.Start(append([]string{"replay", "--listen", "127.0.0.1:0", "--speed", speed, "--paused", "--write-config", file}, files...)...)
					replay.Await(1, "player://")
					written, err := os.ReadFile(file)
					r.Must(err)
					listen := r.Address()
					r.Serve("b", listen, string(written))
					compareWithQuery(r, files, replay, listen, "a", map[string]string{
						"position.x > prev.position.x": "prev.position.x",
						"min_over(position.x, 1) > 0":  "min_over(position.x, 1)",
						"nearest.distance < 99":        "nearest.distance",
					})
				})
			})
		}
	}
}

func TestPausedReplayNamesPauseOff(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		hallRecording{world: "hall", from: 1, to: 100}.write(r, "hall.mcap")
		_, replay := r.Start("replay", "hall.mcap", "--listen", "127.0.0.1:0", "--paused")
		listen := r.Address()
		r.Serve("b", listen, replayTables(replay, 2))
		broker := "--broker=ws://" + listen + "/ws"
		expectHint := func(want bool) {
			t.Helper()
			time.Sleep(time.Second)
			for _, command := range [][]string{{"why", "a"}, {"why", "a", "position.x > 9"}, {"status"}} {
				output := string(r.Finish(append(command, broker)...))
				if strings.Contains(output, "callboard send a pause off") != want || strings.Contains(output, "velocity 0.2") && want {
					t.Errorf("%q: want the hint: %v, got:\n%s", command, want, output)
				}
			}
		}
		expectHint(true)
		r.Succeed("send", "a", "pause", "off", broker)
		expectHint(false)
		r.Succeed("send", "a", "pause", "on", broker)
		expectHint(true)
		r.Succeed("send", "a", "pause", "off", broker)
		replay.Await(1, "finished")
		expectHint(false)
	})
}

// The broker, its subscriber and the command all precede each replay.
func TestBrokerFollowsTheWorldOfEachReplay(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		address := r.Address()
		listen := r.Address()
		r.Serve("b", listen, fmt.Sprintf("[[player]]\nrobot = 'a'\naddress = %q\ndevices = ['position2d:0']\n[gateway]\nlisten = %q\n", address, r.Address()))
		broker := "--broker=ws://" + listen + "/ws"
		_, watch := r.Start("watch", "position.x > 0", "--select", "w=world", "--json", broker)
		for _, world := range []string{"hall", "yard", ""} {
			hallRecording{world: world, from: 1, to: 11, sharesServer: true}.write(r, "hall.mcap")
			resume, _ := r.Start("send", "a", "pause", "off", "--ttl", "30", broker)
			time.Sleep(time.Second)
			replay, _ := r.Start("replay", "hall.mcap", "--listen", address, "--speed", "max", "--paused")
			r.Must(resume.Wait())
			watch.Await(10, fmt.Sprintf(`"w":%q`, world))
			r.Must(replay.Signal(syscall.SIGTERM))
			r.Must(replay.Wait())
			time.Sleep(time.Second)
		}
	})
}

func TestWriteConfigReplacesOnlyItsOwnFiles(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		hallRecording{from: 1, to: 3}.write(r, "hall.mcap")
		r.WriteFile("own.toml", "# mine\n")
		file := filepath.Join(r.Dir, "robots.toml")
		replay := []string{"replay", "hall.mcap", "--listen", "127.0.0.1:0", "--write-config", file}
		for range 2 {
			_, log := r.Start(replay...)
			address := log.Await(1, `player://(\S+) `)
			written, err := os.ReadFile(file)
			r.Must(err)
			r.Contains(string(written), address)
		}
		for second, want := range map[string]string{"own.toml": "replay did not write it", file: "given twice", file + "2": "at most 1"} {
			r.Contains(string(r.Finish(append(replay, "--write-config", second)...)), want)
		}
	})
}
