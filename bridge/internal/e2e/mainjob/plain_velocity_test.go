package mainjob

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

// driveSite is a program on a host of its own, and a robot at the first of two brokers.
type driveSite struct {
	*rig.Rig
	robot   *rig.Robot
	player  *rig.Player
	brokers []*rig.Broker
	edge    *rig.Broker // the program's first broker
	other   *rig.Broker
	host    *rig.Host
	program *callboard.Client
}

// atEitherBroker runs a test with the program at the robot's broker, and at its neighbour.
func atEitherBroker(t *testing.T, name string, test func(s *driveSite)) {
	for edge, place := range []string{"local", "remote"} {
		t.Run(name+"/"+place, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				s := &driveSite{Rig: rig.Of(t), robot: &rig.Robot{}}
				s.player = s.Player(s.robot)
				s.brokers = s.Mesh(s.player.Table("r0"), "")
				s.edge = s.brokers[edge]
				s.other = s.brokers[1-edge]
				s.edge.AwaitRobots(1)
				s.other.AwaitRobots(1)
				s.host = s.NewHost()
				var err error
				s.program, err = s.host.Connect(t.Context(), callboard.Config{Brokers: []string{s.edge.WebSocketURL()}})
				s.Must(err)
				t.Cleanup(s.program.Close)
				test(s)
			})
		})
	}
}

func (s *driveSite) drive(c *callboard.Client, key string, args ...any) {
	s.Helper()
	_, err := c.Command(s.Context(), callboard.Command{Robot: "r0", Name: "velocity", Args: args, Key: key})
	s.Must(err)
	s.Until("the robot drives", func() bool { return s.robot.Speed() == args[0] })
}

func (s *driveSite) wantSpeedsAfter(wait time.Duration, want ...float64) {
	s.Helper()
	time.Sleep(wait)
	if got := s.robot.Speeds(); !slices.Equal(got, want) {
		s.Fatalf("after %v, the robot has had the speeds %v; expected %v", wait, got, want)
	}
}

func TestPlainVelocityEndsWithItsConnection(t *testing.T) {
	for name, key := range map[string]string{"killed": "", "killed with a key": "k1"} {
		atEitherBroker(t, name, func(s *driveSite) {
			s.drive(s.program, key, 0.5)
			s.wantSpeedsAfter(time.Minute, 0.5)
			s.host.Cable.Crash()
			s.wantSpeedsAfter(100*time.Millisecond, 0.5, 0)
		})
	}
	atEitherBroker(t, "network drops", func(s *driveSite) {
		s.drive(s.program, "", 0.5)
		s.host.Cable.Stall()
		s.wantSpeedsAfter(3600*time.Millisecond, 0.5, 0)
		s.host.Cable.Resume()
		time.Sleep(10 * time.Second)
		s.drive(s.program, "", 0.3)
		s.wantSpeedsAfter(time.Minute, 0.5, 0, 0.3)
		s.host.Cable.Stall()
		s.wantSpeedsAfter(3600*time.Millisecond, 0.5, 0, 0.3, 0)
	})
	atEitherBroker(t, "after a reload", func(s *driveSite) {
		s.drive(s.program, "", 0.5)
		s.edge.Reload()
		s.other.Reload()
		s.wantSpeedsAfter(10*time.Second, 0.5)
		s.host.Cable.Crash()
		s.wantSpeedsAfter(100*time.Millisecond, 0.5, 0)
	})
	atEitherBroker(t, "robot is away", func(s *driveSite) {
		s.drive(s.program, "", 0.5)
		s.player.Cable.Unplug()
		s.host.Cable.Crash()
		time.Sleep(10 * time.Second)
		s.player.Cable.Plug()
		s.Until("the robot stands", s.robot.IsStopped)
	})
	atEitherBroker(t, "link is down", func(s *driveSite) {
		s.drive(s.program, "", 0.5)
		s.other.Cable.Unplug()
		s.host.Cable.Crash()
		time.Sleep(2 * time.Minute)
		s.other.Cable.Plug()
		s.Until("the robot stands", s.robot.IsStopped)
	})
	for name, key := range map[string]string{"in flight": "", "in flight with a key": "k1"} {
		atEitherBroker(t, name, func(s *driveSite) {
			s.player.Cable.Unplug()
			time.Sleep(time.Millisecond)
			go s.program.Command(s.Context(), callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.5}, Key: key, TTL: 60})
			time.Sleep(10 * time.Millisecond)
			s.host.Cable.Crash()
			time.Sleep(10 * time.Millisecond)
			s.player.Cable.Plug()
			s.wantSpeedsAfter(time.Minute)
		})
	}
}

