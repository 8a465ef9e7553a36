package resets

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/bridge/node"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/sim/simdriver"
	"callboard/sim/simtest"
	"callboard/subscribe/protocol"
)

func TestMain(m *testing.M) { brokertest.RunTests(m) }

// room has a wall 2.7 m ahead of r0. r1 has only odometry, and faces r0's start from 2 m behind.
const room = `
resolution 0.02
interval_sim 100
model ( name "wall" pose [ 3 0 0 0 ] size [ 0.2 6 1 ] )
model ( name "crate" pose [ 0 2 0 0 ] size [ 0.3 0.3 0.3 ] )
define robot position ( size [ 0.4 0.4 0.2 ] drive "diff"
  ranger ( sensor ( range [ 0 8 ] fov 90 samples 9 ) ) )
robot ( name "r0" pose [ 0 0 0 0 ] localization "gps" )
robot ( name "r1" pose [ -2 0 0 0 ] localization "odom" odom_error [ 0 0 0 0 ] )
`

// serveRoom returns the addresses of r0 and r1.
func serveRoom(r *rig.Rig) []string {
	open := func(string) ([]byte, error) { return []byte(room), nil }
	return simtest.Serve(r, open, "room.world", simdriver.Config{Speed: 1}, "r0", "r1")
}

// roomBroker reads both robots, with more configuration.
func roomBroker(r *rig.Rig, more string) *rig.Broker {
	at := serveRoom(r)
	b := r.Broker("b", rig.PlayerTable(at[0], "r0")+rig.PlayerTable(at[1], "r1")+more)
	b.AwaitRobots(2)
	return b
}

// program is a client that keeps its notifications.
type program struct {
	*callboard.Client
	t *testing.T

	mu       sync.Mutex
	notified map[string][]protocol.Notify // by subscription
	blindFor []string
	causes   map[string][]protocol.BlindCause // the latest, by subscription
}

func connect(t *testing.T, url, token string) *program {
	return connectToAny(t, []string{url}, token)
}

func connectToAny(t *testing.T, urls []string, token string) *program {
	p := &program{t: t, notified: map[string][]protocol.Notify{}, causes: map[string][]protocol.BlindCause{}}
	var err error
	p.Client, err = rig.Of(t).Connect(t.Context(), callboard.Config{Brokers: urls, Token: token, Handle: p.take})
	rig.Of(t).Must(err)
	t.Cleanup(p.Close)
	return p
}

func (p *program) take(e callboard.Event) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if blind, ok := e.(*callboard.Blind); ok {
		for _, id := range blind.IDs {
			p.causes[id] = blind.Causes
		}
		for _, cause := range blind.Causes {
			p.blindFor = append(p.blindFor, cause.Message)
		}
	}
	if n, ok := e.(*callboard.Notification); ok {
		for _, s := range n.Subscriptions {
			p.notified[s.ID] = append(p.notified[s.ID], n.Notify)
		}
	}
}

// watch subscribes to conditions, which are their own IDs.
func (p *program) watch(trigger string, conditions ...string) {
	for _, condition := range conditions {
		brokertest.Subscribe(p.t, p.Client, protocol.Subscription{ID: condition, Condition: condition, Trigger: trigger})
	}
	time.Sleep(time.Second)
}

// drain returns the notifications for a condition since the last call.
func (p *program) drain(condition string) []protocol.Notify {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer delete(p.notified, condition)
	return p.notified[condition]
}

func (p *program) expectNone(conditions ...string) {
	p.t.Helper()
	for _, condition := range conditions {
		if got := p.drain(condition); len(got) > 0 {
			p.t.Errorf("%s matched %d times, first for %s at %v s", condition, len(got), got[0].Robot, got[0].Time)
		}
	}
}

func (p *program) expectNotBlind() {
	p.t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.blindFor) > 0 {
		p.t.Errorf("subscriptions were blind: %q", p.blindFor)
	}
}

// expectBlind expects the present causes of a subscription, such as "resetting [r0 r1]".
func (p *program) expectBlind(id, want string) {
	p.t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	var got []string
	for _, c := range p.causes[id] {
		got = append(got, fmt.Sprint(c.Cause, " ", c.Robots))
	}
	if strings.Join(got, ", ") != want {
		p.t.Errorf("%s is blind for %q; want %q", id, got, want)
	}
}

func (p *program) send(robot, name string, args ...any) json.RawMessage {
	p.t.Helper()
	result, err := p.Command(p.t.Context(), callboard.Command{Robot: robot, Name: name, Args: args})
	if err != nil {
		p.t.Fatalf("%s %s: %v", robot, name, err)
	}
	return result
}

func (p *program) tryReset(ctx context.Context, pattern string) (result protocol.PatternResult, err error) {
	text, err := p.Command(ctx, callboard.Command{Robot: pattern, Name: protocol.CommandReset})
	if err == nil {
		err = json.Unmarshal(text, &result)
	}
	return result, err
}

// reset expects a line for each robot that starts as wanted, such as "r0 ok." for one without warnings.
func (p *program) reset(pattern string, want ...string) protocol.PatternResult {
	p.t.Helper()
	result, err := p.tryReset(p.t.Context(), pattern)
	if err != nil || len(result.Robots) != len(want) {
		p.t.Fatalf("the reset gave %+v, %v; want %q", result, err, want)
	}
	for i, r := range result.Robots {
		got := strings.Join(append([]string{r.Robot + " ok"}, r.Warnings...), "; ") + "."
		if !r.OK {
			got = r.Error.Message
		}
		if !strings.HasPrefix(got, want[i]) {
			p.t.Errorf("the reset gave %q; want %q", got, want[i])
		}
	}
	return result
}

func (p *program) expectRefusal(robot, part string) {
	p.t.Helper()
	if _, err := p.tryReset(p.t.Context(), robot); !strings.Contains(fmt.Sprint(err), part) {
		p.t.Errorf("the reset of %s gave %v; want %q", robot, err, part)
	}
}

// x returns a robot's true position.
func (p *program) x(robot string) float64 {
	var pose struct{ X float64 }
	rig.Of(p.t).Must(json.Unmarshal(p.send(robot, "get_pose"), &pose))
	return pose.X
}

func (p *program) expectX(robot string, want float64) {
	p.t.Helper()
	if got := p.x(robot); math.Abs(got-want) > 1e-9 {
		p.t.Errorf("%s is at %v; want %v", robot, got, want)
	}
}

// expectTrial checks all devices of the robots that a broker reads itself.
func expectTrial(t *testing.T, url, broker string, want uint32) {
	t.Helper()
	for _, robot := range brokertest.APIList[node.Robot](t, url, "robots") {
		for _, d := range robot.Devices {
			if a := d.Annotation; robot.Broker == broker && (a.Trial != want || a.Resetting) {
				t.Errorf("%s %s has trial %d, resetting %v; want %d", robot.Robot.Robot, d.Interface, a.Trial, a.Resetting, want)
			}
		}
	}
}

func expectHeld(t *testing.T, url string, want string) {
	t.Helper()
	var held []string
	for _, robot := range brokertest.APIList[node.Robot](t, url, "robots") {
		if robot.Hold != nil {
			held = append(held, robot.Robot.Robot)
		}
	}
	if got := strings.Join(held, " "); got != want {
		t.Errorf("held: %q; want %q", got, want)
	}
}
