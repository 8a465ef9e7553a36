package mainjob

import (
	"fmt"
	"slices"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"

	"github.com/gorilla/websocket"
)

// farRobot is a row of three brokers, of which the last reads r0.
type farRobot struct {
	*rig.Rig
	robot   rig.Robot
	brokers []*rig.Broker
}

func newFarRobot(t *testing.T) *farRobot {
	const heartbeat = "heartbeat = 2\n" // so that a stall of 3 s ends no link
	f := &farRobot{Rig: rig.Of(t)}
	f.brokers = f.Row(heartbeat, heartbeat, heartbeat+f.Player(&f.robot).Table("r0"))
	c := f.Client(f.brokers[0])
	f.Until("the robot is reachable", func() bool { return f.stop(c) == nil })
	return f
}

func (f *farRobot) stop(c *callboard.Client) error {
	_, err := c.Command(f.Context(), callboard.Command{Robot: "r0", Name: "stop"})
	return err
}

// open starts a session without a client library, and returns its clock.
func (f *farRobot) open() (*websocket.Conn, float64) {
	ws, _, err := f.WebSocket().Dial(f.brokers[0].WebSocketURL(), nil)
	f.Must(err)
	f.Cleanup(func() { ws.Close() })
	f.Must(ws.WriteJSON(protocol.Hello{Op: protocol.OpHello, Client: "pilot", Clock: true}))
	var w protocol.Welcome
	for w.Op != protocol.OpWelcome {
		f.Must(ws.ReadJSON(&w))
	}
	return ws, w.Clock
}

func TestTransitExpiry(t *testing.T) {
	for _, where := range []string{"link", "socket"} {
		t.Run(where, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) { stallCommands(newFarRobot(t), where) })
		})
	}
}

func stallCommands(f *farRobot, where string) {
	laptop := f.NewHost()
	connect := func() *callboard.Client {
		c, err := laptop.Connect(f.Context(), callboard.Config{Brokers: []string{f.brokers[0].URL}})
		f.Must(err)
		f.Cleanup(c.Close)
		f.Must(f.stop(c))
		return c
	}
	commands := map[*callboard.Client]callboard.Command{
		connect(): {Args: []any{0.701}, TTL: 0.3},
		connect(): {Args: []any{0.702}, TTL: 0.3, Key: "k"},
		connect(): {Args: []any{0.703}},
		connect(): {Args: []any{0.704, 0, 0, 0.3}, TTL: 30},
		connect(): {Args: []any{0.705, 0, 0, 0.3}, Key: "k"},
		connect(): {Args: []any{0.1}, TTL: 30, Detach: true}, // the only one that survives
	}
	near := f.Client(f.brokers[2])
	cable := laptop.Cable
	if where == "link" {
		cable = f.brokers[1].Cable
	}

	cable.Stall()
	done := make(chan error, len(commands))
	for c, command := range commands {
		command.Robot = "r0"
		command.Name = "velocity"
		go func() {
			if _, err := c.Command(f.Context(), command); (err == nil) != (command.Args[0] == 0.1) {
				f.Errorf("%+v: error %v", command, err)
			}
			done <- f.stop(c) // takes the same route
		}()
	}
	time.Sleep(3 * time.Second) // the stall outlasts the default ttl
	f.Must(f.stop(near))
	cable.Resume()
	for range commands {
		f.Must(<-done)
	}

	f.Must(rig.Drive(near, "r0", 0.2, time.Minute))
	time.Sleep(5 * time.Second)
	motions := slices.DeleteFunc(f.robot.Speeds(), func(v float64) bool { return v == 0 })
	if !slices.Equal(motions, []float64{0.1, 0.2}) {
		f.Errorf("the robot got %v, want [0.1 0.2]", motions)
	}
}

func TestTransitOrderWithAndWithoutKeys(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		f := newFarRobot(t)
		ws, _ := f.open()
		want := f.robot.Speeds()
		for i := 1; i <= 50; i++ {
			speed := float64(i) / 1000
			m := protocol.Command{Op: protocol.OpCommand, ID: fmt.Sprint(i), Robot: "r0", Name: "velocity", Args: []any{speed}, TTL: 30}
			if i%5 < 3 {
				m.Key = fmt.Sprint(100 - i)
			}
			f.Must(ws.WriteJSON(m))
			want = append(want, speed)
		}
		f.Until("the robot has the commands", func() bool { return len(f.robot.Speeds()) >= len(want) })
		if got := f.robot.Speeds(); !slices.Equal(got, want) {
			t.Errorf("the robot got %v, want %v", got, want)
		}
	})
}

// Of the velocity's 1,000 s, 997 have passed in transit. The allowance for clock drift takes 0.2 s more.
func TestTransitShortensATimedVelocity(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		f := newFarRobot(t)
		ws, clock := f.open()
		want := append(f.robot.Speeds(), 0.1, 0)
		f.Must(ws.WriteJSON(protocol.Command{Op: protocol.OpCommand, ID: "c", Robot: "r0", Name: "velocity", Args: []any{0.1, 0, 0, 1000}, TTL: 2000, Issued: clock - 997}))
		time.Sleep(5 * time.Second)
		if x := f.robot.X(); x < 0.27 || x > 0.3 || !slices.Equal(f.robot.Speeds(), want) {
			t.Errorf("the robot drove %.3f m with the speeds %v, want 0.27 to 0.3 m with %v", x, f.robot.Speeds(), want)
		}
	})
}
