package ros

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/node"
	"callboard/bridge/robots"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/internal/testing/systemtest"
)

// npmOptions is Options of testdata/ros_robots.mjs.
type npmOptions struct {
	Encoding  string   `json:"encoding"`
	Twist     string   `json:"twist"`
	Robots    []string `json:"robots"`
	Simulated bool     `json:"simulated"`
	ReadOnly  bool     `json:"readOnly"`
}

// npmReport is a line that the script prints.
type npmReport struct {
	Address    string
	Error      string
	Subscribed string
	Robot      string
	Velocity   *[3]float64 // forward, sideways and turn, as the base decoded them
	Age        float64     // s from a TwistStamped's stamp to its arrival, on the robot's clock
}

// npmBridge is a broker whose ROS robots are behind Foxglove's npm server.
type npmBridge struct {
	*bridge.Bridge
	t          *testing.T
	changes    *json.Encoder
	stopBroker func()

	mu      sync.Mutex
	reports []npmReport
	log     strings.Builder
}

// Write takes the broker's log.
func (n *npmBridge) Write(line []byte) (int, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.log.Write(line)
	return n.t.Output().Write(line)
}

func (n *npmBridge) hasLogged(text string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return strings.Contains(n.log.String(), text)
}

// startNPMBridge starts the robots and a broker. The settings follow the address in the [[ros]] table.
func startNPMBridge(t *testing.T, options npmOptions, settings string) *npmBridge {
	t.Helper()
	n := &npmBridge{t: t}
	address := n.startRobots(options)
	dir := t.TempDir()
	path := filepath.Join(dir, "callboard.toml")
	text := fmt.Sprintf("[broker]\nid = 'b'\nlisten = '127.0.0.1:0'\ndata = %q\n[[ros]]\naddress = %q\n%s", dir, address, settings)
	n.must(os.WriteFile(path, []byte(text), 0o666))
	loaded, problems := config.Load(path, nil)
	n.must(problems.Err())
	var err error
	n.Bridge, err = bridge.New(bridge.Config{Config: loaded, Logger: slog.New(slog.NewTextHandler(n, nil))})
	n.must(err)
	n.stopBroker = rig.Of(t).Go(n.Bridge.Run)
	return n
}

func (n *npmBridge) startRobots(options npmOptions) (address string) {
	modules := systemtest.NodePackages(n.t)
	encoded, err := json.Marshal(options)
	n.must(err)
	script := systemtest.Node(n.t, "testdata/ros_robots.mjs", modules, string(encoded))
	script.Stderr = n.t.Output()
	stdin, err := script.StdinPipe()
	n.must(err)
	stdout, err := script.StdoutPipe()
	n.must(err)
	n.must(script.Start())
	n.changes = json.NewEncoder(stdin)
	var reading sync.WaitGroup
	reading.Go(func() {
		for lines := bufio.NewScanner(stdout); lines.Scan(); {
			n.record(lines.Bytes())
		}
	})
	n.t.Cleanup(func() {
		stdin.Close()
		reading.Wait()
		if err := script.Wait(); err != nil {
			n.t.Errorf("the robots' script: %v", err)
		}
	})
	n.await("the server listens", func() bool { return len(n.reported()) > 0 })
	return n.reported()[0].Address
}

func (n *npmBridge) record(line []byte) {
	var report npmReport
	if err := json.Unmarshal(line, &report); err != nil || report.Error != "" {
		n.t.Errorf("Foxglove's server reported %s", line)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.reports = append(n.reports, report)
}

func (n *npmBridge) reported() []npmReport {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clip(n.reports)
}

func (n *npmBridge) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

// await polls at intervals, because busy polling would starve the robots' process.
func (n *npmBridge) await(what string, ok func() bool) {
	n.t.Helper()
	ctx, cancel := context.WithTimeout(n.t.Context(), brokertest.Patience)
	defer cancel()
	for ticks := time.Tick(20 * time.Millisecond); !ok(); <-ticks {
		if ctx.Err() == nil {
			continue
		}
		if n.Bridge != nil {
			n.t.Logf("robots: %s", brokertest.APIList[json.RawMessage](n.t, n.URL(), "robots"))
		}
		n.t.Fatalf("timed out: %s", what)
	}
}

// change sets a property of the script's Change.
func (n *npmBridge) change(robot, key string, value any) {
	n.t.Helper()
	n.must(n.changes.Encode(map[string]any{"robot": robot, key: value}))
}

// awaitVelocity waits until the latest velocity that a base has received is want.
func (n *npmBridge) awaitVelocity(robot string, want [3]float64) (latest npmReport) {
	n.t.Helper()
	n.await(fmt.Sprintf("%s receives %v", robot, want), func() bool {
		for _, latest = range slices.Backward(n.reported()) {
			if latest.Robot == robot {
				return *latest.Velocity == want
			}
		}
		return false
	})
	return latest
}

// awaitRule waits until a rule has a state on a robot. A blind state is given as its code.
func (n *npmBridge) awaitRule(robot, rule, want string) (state robots.RuleState) {
	n.t.Helper()
	n.await(fmt.Sprintf("rule %s is %s on %s", rule, want, robot), func() bool {
		for _, listed := range brokertest.APIList[node.Robot](n.t, n.URL(), "robots") {
			for _, state = range listed.Rules {
				if listed.Robot.Robot == robot && state.Name == rule {
					return state.State == want || state.Code == want
				}
			}
		}
		return false
	})
	return state
}
