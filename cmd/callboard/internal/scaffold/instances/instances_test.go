package instances

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/scaffold/netplan"

	"github.com/google/go-cmp/cmp"
)

const simulation = `driver ( name "stage" plugin "stageplugin" provides [ "simulation:0" ] worldfile "a.world" )
driver ( name "stage" provides [ "position2d:0" "7000:position2d:0" ] model "r0" )
`

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// configFor describes two instances of a configuration, beside which there are two files.
func configFor(t *testing.T, text string, brokers int) Config {
	t.Helper()
	root := t.TempDir()
	for name, content := range map[string]string{"a.cfg": text, "a.world": "", "gains.txt": ""} {
		must(t, os.WriteFile(filepath.Join(root, name), []byte(content), 0o644))
	}
	source, err := Read(os.ReadFile, filepath.Join(root, "a.cfg"))
	must(t, err)
	network, err := netplan.NewLocal(brokers, "127.0.0.1:8800")
	must(t, err)
	return Config{Variants: []Variant{{Source: source, Robots: 2}}, Folder: filepath.Join(root, "my lab"), Count: 2, Network: network}
}

func TestHasWindow(t *testing.T) {
	for option, want := range map[string]bool{
		``:               true,
		`usegui 1`:       true,
		`usegui "yes"`:   true,
		`usegui yes`:     true,
		`usegui true`:    true,
		`usegui 0`:       false,
		`usegui "0"`:     false,
		`usegui "no"`:    false,
		`usegui no`:      false,
		`usegui "false"`: false,

		// Player ignores a value that is not one of its booleans.
		`usegui "No"`:  true,
		`usegui "off"`: true,
		`usegui 0.0`:   true,

		// Only the driver that loads the world counts.
		`) driver ( name "stage" provides [ "simulation:1" ] worldfile "a.world" usegui 0`: true,
	} {
		text := strings.Replace(simulation, `"a.world"`, `"a.world" `+option, 1)
		if got := configFor(t, text, 1).Variants[0].Source.HasWindow(); got != want {
			t.Errorf("%s: HasWindow() = %t, want %t", option, got, want)
		}
	}
}

func TestCopy(t *testing.T) {
	for _, c := range []struct{ given, want string }{
		{"name \"x\" # \"6665:laser:0\" é\r\n", "name \"x\" # \"6665:laser:0\" é\r\n"},
		{`name "é" requires ["output:::position2d:0"]`, `name "é" requires ["output::6667:position2d:0"]`},
		{`name "x" requires "localhost:7000:position2d:0"`, `name "x" requires "localhost:6668:position2d:0"`},
		{`name "x" requires ["lab:6665:map:0" "9000:map:0"]`, `name "x" requires ["lab:6665:map:0" "9000:map:0"]`},
		{`name "mapfile" filename "maps/a.png"`, `name "mapfile" filename "../maps/a.png"`},
		{`name "x" gains "gains.txt" version "1.5"`, `name "x" gains "ROOT/gains.txt" version "1.5"`},
		{`name "writelog" filename "out/a.log"`, `name "writelog" filename "out/i2-a.log"`},
		{`name "writelog"`, `basename "i2-writelog_" name "writelog"`},
		{`name "passthrough" remote_port 7000`, `name "passthrough" remote_port 6668`},
	} {
		layout, err := New(configFor(t, simulation+"driver ( "+c.given+" )", 1))
		must(t, err)
		files, err := layout.PlayerFiles()
		must(t, err)
		got := strings.SplitN(string(files[1].Content), "\n", 3)[2]
		want := "driver ( " + strings.ReplaceAll(c.want, "ROOT", layout.Instances[0].origin.absolute) + " )"
		if diff := cmp.Diff(want, got); diff != "" {
			t.Error(diff)
		}
	}
}

func TestPortsNeverCollide(t *testing.T) {
	c := configFor(t, simulation+`driver ( name "x" requires ["8790:map:0"] )`, 3)
	c.Count = 50
	c.Gateway = "127.0.0.1:8811"
	for c.FirstPort = 8700; c.FirstPort < 8789; c.FirstPort++ {
		layout, err := New(c)
		must(t, err)
		all := []Ports{{8800, 6}, {8790, 1}}
		for _, share := range layout.Shares {
			all = append(all, Ports{share.Gateway.First, 2 * len(share.Instances)})
			for _, instance := range share.Instances {
				all = append(all, instance.Ports)
			}
		}
		distinct := map[int]bool{}
		for _, ports := range all {
			for i := range ports.Count {
				distinct[ports.First+i] = true
			}
		}
		if want := 6 + 1 + 100 + 100; len(distinct) != want {
			t.Fatalf("%v are %d distinct ports, want %d", all, len(distinct), want)
		}
	}
}

// FuzzCopy checks that a copy loads, has all drivers, and provides devices only on its own ports.
func FuzzCopy(f *testing.F) {
	f.Add(simulation+`include "b"`, `define d driver ( name "x" provides ["k::80:laser:0"] ) d ( )`)
	f.Fuzz(func(t *testing.T, main, included string) {
		files := map[string]string{"a.cfg": main, "b": included}
		open := func(name string) ([]byte, error) { return []byte(files[name]), nil }
		source, err := Read(open, "a.cfg")
		if err != nil {
			return
		}
		for _, file := range source.copyFor("i1", Ports{1, len(source.ports)}.list(), origin{"/none", "."}, "") {
			files[file.Name] = string(file.Content)
		}
		copied, err := Read(open, "i1.cfg")
		if err != nil && strings.Contains(err.Error(), "bytes; expected at most") {
			return // a value was already at Player's limit
		}
		must(t, err)
		if _, last := copied.file.PortRange(); last != len(source.ports) || len(copied.file.Drivers) != len(source.file.Drivers) {
			t.Fatalf("the copy has ports %v:\n%s", copied.ports, files["i1.cfg"])
		}
	})
}
