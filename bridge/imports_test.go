package bridge_test

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"callboard/player/systemtest"
)

// rooms says which rooms each room may import beside itself: imports run one
// way, so that the folders are the architecture. The longest prefix counts. What
// may import what within a room, siblings says.
var rooms = map[string][]string{
	"cmd":                                {"bridge", "clients", "sim", "subscribe", "player", "worlds"},
	"bridge":                             {"subscribe", "player"},
	"bridge/internal/testing":            {"subscribe", "player", "clients/go"},
	"bridge/internal/testing/brokertest": {"subscribe", "player", "clients/go", "sim", "worlds"},
	"bridge/overlay":                     {"subscribe/protocol"},
	"bridge/attach":                      {"subscribe/protocol"},
	"bridge/push/callboardv1":            {"subscribe/protocol"},
	"bridge/push/ros":                    {"subscribe/protocol", "player"},
	"bridge/push/rosbridge":              {"subscribe/protocol", "player"},
	"bridge/push/foxglove":               {"subscribe/protocol"},
	"clients/go":                         {"subscribe/protocol", "player/deadline"},
	"clients/conformance":                {},
	"clients/internal":                   {"bridge", "sim"},
	"clients/cpp":                        {},
	"clients/js":                         {},
	"clients/python":                     {},
	"clients/web":                        {"clients/js"},
	"sim":                                {"player/problem"},
	"sim/simdriver":                      {"player"},
	"sim/simtest":                        {"player", "worlds"},
	"subscribe":                          {"player"},
	"subscribe/protocol":                 {"player/problem"},
	"player":                             {},
	"worlds":                             {},
}

