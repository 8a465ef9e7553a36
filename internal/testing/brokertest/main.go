package brokertest

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/benchtest"

	"github.com/gorilla/websocket"
)

// RunTests runs a package's tests, unless this process was started as a broker or a driving program.
func RunTests(m *testing.M) {
	benchtest.ServeIfAsked(bridge.Config{Logger: slog.New(slog.NewTextHandler(os.Stderr, nil))})
	driveIfAsked()
	os.Exit(m.Run())
}

// Driving names, to a program of tests that is started anew, the dialect's address at
// which it is to drive a robot.
const Driving = "CALLBOARD_TEST_DRIVE"

// driveIfAsked is, in a process that drive starts, the program that drives: to its
// end, or its connection's.
func driveIfAsked() {
	address := os.Getenv(Driving)
	if address == "" {
		return
	}
	err := drive(address)
	fmt.Fprintln(os.Stderr, "the program that drives:", err)
	os.Exit(1)
}

// drive has the robot go at 0.25 m/s, ten times a second.
func drive(address string) error {
	d := websocket.Dialer{}
	if strings.HasSuffix(address, "/foxglove") {
		d.Subprotocols = []string{"foxglove.sdk.v1"}
	}
	ws, _, err := d.Dial(address, nil)
	if err != nil {
		return err
	}
	failed := make(chan error, 1)
	go func() {
		for {
			if _, _, err := ws.ReadMessage(); err != nil {
				failed <- err
				return
			}
		}
	}()
	kind, velocity := websocket.TextMessage, `{"op":"publish","topic":"/cmd_vel","msg":{"linear":{"x":0.25}}}`
	if d.Subprotocols != nil {
		advertise := `{"op":"advertise","channels":[{"id":1,"topic":"/cmd_vel","encoding":"json","schemaName":"geometry_msgs/Twist"}]}`
		if err := ws.WriteMessage(kind, []byte(advertise)); err != nil {
			return err
		}
		kind, velocity = websocket.BinaryMessage, "\x01\x01\x00\x00\x00"+`{"linear":{"x":0.25},"angular":{}}`
	}
	for again := time.NewTicker(100 * time.Millisecond); ; {
		if err := ws.WriteMessage(kind, []byte(velocity)); err != nil {
			return err
		}
		select {
		case <-again.C:
		case err := <-failed:
			return err
		}
	}
}

// Stands waits until a robot stands, and stays where it is.
func (p *DialectProgram) Stands(topic string) {
	p.T.Helper()
	p.Speed(topic, 0)
	var at [2]any
	for i := range at {
		p.Hears(topic, func(_ bool, text []byte) bool {
			var m struct {
				Topic string
				Msg   struct{ Pose struct{ Pose any } }
			}
			if json.Unmarshal(text, &m) != nil || m.Topic != topic {
				return false
			}
			at[i] = m.Msg.Pose.Pose
			return true
		})
	}
	if fmt.Sprint(at[0]) != fmt.Sprint(at[1]) {
		p.T.Errorf("the robot still moves: from %v to %v", at[0], at[1])
	}
}
