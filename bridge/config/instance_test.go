package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const hallCfg = `driver ( name "stage" provides [ "6670:simulation:0" ] worldfile "hall.world" )
driver ( name "stage" provides [ "position2d:0" ] model "r0" )
driver ( name "stage" provides [ "6667:position2d:0" ] model "r1" )`

func TestInstances(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"hall.cfg": hallCfg, "real.cfg": `driver ( name "p2os" provides [ "position2d:0" ] )`} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	const hall = `cfg = "hall.cfg", `
	for keys, want := range map[string]string{
		hall + `prefix = "a-", address = "lab:7000"`:                       `a-r0 lab:7000 "a-hall" "r0" &{lab:7005 0}; a-r1 lab:7002 "a-hall" "r1"`,
		hall + `address = "lab"`:                                           `r1 lab:6667 "hall" "" &{lab:6670 0}`,
		hall + `address = "7000"`:                                          `r1 localhost:7002`,
		hall + `address = "::1"`:                                           `r1 [::1]:6667`,
		hall + `prefix = "a-", world = "yard"`:                             `a-r0 localhost:6665 "yard"`,
		`cfg = "real.cfg", prefix = "a-"`:                                  `a-port-6665 localhost:6665 ""`,
		hall + `address = "lab:65531"`:                                     `expected a port up to 65530`,
		hall + `address = "lab:0"`:                                         `player[0].address: "lab:0" is not an address`,
		hall + `prefix = "a*"`:                                             `player[0].prefix: "a*" contains a pattern character`,
		hall + `prefix = "` + strings.Repeat("a", 127) + `"`:               `a robot's name has 129 bytes`,
		`address = "lab:1", prefix = "a-"`:                                 `expected cfg beside it`,
		hall + `address = "a" }, { ` + hall + `address = "b"`:              `set a prefix`,
		hall + `prefix = "a-" }, { ` + hall + `address = "127.0.0.1:6667"`: `127.0.0.1:6667 also belongs to player[0]`,
	} {
		c, problems := Parse(filepath.Join(dir, "lab.toml"), "player = [{ "+keys+" }]", nil)
		got := problems.Lines(false)
		if got == nil {
			for _, p := range c.Players {
				name := p.Names()[0]
				got = append(got, fmt.Sprintf("%s %s %q %q %v", name, p.Address, p.World, c.Robot(name).Model, p.Simulation))
			}
		}
		if all := strings.Join(got, "; "); !strings.Contains(all, want) {
			t.Errorf("%s:\ngot  %s\nwant %s", keys, all, want)
		}
	}
}

func TestAllowedSharingHidesNoConflict(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"one.cfg": `driver ( name "stage" provides [ "6665:position2d:0" ] model "r0" )`,
		"two.cfg": `driver ( name "stage" provides [ "6665:position2d:1" ] model "r1" )
driver ( name "stage" provides [ "6666:position2d:0" ] model "r2" )`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	const one = `{ cfg = "one.cfg" },`
	const two = `{ cfg = "two.cfg" },`
	const third = `{ cfg = "one.cfg", prefix = "a-", address = "6666" },`
	for tables, want := range map[string]string{
		one + two:         "",
		one + two + third: "localhost:6666 also belongs to player[1]",
		one + third + two: "localhost:6666 also belongs to player[1]",
	} {
		_, problems := Parse(filepath.Join(dir, "lab.toml"), "player = ["+tables+"]", nil)
		got := strings.Join(problems.Lines(false), "; ")
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s:\ngot  %s\nwant %s", tables, got, want)
		}
	}
}

func FuzzInstanceAddress(f *testing.F) {
	for _, seed := range []string{"", "lab", "lab:7000", ":7000", "7000", "[::1]", "[::1]:1", "[", "-1", "fe80::1%a b"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		host, port, err := parseInstanceAddress(text)
		if what := addressProblem(instance{host: host}.address(max(port, 1)), false); err == nil && what != "" {
			t.Errorf("%q was accepted: %s", text, what)
		}
	})
}