// siblings says which packages of its own room a package may import, beside
// what all of the room may (shared): none, if it is not listed. Names are
// relative to the room; "." is the package that has the room's name. Packages for
// tests (…test) may import all of their room.
var siblings = map[string]map[string]string{
	"bridge": {
		".":                           "adhoc attach beacon config fleet gateway internal/support/certdates internal/clips/clipview internal/remembered/members internal/readings/poses why link node overlay pair push robots segment shadow spool standby stream virtual witness",
		"adhoc":                       "overlay",
		"clip":                        "config",
		"clip/folder":                 "clip",
		"engine":                      "config",
		"config":                      "internal/support/certdates",
		"fleet":                       "config engine internal/remembered/memo internal/driving/owed",
		"gateway":                     "attach internal/support/filelimit config",
		"link":                        "internal/sending/sendqueue link/frame multicast overlay",
		"internal/sending/sendqueue":  "overlay",
		"link/frame":                  "overlay",
		"node":                        "attach internal/readings/blind internal/readings/fair internal/publishing/hosting internal/readings/poses internal/publishing/published internal/driving/transit link node/internal/blindness node/internal/commands node/internal/listing node/internal/membership node/internal/peers node/internal/posefetch node/internal/queue node/internal/sets node/internal/standing node/internal/stored node/internal/warnings overlay robots shadow why",
		"pair":                        "link/frame overlay spool standby standby/format",
		"push":                        "attach internal/support/filelimit push/callboardv1 push/foxglove push/rosbridge push/rosgraph robots internal/driving/transit",
		"push/callboardv1":            "attach",
		"push/foxglove":               "attach push/ros push/rosgraph",
		"push/rosbridge":              "attach push/ros push/rosgraph",
		"push/rosgraph":               "attach internal/driving/guide push/ros robots",
		"robots":                      "clip config internal/readings/annotate internal/readings/behind internal/readings/blind internal/clips/clipwriter internal/driving/explain internal/readings/fair internal/driving/guide internal/driving/layout internal/driving/ledger internal/remembered/members internal/remembered/memo internal/driving/motion internal/driving/owed internal/driving/pilot internal/readings/poses internal/publishing/published internal/remembered/reckon internal/readings/redial internal/support/repeats internal/publishing/spells overlay shadow why",
		"internal/publishing/hosting": "internal/publishing/published internal/publishing/spells internal/driving/transit overlay robots shadow",
		"internal/clips/clipwriter":   "clip clip/folder config",
		"internal/testing/rig":        ". benchtest config internal/testing/memnet",
		"internal/driving/guide":      "internal/driving/motion",
		"internal/remembered/memo":    "internal/remembered/members",
		"internal/driving/layout":     "internal/driving/guide",
		"internal/driving/ledger":     "internal/driving/layout internal/driving/owed",
		"internal/driving/pilot":      "config internal/driving/explain internal/driving/guide internal/driving/layout internal/driving/ledger internal/driving/motion internal/support/repeats internal/driving/transit",
		"internal/driving/explain":    "internal/driving/motion why",
		"search":                      "internal/driving/explain why",
		"internal/readings/poses":     "internal/remembered/members internal/driving/transit link/frame",
		"record":                      "config internal/readings/annotate internal/readings/redial",
		"internal/remembered/reckon":  "config",
		"internal/readings/annotate":  "config internal/driving/guide internal/remembered/reckon",
		"segment":                     "link",
		"shadow":                      "link/frame overlay standby",
		"spool":                       "overlay",
		"standby":                     "overlay",
		"standby/format":              "link/frame overlay spool standby",
		"stream":                      "config engine overlay spool",
		"witness":                     "link overlay standby standby/format",

		"node/internal/blindness":  "attach internal/readings/blind internal/readings/poses node/internal/listing node/internal/peers overlay robots",
		"node/internal/commands":   "attach internal/driving/transit node/internal/listing node/internal/peers node/internal/standing overlay",
		"node/internal/listing":    "attach internal/readings/behind internal/readings/blind internal/readings/fair internal/readings/poses node/internal/peers overlay robots",
		"node/internal/membership": "attach internal/publishing/hosting internal/remembered/members internal/remembered/memo internal/readings/poses node/internal/peers overlay",
		"node/internal/peers":      "attach internal/sending/sendqueue link overlay",
		"node/internal/posefetch":  "attach internal/readings/blind internal/readings/poses internal/driving/transit node/internal/blindness node/internal/peers overlay",
		"node/internal/sets":       "internal/readings/poses internal/sending/sendqueue internal/driving/transit node/internal/peers node/internal/queue overlay robots shadow",
		"node/internal/standing":   "attach link node/internal/peers node/internal/stored overlay",
		"node/internal/stored":     "internal/driving/owed overlay",
		"node/internal/warnings":   "attach node/internal/listing node/internal/peers overlay robots",

		"overlay":                    "overlay/internal/api overlay/internal/base overlay/internal/buffer overlay/internal/env overlay/internal/network overlay/internal/reconcile overlay/internal/selector overlay/internal/tasks",
		"overlay/internal/api":       "overlay/internal/base overlay/internal/topology",
		"overlay/internal/buffer":    "overlay/internal/api",
		"overlay/internal/env":       "overlay/internal/api",
		"overlay/internal/network":   "overlay/internal/api overlay/internal/base overlay/internal/env overlay/internal/topology",
		"overlay/internal/reconcile": "overlay/internal/base",
		"overlay/internal/selector":  "overlay/internal/api",
		"overlay/internal/taskqueue": "overlay/internal/base",
		"overlay/internal/tasks":     "overlay/internal/api overlay/internal/base overlay/internal/env overlay/internal/taskqueue",
		"overlay/internal/topology":  "overlay/internal/base",
	},
	"clients": {
		"go/examples/avoid":  "go",
		"go/examples/drive":  "go",
		"go/examples/fleet":  "go",
		"go/examples/follow": "go",
		"go/examples/near":   "go",
		"web":                "js",
	},
	"cmd": {
		// Only program imports a family of subcommands, whose name ends in cmd.
		"callboard":                                "callboard/internal/program",
		"callboard/internal/program":               "callboard/internal/commands/benchcmd callboard/internal/commands/checkcmd callboard/internal/commands/clientcmd callboard/internal/commands/cmdline callboard/internal/commands/cmdutil callboard/internal/commands/helpcmd callboard/internal/commands/initcmd callboard/internal/commands/natscmd callboard/internal/commands/recordingcmd callboard/internal/support/safetext callboard/internal/commands/servecmd callboard/internal/commands/simcmd callboard/internal/commands/statuscmd callboard/internal/commands/taskcmd",
		"callboard/internal/commands/benchcmd":     "callboard/bench callboard/internal/commands/cmdline callboard/internal/commands/cmdutil",
		"callboard/internal/commands/checkcmd":     "callboard/internal/scenarios/check callboard/internal/commands/cmdclient callboard/internal/commands/cmdconfig callboard/internal/commands/cmdutil callboard/internal/support/phrase callboard/internal/support/safetext callboard/internal/scenarios/scenario",
		"callboard/internal/commands/clientcmd":    "callboard/internal/commands/cmdclient callboard/internal/commands/cmdutil callboard/internal/support/phrase callboard/internal/support/procgroup callboard/internal/commands/readingtext callboard/internal/support/safetext callboard/internal/commands/sessionfile",
		"callboard/internal/commands/cmdclient":    "callboard/internal/support/brokerapi callboard/internal/commands/cmdutil callboard/internal/support/phrase callboard/internal/support/safetext",
		"callboard/internal/commands/cmdconfig":    "callboard/internal/scenarios/bundled callboard/internal/commands/cmdutil callboard/internal/scenarios/scenario callboard/internal/scenarios/setup",
		"callboard/internal/commands/cmdline":      "callboard/internal/commands/cmdutil",
		"callboard/internal/commands/cmdports":     "callboard/internal/commands/cmdutil callboard/internal/support/safetext",
		"callboard/internal/commands/cmdresults":   "callboard/internal/commands/cmdclient callboard/internal/commands/cmdutil callboard/internal/experiments/experiment callboard/internal/experiments/limiting callboard/internal/support/phrase",
		"callboard/internal/commands/cmdutil":      "callboard/internal/scenarios/bundled callboard/internal/support/phrase callboard/internal/support/safetext callboard/internal/scenarios/scenario",
		"callboard/internal/commands/helpcmd":      "callboard/internal/commands/cmdline callboard/internal/commands/cmdutil",
		"callboard/internal/commands/initcmd":      "callboard/internal/scaffold/authority callboard/internal/scaffold/building callboard/internal/scenarios/bundled callboard/internal/commands/cmdconfig callboard/internal/commands/cmdports callboard/internal/commands/cmdutil callboard/internal/scaffold/instances callboard/internal/scaffold/netplan callboard/internal/support/newfiles callboard/internal/support/phrase callboard/internal/support/safetext callboard/internal/scenarios/scenario callboard/internal/scenarios/stagecfg",
		"callboard/internal/commands/natscmd":      "callboard/internal/commands/cmdclient callboard/internal/commands/cmdconfig callboard/internal/commands/cmdutil callboard/internal/scenarios/scenario callboard/relay",
		"callboard/internal/commands/recordingcmd": "callboard/internal/recordings/brokerfeed callboard/internal/recordings/chart callboard/internal/scenarios/check callboard/internal/experiments/clips callboard/internal/commands/cmdclient callboard/internal/commands/cmdconfig callboard/internal/commands/cmdports callboard/internal/commands/cmdresults callboard/internal/commands/cmdutil callboard/internal/experiments/experiment callboard/internal/experiments/limiting callboard/internal/support/phrase callboard/internal/recordings/runs callboard/internal/support/safetext callboard/internal/recordings/scanmap callboard/internal/scenarios/scenario callboard/internal/scenarios/setup callboard/internal/support/tempdir callboard/internal/recordings/viewer callboard/internal/scenarios/worldmap",
		"callboard/internal/commands/servecmd":     "callboard/internal/commands/cmdconfig callboard/internal/commands/cmdports callboard/internal/commands/cmdutil callboard/internal/scenarios/scenario callboard/internal/scenarios/setup callboard/internal/scenarios/worldmap",
		"callboard/internal/commands/simcmd":       "callboard/internal/scenarios/bundled callboard/internal/recordings/chart callboard/internal/scenarios/check callboard/internal/commands/cmdclient callboard/internal/commands/cmdconfig callboard/internal/commands/cmdports callboard/internal/commands/cmdresults callboard/internal/commands/cmdutil callboard/internal/support/cores callboard/internal/demo callboard/internal/experiments/experiment callboard/internal/experiments/fault callboard/internal/scaffold/instances callboard/internal/experiments/limiting callboard/internal/experiments/lockstep callboard/internal/support/phrase callboard/internal/experiments/picture callboard/internal/support/safetext callboard/internal/scenarios/scenario callboard/internal/scenarios/setup callboard/internal/support/tempdir callboard/internal/scenarios/worldmap",
		"callboard/internal/commands/statuscmd":    "callboard/internal/commands/cmdclient callboard/internal/commands/cmdconfig callboard/internal/commands/cmdutil callboard/internal/support/phrase callboard/internal/support/safetext",
		"callboard/internal/commands/taskcmd":      "callboard/internal/commands/cmdclient callboard/internal/commands/cmdutil callboard/internal/support/phrase callboard/internal/support/procgroup callboard/internal/support/safetext callboard/internal/support/taskbody",

		"callboard/internal/scaffold/netplan":       "callboard/internal/scaffold/authority",
		"callboard/internal/scaffold/instances":     "callboard/internal/scaffold/netplan",
		"callboard/internal/demo":                   "callboard/bench/twins",
		"callboard/internal/scaffold/building":      "callboard/internal/experiments/experiment callboard/internal/support/newfiles callboard/internal/experiments/picture callboard/internal/scenarios/stagecfg",
		"callboard/internal/scenarios/bundled":      "callboard/internal/support/newfiles callboard/internal/scenarios/stagecfg",
		"callboard/internal/recordings/chart":       "callboard/internal/support/phrase callboard/internal/recordings/scanmap",
		"callboard/internal/scenarios/check":        "callboard/internal/scenarios/setup callboard/internal/scenarios/bundled callboard/internal/support/phrase callboard/internal/support/safetext callboard/internal/scenarios/scenario",
		"callboard/internal/experiments/clips":      "callboard/internal/scenarios/scenario",
		"callboard/internal/experiments/experiment": "callboard/internal/scenarios/setup callboard/internal/experiments/fault callboard/internal/experiments/clips callboard/internal/support/cores callboard/internal/experiments/limiting callboard/internal/experiments/lockstep callboard/internal/support/phrase callboard/internal/support/safetext callboard/internal/scenarios/scenario callboard/internal/scenarios/worldmap",
		"callboard/internal/support/brokerapi":      "",
		"callboard/internal/recordings/brokerfeed":  "callboard/internal/support/brokerapi callboard/internal/scenarios/scenario",
		"callboard/internal/recordings/viewer":      "callboard/internal/scenarios/scenario",
		"callboard/internal/scenarios/worldmap":     "callboard/internal/scenarios/scenario",
		"callboard/internal/scenarios/scenario":     "callboard/internal/scenarios/setup callboard/internal/scenarios/bundled callboard/internal/support/phrase",
		"callboard/internal/scenarios/setup":        "callboard/internal/support/phrase",
		"callboard/internal/experiments/lockstep":   "callboard/internal/support/procgroup",
		"callboard/relay":                           "callboard/internal/support/taskbody",
		"callboard/bench/twins":                     "callboard/internal/support/procgroup",
		"callboard/bench":                           "callboard/bench/lan callboard/bench/network callboard/bench/twins callboard/internal/support/cores callboard/internal/tools/stageload callboard/internal/support/tempdir",

		"callboard/internal/commands/sessionfile": "callboard/internal/support/filelock",
		"callboard/internal/support/tempdir":      "callboard/internal/support/filelock",
	},
	"player": {
		"client":    "deadline iface internal/checkpoint",
		"floorplan": "iface server",
		"foxglove":  "iface",
		"iface":     "xdr",
		"mcap":      "internal/sparse",
		"playercfg": "problem/charset problem/lexer",
		"playerlog": "iface problem/charset",
		"regular":   "problem/charset",
		"replay":    "iface input internal/checkpoint run server",
		"roslive":   "deadline iface internal/rosmsg rosdef server",
		"run":       "floorplan foxglove iface input internal/carmen internal/rosbag internal/rosmsg mcap playerlog problem/charset regular rosdef",
		"server":    "deadline iface listener",

		"internal/rosmsg": "iface rosdef",
		"internal/rosbag": "internal/sparse mcap problem/charset regular",
		"problem/lexer":   "problem/charset",
	},
	"sim": {
		".":            "worldfile",
		"simdriver":    ". worldfile internal/nav",
		"internal/nav": "worldfile",
	},
	"subscribe": {
		".":                   "condition internal/eventtime internal/freshness internal/health internal/immutable internal/posereport internal/queue internal/remedy internal/stamps internal/temporal internal/ticks protocol proximity view",
		"condition":           "condition/internal/notation internal/temporal protocol proximity view",
		"query":               ". condition internal/core internal/judge protocol proximity view",
		"internal/core":       ". condition internal/judge proximity view",
		"internal/judge":      ". condition internal/freshness internal/remedy protocol proximity view",
		"internal/freshness":  "view",
		"internal/eventtime":  "view",
		"internal/health":     "condition internal/eventtime internal/stamps view",
		"internal/stamps":     "view",
		"internal/posereport": "internal/health proximity view",
		"internal/queue":      "proximity",
		"internal/ticks":      "condition internal/posereport proximity view",
		"protocol":            "internal/decimal protocol/cbor",
		"view":                "internal/decimal protocol proximity",
	},
}

