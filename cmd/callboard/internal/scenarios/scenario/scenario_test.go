package scenario

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"callboard/bridge/config"
	"callboard/bridge/recording"
	"callboard/player"
)

// mcapWith returns an MCAP file that has the given files and no messages.
func mcapWith(t *testing.T, w *recording.World) []byte {
	t.Helper()
	var out bytes.Buffer
	writer, err := recording.NewMCAPWriter(recording.MCAPConfig{W: &out, World: w})
	if err != nil {
		t.Fatal(err)
	}
	if err := writer.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func open(t *testing.T, name string, data []byte) Recording {
	t.Helper()
	f, err := recording.New(recording.Config{R: bytes.NewReader(data), Size: int64(len(data)), Name: name})
	if err != nil {
		t.Fatal(err)
	}
	return Recording{File: f}
}

func newRecording(t *testing.T, name, keys string) Recording {
	return open(t, name, mcapWith(t, Attach(nil, []byte("version = 1\n"+keys))))
}

func configFile(t *testing.T, text string) string {
	name := filepath.Join(t.TempDir(), "c.toml")
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// resolve expects one warning that contains each of the given texts, and no others.
func resolve(t *testing.T, in Inputs, warnings ...string) *Scenario {
	t.Helper()
	s, err := Resolve(in)
	if err != nil {
		t.Fatal(err)
	}
	got := s.Warnings.Lines(true)
	if len(got) != len(warnings) {
		t.Fatalf("got warnings %q, want %q", got, warnings)
	}
	for i, want := range warnings {
		if !strings.Contains(got[i], want) {
			t.Errorf("got warning %q, want %q", got[i], want)
		}
	}
	return s
}

const triangle, otherTriangle = "[[7, 0], [1, 0], [1, 1]]\n", "[[8, 0], [1, 0], [1, 1]]\n"

func TestPrecedence(t *testing.T) {
	s := resolve(t, Inputs{
		Flags:       func(c *config.Config) { c.Proximity.Stale = 9 },
		ConfigFiles: Files{configFile(t, "limits.condition_length = 4096\nproximity.stale = 5\nrobot.r0.max_speed = 1\nzones.dock = "+otherTriangle)},
		World:       "warehouse",
		Recordings: []Recording{newRecording(t, "a", "limits = {condition_length = 9, memory = 20000000}\nproximity = {stale = 2, tick = 0.5}\n"+
			"robot.r0 = {max_speed = 2, max_turn_rate = 3}\n[zones]\ndock = "+triangle+"crossing = "+triangle+"own = "+triangle)},
	})
	m, r := s.Matching(), s.Robot("r0")
	got := [...]float64{m.Proximity.Stale.Seconds(), float64(m.ConditionLength), r.MaxSpeed, m.Zones["dock"][0][0], m.Zones["crossing"][0][0],
		m.Zones["own"][0][0], m.Proximity.Tick.Seconds(), float64(m.HistoryMemory), r.MaxTurnRate, m.Proximity.Lateness.Seconds()}
	if want := [...]float64{9, 4096, 1, 8, -3, 7, 0.5, 5e6, 3, 0.25}; got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestStoredScenarioOpensWithoutFlags(t *testing.T) {
	stored, err := resolve(t, Inputs{World: "warehouse", ConfigFiles: Files{configFile(t, "robot.r0 = {origin = [1, 2, 0], max_speed = 2}")}}).Stored()
	if err != nil {
		t.Fatal(err)
	}
	r := open(t, "a", mcapWith(t, stored))
	r.Robots, r.Name = []recording.Robot{{Name: "r0"}}, func(string) string { return "new" }
	s := resolve(t, Inputs{Recordings: []Recording{r}})
	if s.Name != "warehouse" || s.Config.Zones["dock"] == nil || s.Robot("new").MaxSpeed != 2 {
		t.Errorf("got world %q, zones %v, robot %+v", s.Name, s.Config.Zones, s.Robot("new"))
	}
	recorded := player.Annotation{Source: player.SourceSimulation, Correction: player.Transform{X: 5}, Ordinal: 1}
	if d := s.Annotate(&player.Device{Robot: "new", Addr: player.Addr{Interf: player.InterfacePosition2D}, Annotation: recorded}); d.Annotation != recorded {
		t.Errorf("the stored origin was applied again: %+v", d.Annotation)
	}
}

func TestRecordingsThatDisagree(t *testing.T) {
	in := Inputs{Recordings: []Recording{
		newRecording(t, "a", "robot.r0.model = 'x'\nproximity.stale = 1\nzones.same = "+triangle+"zones.dock = "+triangle),
		newRecording(t, "b", "robot.r0.model = 'y'\nproximity.tick = 2\nzones.same = "+triangle+"zones.dock = "+otherTriangle),
		newRecording(t, "c", "zones.dock = "+triangle),
	}}
	s := resolve(t, in, "proximity.tick: differs between a and b", "zones.dock: differs between a and b", "robot.r0: differs between a and b")
	if len(s.Config.Zones) != 1 || s.Config.Zones["same"] == nil {
		t.Errorf("got zones %v, want only same", s.Config.Zones)
	}
	in.ConfigFiles = Files{configFile(t, "robot.r0.model = 'x'\nproximity.tick = 1\nzones.dock = "+triangle)}
	resolve(t, in)
}

func TestUntrustedRecordings(t *testing.T) {
	s := resolve(t, Inputs{Recordings: []Recording{newRecording(t, "a", "limits.memory = '1000TB'")}}, "limits.memory: is 1000000000000000 bytes")
	if s.Config.Limits.Memory != config.DefaultMemory() {
		t.Errorf("the recording set the memory limit to %d", s.Config.Limits.Memory)
	}
	_, err := Resolve(Inputs{Recordings: []Recording{newRecording(t, "bad.mcap", "zones.dock = 1")}})
	if err == nil || !strings.HasPrefix(err.Error(), "bad.mcap(callboard-scenario.toml):2:1: zones.dock") {
		t.Errorf("got %v", err)
	}
	damaged := bytes.Replace(mcapWith(t, Attach(nil, []byte("version = 1"))), []byte("version = 1"), []byte("version = 7"), 1)
	resolve(t, Inputs{Recordings: []Recording{open(t, "cut.mcap", damaged)}}, "cut.mcap: cannot read the recorded world and scenario")
}

func TestCacheKeepsScenariosApart(t *testing.T) {
	in := Inputs{Cache: &Cache{}, ConfigFiles: Files{configFile(t, "zones.given = "+triangle)}, Recordings: []Recording{newRecording(t, "a", "zones.own = "+triangle)}}
	resolve(t, in)
	if err := os.Remove(in.ConfigFiles[0]); err != nil {
		t.Fatal(err)
	}
	in.Recordings = nil
	if zones := resolve(t, in).Config.Zones; len(zones) != 1 || zones["given"] == nil {
		t.Errorf("got zones %v, want only given", zones)
	}
}

func TestConfigurePassesAllLimits(t *testing.T) {
	c := config.Default()
	resolve(t, Inputs{ConfigFiles: Files{configFile(t, "limits = {memory = '20MB', clients = 3}")}}).Configure(c)
	if c.Limits.Memory != 20e6 || c.Limits.Clients != 3 {
		t.Errorf("got %+v", c.Limits)
	}
}

func TestWorldThatDoesNotLoad(t *testing.T) {
	name := configFile(t, "[[player]]\ncfg = 'a.cfg'\n")
	for file, text := range map[string]string{
		"a.cfg":   `driver(name "stage" provides ["simulation:0"] worldfile "a.world") driver(name "stage" provides ["position2d:0"] model "r0")`,
		"a.world": `position(name "r0"`,
	} {
		if err := os.WriteFile(filepath.Join(filepath.Dir(name), file), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	resolve(t, Inputs{ConfigFiles: Files{name}}, "a.world: the world does not load")
}
