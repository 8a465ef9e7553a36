package driving

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	callboard "callboard/clients/go"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

func TestVelocityEndsWithItsProgram(t *testing.T) {
	velocities := map[string]callboard.Command{
		"plain":   {Robot: "r0", Name: "velocity", Args: []any{0.5}},
		"timed":   {Robot: "r0", Name: "velocity", Args: []any{0.5, 0, 0, 600}},
		"keyed":   {Robot: "r0", Name: "velocity", Args: []any{0.5}, Key: "k"},
		"pattern": {Robot: "r*", Name: "velocity", Args: []any{0.5}},
	}
	endings := map[string]func(s *site) (within time.Duration){
		"closed":  func(s *site) time.Duration { s.program.Close(); return atOnce },
		"killed":  func(s *site) time.Duration { s.program.kill(); return atOnce },
		"stalled": func(s *site) time.Duration { s.program.host.Cable.Stall(); return leaseTime },
		"moved and killed": func(s *site) time.Duration {
			s.Must(s.program.Move(s.Context(), s.other.WebSocketURL()))
			s.wantSpeedsAfter(time.Minute, 0.5)
			s.program.kill()
			return atOnce
		},
	}
	for kind, velocity := range velocities {
		for how, end := range endings {
			atEitherBroker(t, kind+"/"+how, func(s *site) {
				s.program.do(velocity)
				s.wantSpeedsAfter(time.Minute, 0.5)
				s.program.wantTold()
				s.wantSpeedsAfter(end(s), 0.5, 0)
				s.wantSpeedsAfter(time.Minute, 0.5, 0)
			})
		}
	}
}

func TestProgramDiesWithItsBroker(t *testing.T) {
	atBroker(t, "remote", 1, func(s *site) {
		s.drive(s.program, 0.5)
		s.edge.Kill()
		s.program.kill()
		s.wantSpeedsAfter(leaseTime, 0.5, 0)
	})
}

func TestNewProcessDoesNotKeepAnOldVelocity(t *testing.T) {
	atEitherBroker(t, "resumed", func(s *site) {
		s.drive(s.program, 0.5)
		s.program.host.Cable.Stall()
		start(s.Rig, callboard.Config{Resume: new(s.program.State())}, s.edge)
		s.wantSpeedsAfter(leaseTime, 0.5, 0)
	})
}

func TestVelocityOfAnEndedProgramNeverStarts(t *testing.T) {
	for _, key := range []string{"", "k"} {
		for how, end := range map[string]func(*program){"killed": (*program).kill, "stalled": func(p *program) { p.host.Cable.Stall() }} {
			atEitherBroker(t, how+key, func(s *site) {
				s.player.Cable.Unplug()
				time.Sleep(time.Millisecond)
				go s.program.Command(s.Context(), callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.5}, Key: key, TTL: 60})
				time.Sleep(10 * time.Millisecond)
				end(s.program)
				time.Sleep(leaseTime)
				s.player.Cable.Plug()
				s.wantSpeedsAfter(time.Minute)
			})
		}
	}
}

func TestVelocityWaitsForItsRobotWhileItsProgramIsThere(t *testing.T) {
	atEitherBroker(t, "away", func(s *site) {
		s.player.Cable.Unplug()
		time.Sleep(time.Millisecond)
		time.AfterFunc(20*time.Second, s.player.Cable.Plug)
		s.program.do(callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.5}, TTL: 60})
		s.wantSpeedsAfter(time.Minute, 0.5)
	})
}

func TestStopReachesARobotThatWasAway(t *testing.T) {
	for _, reloads := range []bool{false, true} {
		atEitherBroker(t, fmt.Sprint("reload ", reloads), func(s *site) {
			s.drive(s.program, 0.5)
			s.player.Cable.Unplug()
			s.program.kill()
			if reloads {
				s.reconnectRobot()
			}
			time.Sleep(10 * time.Second)
			s.player.Cable.Plug()
			s.Until("the robot stands", s.robot.IsStopped)
		})
	}
}

// reconnectRobot reloads the robot's broker with a setting that needs a new connection to the robot.
func (s *site) reconnectRobot() {
	s.Edit(s.source.File, "[[player]]", "[robot.r0]\nmax_speed = 1\n[[player]]")
	s.source.Reload()
}