// shared are the packages that all of a room may import: words and tools that
// import nothing else of it.
var shared = map[string]string{
	"bridge": "clock internal/support/smallmap internal/driving/holds internal/support/longlock internal/driving/sender internal/sending/unsent internal/support/wake lograte metric",
	"player": ". problem",
}

// pure rooms know no clock, socket, goroutine or file: values in, values out.
var pure = []string{"cmd/callboard/internal/scenarios/setup", "player/problem", "player/problem/charset", "player/problem/lexer", "bridge/adhoc", "bridge/clip", "bridge/internal/support/smallmap", "bridge/internal/readings/behind", "bridge/internal/readings/blind", "bridge/internal/driving/explain", "bridge/internal/readings/fair", "bridge/internal/driving/layout", "bridge/internal/driving/motion", "bridge/internal/sending/sendqueue", "bridge/multicast", "bridge/overlay", "bridge/standby", "bridge/why", "subscribe", "sim", "player", "player/xdr", "player/input", "player/iface", "bridge/push/ros"}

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

// room returns the longest listed prefix of a package's path.
func room(path string) string {
	for path = strings.TrimPrefix(path, "callboard/"); path != ""; {
		if _, ok := rooms[path]; ok {
			return path
		}
		cut := strings.LastIndexByte(path, '/')
		if cut < 0 {
			return ""
		}
		path = path[:cut]
	}
	return ""
}