// A library that hears no heartbeats closes its connection, and that close frame may still arrive.
func TestPlainVelocityEndsWhenItsClientGivesUp(t *testing.T) {
	for name, c := range map[string]struct {
		status int
		reason string
		speeds []float64
	}{
		"given up":         {websocket.CloseNormalClosure, protocol.GivenUp, []float64{0.5, 0}},
		"tab is closed":    {websocket.CloseGoingAway, "", []float64{0.5, 0}},
		"client has a bug": {websocket.CloseInternalServerErr, "", []float64{0.5, 0}},
		"normal":           {websocket.CloseNormalClosure, "", []float64{0.5}},
		"no status":        {websocket.CloseNoStatusReceived, "", []float64{0.5}},
	} {
		atEitherBroker(t, name, func(s *driveSite) {
			dialer := websocket.Dialer{
				Subprotocols:   []string{protocol.Subprotocol},
				NetDialContext: func(ctx context.Context, _, address string) (net.Conn, error) { return s.host.Dial(ctx, address) },
			}
			socket, _, err := dialer.Dial(s.edge.WebSocketURL(), nil)
			s.Must(err)
			defer socket.Close()
			s.Must(socket.WriteMessage(websocket.TextMessage, []byte(`{"op":"hello"}`)))
			s.Must(socket.WriteMessage(websocket.TextMessage, []byte(`{"op":"command","id":"c","robot":"r0","name":"velocity","args":[0.5]}`)))
			s.Until("the robot drives", func() bool { return s.robot.Speed() == 0.5 })
			s.Must(socket.WriteMessage(websocket.CloseMessage, websocket.FormatCloseMessage(c.status, c.reason)))
			s.wantSpeedsAfter(100*time.Millisecond, c.speeds...)
			s.wantSpeedsAfter(time.Minute, c.speeds...)
		})
	}
}

func TestPlainVelocityOutlastsAnOrderlyEnd(t *testing.T) {
	atEitherBroker(t, "close", func(s *driveSite) {
		s.drive(s.program, "", 0.5)
		s.program.Close()
		s.wantSpeedsAfter(time.Minute, 0.5)
	})
	atEitherBroker(t, "move", func(s *driveSite) {
		s.drive(s.program, "", 0.5)
		s.Must(s.program.Move(s.Context(), s.other.WebSocketURL()))
		s.wantSpeedsAfter(time.Minute, 0.5)
	})
	atEitherBroker(t, "moves and close", func(s *driveSite) {
		s.drive(s.program, "", 0.5)
		s.Must(s.program.Move(s.Context(), s.other.WebSocketURL()))
		s.Must(s.program.Move(s.Context(), s.edge.WebSocketURL()))
		s.program.Close()
		s.wantSpeedsAfter(time.Minute, 0.5)
	})
	atEitherBroker(t, "move on the same broker", func(s *driveSite) {
		s.drive(s.program, "", 0.5)
		s.Must(s.program.Move(s.Context(), s.edge.WebSocketURL()+"?again"))
		s.wantSpeedsAfter(time.Minute, 0.5)
	})
	atEitherBroker(t, "shutdown", func(s *driveSite) {
		s.drive(s.program, "", 0.5)
		s.host.Cable.Stall() // so that no close frame answers the broker's
		s.edge.Stop()
		s.wantSpeedsAfter(time.Minute, 0.5)
	})
}