func TestProgramIsToldWhyItsVelocityHasEnded(t *testing.T) {
	for name, c := range map[string]struct {
		end    func(s *site)
		reason string
	}{
		"stopped": {func(s *site) { start(s.Rig, callboard.Config{Client: "bo"}, s.other).send("r0", "stop") }, "bo stopped the robot"},
		"held":    {func(s *site) { start(s.Rig, callboard.Config{}, s.other).send("r0", "hold") }, "held"},
		"stalled": {func(s *site) {
			s.program.host.Cable.Stall()
			time.Sleep(time.Minute)
			s.program.host.Cable.Resume()
		}, "did not hear of the program"},
		"cut": {func(s *site) {
			s.program.host.Cable.Unplug()
			time.Sleep(time.Second)
			s.program.host.Cable.Plug()
		}, "connection was lost"},
		"robot reconnects": {func(s *site) { s.player.Cable.Unplug(); time.Sleep(time.Second); s.player.Cable.Plug() }, "connection to the robot"},
		"robot reloaded":   {(*site).reconnectRobot, "reloaded the robot"},
		"broker stopped": {func(s *site) {
			s.source.Stop()
			s.wantSpeedsAfter(0, 0.5, 0)
			s.source.Start()
		}, "r0: the robot's broker has"},
		"broker killed": {func(s *site) { s.source.Kill(); s.source.Start() }, "has restarted"},
	} {
		atEitherBroker(t, name, func(s *site) {
			s.drive(s.program, 0.5)
			time.Sleep(time.Second)
			c.end(s)
			s.wantSpeedsAfter(time.Minute, 0.5, 0)
			s.program.wantTold(c.reason)
		})
	}
}

func TestProgramIsNotToldOfItsOwnEndings(t *testing.T) {
	atEitherBroker(t, "all", func(s *site) {
		for _, ending := range [][]any{{"stop"}, {"velocity", 0}, {"velocity", 0.2, 0, 0, 1}, {"goto", 1, 0, 0}} {
			s.drive(s.program, 0.5)
			time.Sleep(time.Second)
			s.program.send("r0", ending[0].(string), ending[1:]...)
			time.Sleep(20 * time.Second)
		}
		s.program.wantTold()
	})
}

func TestDetachedVelocityOutlastsItsProgram(t *testing.T) {
	atEitherBroker(t, "plain", func(s *site) {
		s.drive(s.program, 0.3)
		s.program.do(callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.5}, Detach: true})
		s.program.kill()
		s.source.Stop()
		s.wantSpeedsAfter(time.Minute, 0.3, 0.5)
	})
	atEitherBroker(t, "timed", func(s *site) {
		s.program.do(callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.5, 0, 0, 10}, Detach: true})
		s.program.Close()
		s.wantSpeedsAfter(9900*time.Millisecond, 0.5)
		s.wantSpeedsAfter(2*atOnce, 0.5, 0)
	})
}

func TestEndOfALeaseStopsNoLaterMotion(t *testing.T) {
	atEitherBroker(t, "of another program", func(s *site) {
		s.drive(s.program, 0.5)
		s.drive(start(s.Rig, callboard.Config{}, s.other), 0.3)
		s.program.kill()
		s.wantSpeedsAfter(time.Minute, 0.5, 0.3)
	})
	atEitherBroker(t, "after its own earlier connection", func(s *site) {
		first, second := s.NewHost(), s.NewHost()
		dial := func(ctx context.Context, _, address string) (net.Conn, error) {
			if strings.HasSuffix(s.edge.URL, address) {
				return first.Dial(ctx, address)
			}
			return second.Dial(ctx, address)
		}
		p := start(s.Rig, callboard.Config{Dial: dial}, s.edge)
		s.drive(p, 0.5)
		first.Cable.Stall()
		s.Must(p.Move(s.Context(), s.other.WebSocketURL()))
		time.Sleep(time.Second)
		first.Cable.Resume()
		first.Cable.Crash()
		s.wantSpeedsAfter(time.Minute, 0.5)
	})
}

func TestVelocityOutlastsATakeoverOfItsProgramsBroker(t *testing.T) {
	for _, how := range []string{"killed", "ended", "switched", "frozen"} {
		t.Run(how, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				s := &site{Rig: rig.Of(t), robot: &rig.Robot{}}
				pair := s.Pair(rig.PairConfig{HasWitness: true, WitnessText: s.Player(s.robot).Table("r0")})
				active := pair.AwaitSync()
				pair.Sides[active].AwaitRobots(1)
				p := start(s.Rig, callboard.Config{}, pair.Sides[active], pair.Sides[1-active])
				s.drive(p, 0.5)
				mend := pair.Lose(how, active)
				s.wantSpeedsAfter(10*time.Second, 0.5)
				mend()
				s.wantSpeedsAfter(time.Minute, 0.5)
				p.wantTold()
				p.kill()
				s.wantSpeedsAfter(atOnce, 0.5, 0)
			})
		})
	}
}

