package bridge_test

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"net"
	"strings"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/internal/rig"

	"github.com/gorilla/websocket"
)

// stallingConn holds back what is written to it, pongs included, while it is stalled.
type stallingConn struct {
	net.Conn
	stalled bool
	held    []byte
}

func (c *stallingConn) Write(b []byte) (int, error) {
	if c.stalled {
		c.held = append(c.held, b...)
		return len(b), nil
	}
	return c.Conn.Write(b)
}

// stalledProgram is a client whose messages wait until release.
type stalledProgram struct {
	*dialectProgram
	conn *stallingConn
}

func stallable(t *testing.T, b *bridge.Bridge, path string, subprotocols ...string) stalledProgram {
	t.Helper()
	conn := &stallingConn{}
	d := websocket.Dialer{Subprotocols: subprotocols, NetDialContext: func(ctx context.Context, network, address string) (_ net.Conn, err error) {
		conn.Conn, err = rig.Of(t).Dial(ctx, address)
		return conn, err
	}}
	ws, _, err := d.Dial("ws"+strings.TrimPrefix(b.URL(), "http")+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ws.Close() })
	return stalledProgram{&dialectProgram{ws, t}, conn}
}

func (p stalledProgram) release() {
	p.t.Helper()
	p.conn.stalled = false
	if _, err := p.conn.Write(p.conn.held); err != nil {
		p.t.Fatal(err)
	}
}

// answersPings reads until the client has answered n more pings. It needs a subscription.
func (p *dialectProgram) answersPings(n int) {
	p.t.Helper()
	answer := p.PingHandler()
	defer p.SetPingHandler(answer)
	p.SetPingHandler(func(payload string) error {
		n--
		return answer(payload)
	})
	p.hears("pings", func(bool, []byte) bool { return n <= 0 })
}

// rosFragment returns one half of a rosbridge message.
func rosFragment(message string, num int) string {
	data, _ := json.Marshal([]string{message[:len(message)/2], message[len(message)/2:]}[num])
	return fmt.Sprintf(`{"op":"fragment","id":"f","num":%d,"total":2,"data":%s}`, num, data)
}

// rosTwist returns a Foxglove message with a geometry_msgs/Twist in ROS 1 serialization.
func rosTwist(channel byte, numbers [6]float64) []byte {
	b := []byte{1, channel, 0, 0, 0}
	for _, n := range numbers {
		b = binary.LittleEndian.AppendUint64(b, math.Float64bits(n))
	}
	return b
}

const (
	driveAhead    = `{"op":"publish","topic":"/cmd_vel","msg":{"linear":{"x":0.25}}}`
	poseAhead     = `{"header":{"frame_id":"map"},"pose":{"position":{"x":-100},"orientation":{"w":1}}}`
	rosSimpleGoal = `{"op":"publish","topic":"/move_base_simple/goal","msg":` + poseAhead + `}`
	rosActionGoal = `{"op":"send_action_goal","id":"g","action":"/navigate_to_pose","feedback":true,"args":{"pose":` + poseAhead + `}}`
	rosCancelAll  = `{"op":"publish","topic":"/move_base/cancel","msg":{}}`
	twistTopics   = `{"op":"advertise","channels":[{"id":1,"topic":"/cmd_vel","encoding":"json","schemaName":"geometry_msgs/Twist"},` +
		`{"id":2,"topic":"/cmd_vel","encoding":"ros1","schemaName":"geometry_msgs/Twist"}]}`
)

// neverMoved checks that the robot is still at the start, after any command in flight.
func (p *dialectProgram) neverMoved() {
	p.t.Helper()
	p.answersPings(1)
	odom := at(p.hearsText(`"/odom"`), "msg")
	if x, v := at(odom, "pose", "pose", "position", "x"), at(odom, "twist", "twist", "linear", "x"); x != 0.0 || v != 0.0 {
		p.t.Fatalf("the robot is at %v m, at %v m/s; want it at rest at the start", x, v)
	}
}

