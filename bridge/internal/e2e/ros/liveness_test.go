package ros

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
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"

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
	*brokertest.DialectProgram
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
	return stalledProgram{&brokertest.DialectProgram{Conn: ws, T: t}, conn}
}

func (p stalledProgram) release() {
	p.T.Helper()
	p.conn.stalled = false
	if _, err := p.conn.Write(p.conn.held); err != nil {
		p.T.Fatal(err)
	}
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

// All clients share one stall, which lasts for six pings. Each message is its client's first,
// and precedes its first pong.
func TestStalledMotionIsDropped(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.Simulated(t, func(c *config.Config) { c.Broker.RequirePongs = true }, "r0")
		watcher := brokertest.Navigator(t, b, "")
		var stalled []stalledProgram
		for _, message := range []string{
			driveAhead, rosSimpleGoal, rosActionGoal, brokertest.MoveBaseGoal("late", -100),
			`{"op":"call_service","service":"/motors","args":{"data":true}}`,
		} {
			p := stallable(t, b, "/rosbridge")
			p.conn.stalled = true
			p.Say(message)
			stalled = append(stalled, p)
		}
		for _, message := range [][]byte{[]byte("\x01\x01\x00\x00\x00" + `{"linear":{"x":0.25}}`), rosTwist(2, [6]float64{0.25})} {
			p := stallable(t, b, "/foxglove", "foxglove.sdk.v1")
			p.conn.stalled = true
			p.Say(twistTopics)
			(&brokertest.Viewer{DialectProgram: p.DialectProgram}).Send(message)
			stalled = append(stalled, p)
		}
		stop, cancel := stallable(t, b, "/rosbridge"), stallable(t, b, "/rosbridge")
		stop.conn.stalled, cancel.conn.stalled = true, true
		stop.Say(`{"op":"publish","topic":"/cmd_vel","msg":{}}`)
		cancel.Say(rosCancelAll)

		watcher.Say(rosFragment(driveAhead, 0))
		watcher.AnswersPings(6)
		watcher.Say(rosFragment(driveAhead, 1)) // its connection is live, but the message is old
		watcher.HearsText("was dropped")
		for _, p := range stalled {
			p.release()
			p.HearsText("was dropped")
		}
		watcher.NeverMoved()
		if n := brokertest.Sum(brokertest.Scrape(t, b), "callboard_push_motions_dropped_total"); int(n) != len(stalled)+1 {
			t.Errorf("%v drops were counted, want %d", n, len(stalled)+1)
		}

		for _, p := range []stalledProgram{stop, cancel} {
			watcher.Say(rosSimpleGoal)
			watcher.Speed("/odom", 0.4)
			p.release()
			watcher.Speed("/odom", 0)
		}

		recovered := stalled[0]
		recovered.Say(`{"op":"subscribe","topic":"/odom"}`)
		recovered.HearsText(`"/odom"`) // it has answered all earlier pings now
		recovered.Say(driveAhead)
		recovered.Speed("/odom", 0.25)
	})
}

// The client's kernel accepts the feedback. Its messages and repeated pongs answer no new ping.
func TestFrozenClientLosesGoal(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.Simulated(t, nil, "r0")
		watcher, p := brokertest.Navigator(t, b, ""), brokertest.Navigator(t, b, "")
		p.Say(rosActionGoal)
		p.AnswersPings(1)
		var last string
		p.SetPingHandler(func(payload string) error {
			last = payload
			return p.WriteMessage(websocket.PongMessage, []byte(payload))
		})
		p.AnswersPings(1)
		froze := time.Now()
		watcher.Speed("/odom", 0.4)
		watcher.Hears("the end of the goal", func(_ bool, text []byte) bool {
			p.Say(`{"op":"set_level","level":"error"}`)
			for _, payload := range []string{last, last + "0", "", "999999999"} {
				if err := p.WriteMessage(websocket.PongMessage, []byte(payload)); err != nil {
					t.Fatal(err)
				}
			}
			return strings.Contains(string(text), "has not answered") || time.Since(froze) > 5*time.Second
		})
		watcher.Speed("/odom", 0)
		if took := time.Since(froze); took < 2*time.Second || took > 5*time.Second {
			t.Fatalf("the robot stopped after %v, want about 3 s", took)
		}
		p.HearsText(`"action_result"`, `"status":6`, "has not answered") // the connection is still open
	})
}

func TestScriptThatNeverReadsDrives(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.Simulated(t, nil, "r0")
		watcher := brokertest.Navigator(t, b, "")
		script := brokertest.Speak(t, b, "/rosbridge", nil)
		foxglove := &brokertest.Viewer{DialectProgram: brokertest.Speak(t, b, "/foxglove", nil, "foxglove.sdk.v1")}
		foxglove.Say(twistTopics)
		frozen := brokertest.Navigator(t, b, "")
		frozen.AnswersPings(1)
		watcher.AnswersPings(8)

		frozen.Say(driveAhead) // one pong is enough to be protected
		frozen.HearsText("was dropped")
		watcher.NeverMoved()

		script.Say(driveAhead)
		watcher.Speed("/odom", 0.25)
		watcher.Speed("/odom", 0) // it expires
		foxglove.Send(rosTwist(2, [6]float64{0.125}))
		watcher.Speed("/odom", 0.125)
		script.Say(brokertest.MoveBaseGoal("unread", 1.2))
		watcher.GoalEnds("unread", 3, "")
	})
}