func TestImportsRunOneWay(t *testing.T) {
	all := packages(t)
	if len(all) < 10 {
		t.Fatalf("go list found %d packages only", len(all))
	}
	for _, p := range all {
		from := room(p.ImportPath)
		if from == "" {
			t.Errorf("%s is in no room of the house", p.ImportPath)
			continue
		}
		for _, imported := range p.Imports {
			path, ours := strings.CutPrefix(imported, "callboard/")
			if !ours || path == from || strings.HasPrefix(path, from+"/") {
				continue
			}
			allowed := slices.ContainsFunc(rooms[from], func(r string) bool { return path == r || strings.HasPrefix(path, r+"/") })
			if !allowed && top(path) != top(from) {
				t.Errorf("%s imports %s: %s may import only %v", p.ImportPath, imported, from, rooms[from])
			}
		}
	}
}

// top returns the room of a path that is at the top of the module.
func top(path string) string {
	name, _, _ := strings.Cut(path, "/")
	return name
}

// TestSiblings: within a room, packages import what the table says, and the
// table says no more than they do.
func TestSiblings(t *testing.T) {
	used := map[string]bool{}
	for _, p := range packages(t) {
		path := strings.TrimPrefix(p.ImportPath, "callboard/")
		in := top(path)
		may := strings.Fields(siblings[in][within(in, path)])
		for _, imported := range p.Imports {
			other, ours := strings.CutPrefix(imported, "callboard/")
			if !ours || top(other) != in || strings.HasSuffix(path, "test") {
				continue
			}
			name := within(in, other)
			used[path+" "+name] = true
			if all := slices.Contains(strings.Fields(shared[in]), name); all == slices.Contains(may, name) {
				t.Errorf("%s imports %s; within %s it may import %v, and like all there %s", path, other, in, may, shared[in])
			}
		}
	}
	for in, packages := range siblings {
		for name, may := range packages {
			for _, other := range strings.Fields(may) {
				if path := filepath.Join(in, name); !used[path+" "+other] {
					t.Errorf("%s imports %s no more: take it off the list", path, other)
				}
			}
		}
	}
}

