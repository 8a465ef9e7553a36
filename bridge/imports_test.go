package bridge_test

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"callboard/internal/testing/systemtest"
)

// layers lists the layers that each layer may import. A package belongs to the nearest
// listed folder above it. Tests and their helpers may import anything.
var layers = map[string][]string{
	"cmd":       {"bridge", "clients", "sim", "worlds", "subscribe", "player", "internal"},
	"bridge":    {"subscribe", "player", "internal"},
	"clients":   {"docs", "subscribe", "internal"},
	"sim":       {"worlds", "player", "internal"},
	"subscribe": {"player", "internal"},
	"player":    {"internal"},
	"worlds":    {},
	"docs":      {},
	"internal":  {},

	"internal/testing": {},
}

// clientUsers are the packages of bridge that may import the Go client.
var clientUsers = []string{"bridge/extensions/nats/relay", "bridge/extensions/taskbody"}

// libraryImports are all that the Go client and its protocol may import, because users' programs compile them.
var libraryImports = []string{"subscribe/protocol", "internal/cborhead", "internal/deadline", "internal/decimal", "internal/problem"}

// pure rooms know no clock, socket, goroutine or file: values in, values out.
var pure = []string{"cmd/callboard/internal/scenarios/setup", "internal/problem", "internal/charset", "internal/lexer", "bridge/link/adhoc", "bridge/extensions/clip", "internal/smallmap", "bridge/robots/backlog", "bridge/robots/blind", "bridge/robots/explain", "bridge/robots/fairness", "bridge/robots/layout", "bridge/drive/motion", "bridge/link/sendqueue", "bridge/link/multicast", "bridge/overlay", "bridge/extensions/standby", "bridge/robots/why", "subscribe", "sim", "player", "player/xdr", "subscribe/input", "player/iface", "bridge/extensions/ros/messages",
	"bridge/robots/core", "bridge/robots/judge", "bridge/recording/query", "internal/cborhead", "internal/decimal"}

// impure are the packages that a pure room may not import.
var impure = []string{"net", "os", "sync", "net/http", "log", "log/slog", "math/rand", "context"}

type listed struct {
	ImportPath string
	Imports    []string
}

func packages(t *testing.T) []listed {
	t.Helper()
	systemtest.DisableCache()
	out, err := exec.Command("go", "list", "-json=ImportPath,Imports", "callboard/...").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	var all []listed
	for d := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p listed
		if err := d.Decode(&p); errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
	}
}

// layerOf returns the layer of a package, or "" if it has none.
func layerOf(name string) string {
	for ; name != "."; name = path.Dir(name) {
		if _, isLayer := layers[name]; isLayer {
			return name
		}
	}
	return ""
}

func isTestHelper(name string) bool {
	return strings.HasSuffix(name, "test") || layerOf(name) == "internal/testing"
}

func isExtension(name string) bool { return strings.HasPrefix(name+"/", "bridge/extensions/") }

func isCommandFamily(name string) bool {
	return path.Dir(name) == "cmd/callboard/internal/commands" && strings.HasSuffix(name, "cmd")
}

// TestImportsRunOneWay checks the layers, and that below bridge only extensions import extensions.
func TestImportsRunOneWay(t *testing.T) {
	for _, p := range packages(t) {
		importer := strings.TrimPrefix(p.ImportPath, "callboard/")
		layer := layerOf(importer)
		if layer == "" {
			t.Errorf("%s is in no layer", importer)
		}
		if isTestHelper(importer) {
			continue
		}
		for _, full := range p.Imports {
			imported, isOurs := strings.CutPrefix(full, "callboard/")
			if !isOurs {
				continue
			}
			if imported == "clients/go" && slices.Contains(clientUsers, importer) {
				continue
			}
			isLibrary := importer == "clients/go" || slices.Contains(libraryImports, importer)
			if isLibrary && !slices.Contains(libraryImports, imported) {
				t.Errorf("%s imports %s, but the Go client may depend only on %v", importer, imported, libraryImports)
			}
			if other := layerOf(imported); other != layer && !slices.Contains(layers[layer], other) {
				t.Errorf("%s imports %s, but %s may import only %v", importer, imported, layer, layers[layer])
			}
			if isCommandFamily(importer) && isCommandFamily(imported) {
				t.Errorf("%s imports %s, which is another family of subcommands", importer, imported)
			}
			if strings.HasPrefix(importer, "bridge/") && !isExtension(importer) && isExtension(imported) {
				t.Errorf("%s imports the extension %s; declare an interface, and let package bridge pass it in", importer, imported)
			}
		}
	}
}