// All clients share one stall, which lasts for six pings. Each message is its client's first,
// and precedes its first pong.
func TestStalledMotionIsDropped(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		b := simulated(t, func(c *config.Config) { c.Broker.RequirePongs = true }, "r0")
		watcher := navigator(t, b, "")
		var stalled []stalledProgram
		for _, message := range []string{
			driveAhead, rosSimpleGoal, rosActionGoal, moveBaseGoal("late", -100),
			`{"op":"call_service","service":"/motors","args":{"data":true}}`,
		} {
			p := stallable(t, b, "/rosbridge")
			p.conn.stalled = true
			p.say(message)
			stalled = append(stalled, p)
		}
		for _, message := range [][]byte{[]byte("\x01\x01\x00\x00\x00" + `{"linear":{"x":0.25}}`), rosTwist(2, [6]float64{0.25})} {
			p := stallable(t, b, "/foxglove", "foxglove.sdk.v1")
			p.conn.stalled = true
			p.say(twistTopics)
			(&viewer{dialectProgram: p.dialectProgram}).send(message)
			stalled = append(stalled, p)
		}
		stop, cancel := stallable(t, b, "/rosbridge"), stallable(t, b, "/rosbridge")
		stop.conn.stalled, cancel.conn.stalled = true, true
		stop.say(`{"op":"publish","topic":"/cmd_vel","msg":{}}`)
		cancel.say(rosCancelAll)

		watcher.say(rosFragment(driveAhead, 0))
		watcher.answersPings(6)
		watcher.say(rosFragment(driveAhead, 1)) // its connection is live, but the message is old
		watcher.hearsText("was dropped")
		for _, p := range stalled {
			p.release()
			p.hearsText("was dropped")
		}
		watcher.neverMoved()
		if n := sum(scrape(t, b), "callboard_push_motions_dropped_total"); int(n) != len(stalled)+1 {
			t.Errorf("%v drops were counted, want %d", n, len(stalled)+1)
		}

		for _, p := range []stalledProgram{stop, cancel} {
			watcher.say(rosSimpleGoal)
			watcher.speed("/odom", 0.4)
			p.release()
			watcher.speed("/odom", 0)
		}

		recovered := stalled[0]
		recovered.say(`{"op":"subscribe","topic":"/odom"}`)
		recovered.hearsText(`"/odom"`) // it has answered all earlier pings now
		recovered.say(driveAhead)
		recovered.speed("/odom", 0.25)
	})
}

// The client's kernel accepts the feedback. Its messages and repeated pongs answer no new ping.
func TestFrozenClientLosesGoal(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		b := simulated(t, nil, "r0")
		watcher, p := navigator(t, b, ""), navigator(t, b, "")
		p.say(rosActionGoal)
		p.answersPings(1)
		var last string
		p.SetPingHandler(func(payload string) error {
			last = payload
			return p.WriteMessage(websocket.PongMessage, []byte(payload))
		})
		p.answersPings(1)
		froze := time.Now()
		watcher.speed("/odom", 0.4)
		watcher.hears("the end of the goal", func(_ bool, text []byte) bool {
			p.say(`{"op":"set_level","level":"error"}`)
			for _, payload := range []string{last, last + "0", "", "999999999"} {
				if err := p.WriteMessage(websocket.PongMessage, []byte(payload)); err != nil {
					t.Fatal(err)
				}
			}
			return strings.Contains(string(text), "has not answered") || time.Since(froze) > 5*time.Second
		})
		watcher.speed("/odom", 0)
		if took := time.Since(froze); took < 2*time.Second || took > 5*time.Second {
			t.Fatalf("the robot stopped after %v, want about 3 s", took)
		}
		p.hearsText(`"action_result"`, `"status":6`, "has not answered") // the connection is still open
	})
}

func TestScriptThatNeverReadsDrives(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		b := simulated(t, nil, "r0")
		watcher := navigator(t, b, "")
		script := speak(t, b, "/rosbridge", nil)
		foxglove := &viewer{dialectProgram: speak(t, b, "/foxglove", nil, "foxglove.sdk.v1")}
		foxglove.say(twistTopics)
		frozen := navigator(t, b, "")
		frozen.answersPings(1)
		watcher.answersPings(8)

		frozen.say(driveAhead) // one pong is enough to be protected
		frozen.hearsText("was dropped")
		watcher.neverMoved()

		script.say(driveAhead)
		watcher.speed("/odom", 0.25)
		watcher.speed("/odom", 0) // it expires
		foxglove.send(rosTwist(2, [6]float64{0.125}))
		watcher.speed("/odom", 0.125)
		script.say(moveBaseGoal("unread", 1.2))
		watcher.goalEnds("unread", 3, "")
	})
}