func TestLostConnectionEndsNoLaterMotion(t *testing.T) {
	atEitherBroker(t, "of another program", func(s *driveSite) {
		s.drive(s.program, "", 0.5)
		s.drive(s.Client(s.other), "", 0.3)
		s.host.Cable.Crash()
		s.wantSpeedsAfter(time.Minute, 0.5, 0.3)
	})
	atEitherBroker(t, "with a duration", func(s *driveSite) {
		s.drive(s.program, "", 0.5)
		s.drive(s.program, "", 0.3, 0, 0, 10)
		s.host.Cable.Crash()
		s.wantSpeedsAfter(9*time.Second, 0.5, 0.3)
		s.wantSpeedsAfter(2*time.Second, 0.5, 0.3, 0)
	})
	atEitherBroker(t, "through another broker", func(s *driveSite) {
		first := s.NewHost()
		program, err := s.host.Connect(s.Context(), callboard.Config{
			Brokers: []string{s.edge.WebSocketURL()},
			Dial: func(ctx context.Context, _, address string) (net.Conn, error) {
				if strings.HasSuffix(s.edge.URL, address) {
					return first.Dial(ctx, address)
				}
				return s.host.Dial(ctx, address)
			},
		})
		s.Must(err)
		defer program.Close()
		s.drive(program, "", 0.5)
		first.Cable.Stall()
		s.Must(program.Move(s.Context(), s.other.WebSocketURL()))
		s.drive(program, "", 0.3)
		s.wantSpeedsAfter(time.Minute, 0.5, 0.3)
	})
}

// reconnectRobot reloads the robot's broker with a setting that needs a new connection to the robot.
func (s *driveSite) reconnectRobot(maxSpeed int) {
	const table = "[robot.r0]\nmax_speed = "
	if maxSpeed == 1 {
		s.Edit(s.brokers[0].File, "[[player]]", table+"1\n[[player]]")
	} else {
		s.Edit(s.brokers[0].File, fmt.Sprint(table, maxSpeed-1), fmt.Sprint(table, maxSpeed))
	}
	s.brokers[0].Reload()
}

func TestPlainVelocityKeepsItsSenderAcrossAReload(t *testing.T) {
	atEitherBroker(t, "killed afterwards", func(s *driveSite) {
		s.drive(s.program, "", 0.5)
		s.reconnectRobot(1)
		s.wantSpeedsAfter(10*time.Second, 0.5)
		s.reconnectRobot(2)
		s.wantSpeedsAfter(10*time.Second, 0.5)
		s.host.Cable.Crash()
		s.wantSpeedsAfter(100*time.Millisecond, 0.5, 0)
	})
	atEitherBroker(t, "killed before the robot is back", func(s *driveSite) {
		s.drive(s.program, "", 0.5)
		s.player.Cable.Unplug()
		s.reconnectRobot(1)
		s.host.Cable.Crash()
		time.Sleep(10 * time.Second)
		s.player.Cable.Plug()
		s.Until("the robot stands", s.robot.IsStopped)
	})
	atEitherBroker(t, "killed before the reload, while the robot is away", func(s *driveSite) {
		s.drive(s.program, "", 0.5)
		s.player.Cable.Unplug()
		time.Sleep(10 * time.Second)
		s.host.Cable.Crash()
		time.Sleep(time.Second)
		s.reconnectRobot(1)
		s.player.Cable.Plug()
		s.Until("the robot stands", s.robot.IsStopped)
	})
	atEitherBroker(t, "a later motion continues", func(s *driveSite) {
		s.drive(s.program, "", 0.5)
		s.reconnectRobot(1)
		time.Sleep(time.Second)
		s.drive(s.Client(s.other), "", 0.3)
		s.reconnectRobot(2)
		s.host.Cable.Crash()
		s.wantSpeedsAfter(time.Minute, 0.5, 0.3)
	})
	atEitherBroker(t, "closed afterwards", func(s *driveSite) {
		s.drive(s.program, "", 0.5)
		s.reconnectRobot(1)
		s.program.Close()
		s.wantSpeedsAfter(time.Minute, 0.5)
	})
}