// dialPlain starts a client without a library, which has sent a velocity.
func (s *site) dialPlain(hello string) *websocket.Conn {
	socket, _, err := s.NewHost().WebSocket(protocol.Subprotocol).Dial(s.edge.WebSocketURL(), nil)
	s.Must(err)
	s.Cleanup(func() { socket.Close() })
	s.Must(socket.WriteMessage(websocket.TextMessage, []byte(hello)))
	s.Must(socket.WriteMessage(websocket.TextMessage, []byte(`{"op":"command","id":"c","robot":"r0","name":"velocity","args":[0.5]}`)))
	s.Until("the robot drives", func() bool { return s.robot.Speed() == 0.5 })
	return socket
}

// answerPings reads a socket, as a browser does even for a page that hangs.
func answerPings(socket *websocket.Conn) {
	for {
		if _, _, err := socket.ReadMessage(); err != nil {
			return
		}
	}
}

func TestPlainClientIsThereWhileItAnswersOrSends(t *testing.T) {
	atEitherBroker(t, "answers pings", func(s *site) {
		socket := s.dialPlain(`{"op":"hello"}`)
		go answerPings(socket)
		s.wantSpeedsAfter(time.Minute, 0.5)
		s.Must(socket.WriteControl(websocket.CloseMessage, websocket.FormatCloseMessage(websocket.CloseNormalClosure, ""), time.Time{}))
		s.wantSpeedsAfter(atOnce, 0.5, 0)
	})
	atEitherBroker(t, "only sends", func(s *site) {
		socket := s.dialPlain(`{"op":"hello"}`)
		for range 30 {
			s.wantSpeedsAfter(2*time.Second, 0.5)
			s.Must(socket.WriteMessage(websocket.TextMessage, []byte(`{"op":"list","id":"l","what":"brokers"}`)))
		}
		s.wantSpeedsAfter(leaseTime, 0.5, 0)
	})
	atEitherBroker(t, "a hung page answers pings", func(s *site) {
		go answerPings(s.dialPlain(`{"op":"hello","lease":"page"}`))
		s.wantSpeedsAfter(leaseTime, 0.5, 0)
	})
}

// The renewals from before the hang arrive 2.5 s late.
func TestBacklogDoesNotProlongALease(t *testing.T) {
	atBroker(t, "between brokers", 1, func(s *site) {
		s.drive(s.program, 0.5)
		time.Sleep(5 * time.Second)
		s.source.Cable.Stall()
		time.Sleep(500 * time.Millisecond)
		s.program.host.Cable.Stall()
		time.Sleep(2 * time.Second)
		s.source.Cable.Resume()
		s.wantSpeedsAfter(leaseTime-2*time.Second, 0.5, 0)
	})
}

func TestVelocitySentDuringAMoveContinues(t *testing.T) {
	atEitherBroker(t, "first", func(s *site) {
		s.program.host.Cable.SetPath(s.other.Cable, memnet.Path{Delay: 100 * time.Millisecond})
		moved := make(chan error)
		go func() { moved <- s.program.Move(s.Context(), s.other.WebSocketURL()) }()
		time.Sleep(450 * time.Millisecond) // the hello is on its way
		s.drive(s.program, 0.5)
		s.Must(<-moved)
		s.wantSpeedsAfter(time.Minute, 0.5)
	})
}

func TestProgramThatLosesItsNetworkAtOnceIsTold(t *testing.T) {
	atEitherBroker(t, "stalled", func(s *site) {
		s.program.send("r0", "velocity", 0.5)
		s.program.host.Cable.Unplug()
		time.Sleep(10 * time.Second)
		s.program.host.Cable.Plug()
		s.wantSpeedsAfter(time.Minute, 0.5, 0)
		s.program.wantTold("connection was lost")
	})
}

func TestVelocityAfterItsRobotHasChangedBrokers(t *testing.T) {
	atEitherBroker(t, "reloaded", func(s *site) {
		s.drive(s.program, 0.5)
		table := s.player.Table("r0")
		target := s.other
		if target == s.source {
			target = s.edge
		}
		s.Edit(s.source.File, table, s.Player(&rig.Robot{}).Table("r1"))
		s.source.Reload()
		s.Edit(target.File, "[registry]", table+"[registry]")
		target.Reload()
		time.Sleep(5 * time.Second)
		s.program.wantTold("reloaded the robot")
		s.drive(s.program, 0.3)
		s.wantSpeedsAfter(time.Minute, 0.5, 0, 0.3)
		s.program.wantTold()
	})
}