func TestPureRoomsImportNoWorld(t *testing.T) {
	for _, p := range packages(t) {
		path := strings.TrimPrefix(p.ImportPath, "callboard/")
		isPure := slices.Contains(pure, path) || strings.HasPrefix(path, "subscribe/") || strings.HasPrefix(path, "bridge/overlay/") && !isTestHelper(path) || path == "sim/worldfile" || path == "sim/internal/nav"
		for _, imported := range p.Imports {
			if path == "subscribe/protocol" && imported == "sync" {
				continue // it remembers the fields of types
			}
			if isPure && slices.Contains(impure, imported) {
				t.Errorf("%s is pure but imports %s", p.ImportPath, imported)
			}
		}
	}
}

// wallClock are the files that take a number from the wall clock, or strip a time
// of what counts on monotonically, and what for: never for a deadline or a length
// of time, which somebody who sets the clock would change.
var wallClock = map[string]string{
	"internal/clock/clock.go":                                "the broker's clock is made of it",
	"bridge/gateway/gateway.go":                              "the time that replies tell",
	"bridge/link/link.go":                                    "where the count of dials begins",
	"bridge/extensions/ros/rosgraph/graph.go":                "the time that messages tell",
	"bridge/node/internal/listing/list.go":                   "told: since when a link is up",
	"bridge/alive.go":                                        "when the previous process last ran",
	"bridge/reload.go":                                       "a certificate's expiry, as a metric",
	"bridge/extensions/clip/clipwriter/list.go":              "the time of a clip, for listings",
	"bridge/recording/search/file.go":                        "recorded arrival times, to merge files",
	"bridge/recording/chunks.go":                             "recorded arrival times, beside the stamps",
	"bridge/recording/damage.go":                             "recorded arrival times",
	"bridge/recording/replay/annotation.go":                  "recorded arrival times, beside the stamps",
	"bridge/recording/replay/step_clock.go":                  "recorded arrival times, to find late readings",
	"bridge/recording/search/sequence.go":                    "recorded arrival times, for ticks",
	"bridge/robots/odometry/memory.go":                       "from one process to another",
	"bridge/recording/trial_gaps.go":                         "recorded arrival times, to find trials",
	"cmd/callboard/internal/recordings/brokerfeed/events.go": "the stamp of a recorded event",
	"bridge/store/database.go":                               "a file's name",
	"player/client/request.go":                               "the time that requests tell",
	"bridge/recording/mcapwriter.go":                         "the time that a log tells",
	"bridge/recording/world.go":                              "the same",
	"bridge/extensions/ros/roslive/roslivetest/bridge.go":    "the receive time that a ROS bridge tells",
	"player/server/server.go":                                "the time that replies tell",
	"cmd/callboard/internal/demo/patrol.go":                  "told: the time of a coverage",
	"cmd/callboard/internal/bench/lan/peer_linux.go":         "from one process to another",
	"internal/testing/brokertest/rules.go":                   "the stamps of robots in tests",
	"bridge/benchtest/fleet.go":                              "the clock that the robots of benchmarks report",
	"internal/testing/brokertest/puppets.go":                 "the stamps of robots in tests",
	"bridge/benchtest/arrival.go":                            "beside the kernel's stamp of a frame, which is of the wall clock",
}

// TestWallClock: whoever sets the wall clock back or forward moves no deadline.
func TestWallClock(t *testing.T) {
	taken := regexp.MustCompile(`\.((UnixNano|UnixMicro|UnixMilli|Unix)\(\)|Round\(0\))`)
	seen := map[string]bool{}
	for _, room := range []string{"bridge", "player", "clients/go", "subscribe", "sim", "cmd", "internal"} {
		err := filepath.WalkDir(filepath.Join("..", room), func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
				return err
			}
			text, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			name := filepath.ToSlash(strings.TrimPrefix(path, ".."+string(filepath.Separator)))
			for i, line := range strings.Split(string(text), "\n") {
				if !taken.MatchString(line) {
					continue
				}
				seen[name] = true
				if wallClock[name] == "" {
					t.Errorf("%s:%d: a number of the wall clock; expected time.Since, or internal/clock: %s", name, i+1, strings.TrimSpace(line))
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for name := range wallClock {
		if !seen[name] {
			t.Errorf("%s takes nothing of the wall clock any more; take it off the list", name)
		}
	}
}