// within returns a package's name within its room.
func within(room, path string) string {
	if path == room {
		return "."
	}
	return strings.TrimPrefix(path, room+"/")
}

// TestSharedImportNothing: what all of a room may import imports nothing else of it.
func TestSharedImportNothing(t *testing.T) {
	for _, p := range packages(t) {
		path := strings.TrimPrefix(p.ImportPath, "callboard/")
		in := top(path)
		if !slices.Contains(strings.Fields(shared[in]), within(in, path)) {
			continue
		}
		for _, imported := range p.Imports {
			if other, ours := strings.CutPrefix(imported, "callboard/"); ours && top(other) == in {
				t.Errorf("%s imports %s, though all of %s may import it", path, other, in)
			}
		}
	}
}

func TestPureRoomsImportNoWorld(t *testing.T) {
	for _, p := range packages(t) {
		path := strings.TrimPrefix(p.ImportPath, "callboard/")
		isPure := slices.Contains(pure, path) || strings.HasPrefix(path, "subscribe/") || strings.HasPrefix(path, "bridge/overlay/internal/") || path == "sim/worldfile" || path == "sim/internal/nav"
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
	"bridge/clock/clock.go":                                  "the broker's clock is made of it",
	"bridge/gateway/gateway.go":                              "the time that replies tell",
	"bridge/link/link.go":                                    "where the count of dials begins",
	"bridge/push/rosgraph/graph.go":                          "the time that messages tell",
	"bridge/node/internal/listing/list.go":                   "told: since when a link is up",
	"bridge/alive.go":                                        "when the previous process last ran",
	"bridge/reload.go":                                       "a certificate's expiry, as a metric",
	"bridge/internal/clips/clipwriter/list.go":               "the time of a clip, for listings",
	"bridge/search/file.go":                                  "recorded arrival times, to merge files",
	"player/run/damage.go":                                   "recorded arrival times",
	"player/replay/annotation.go":                            "recorded arrival times, beside the stamps",
	"bridge/search/sequence.go":                              "recorded arrival times, for ticks",
	"bridge/internal/remembered/reckon/memory.go":            "from one process to another",
	"cmd/callboard/internal/recordings/runs/runs.go":         "recorded arrival times, to find trials",
	"cmd/callboard/internal/recordings/brokerfeed/events.go": "the stamp of a recorded event",
	"bridge/spool/database.go":                               "a file's name",
	"player/client/request.go":                               "the time that requests tell",
	"player/run/mcapwriter.go":                               "the time that a log tells",
	"player/run/world.go":                                    "the same",
	"player/roslive/roslivetest/bridge.go":                   "the receive time that a ROS bridge tells",
	"player/server/server.go":                                "the time that replies tell",
	"cmd/callboard/internal/demo/patrol.go":                  "told: the time of a coverage",
	"cmd/callboard/bench/lan/peer_linux.go":                  "from one process to another",
	"bridge/internal/testing/brokertest/puppets.go":          "the stamps of robots in tests",
	"bridge/benchtest/arrival.go":                            "beside the kernel's stamp of a frame, which is of the wall clock",
}

// TestWallClock: whoever sets the wall clock back or forward moves no deadline.
func TestWallClock(t *testing.T) {
	taken := regexp.MustCompile(`\.((UnixNano|UnixMicro|UnixMilli|Unix)\(\)|Round\(0\))`)
	seen := map[string]bool{}
	for _, room := range []string{"bridge", "player", "clients/go", "subscribe", "sim", "cmd"} {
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
					t.Errorf("%s:%d: a number of the wall clock; expected time.Since, or bridge/clock: %s", name, i+1, strings.TrimSpace(line))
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
