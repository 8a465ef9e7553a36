package main

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"callboard/bridge/benchtest"
	callboard "callboard/clients/go"
	benchnet "callboard/cmd/callboard/bench/network"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/playertest"
	"callboard/subscribe/protocol"

	"github.com/gorilla/websocket"
	"github.com/nats-io/nats.go"
)

// transitSite is a row of broker processes, of which the last reads robot r0.
type transitSite struct {
	natsSite
	robot   *playertest.Server
	brokers []string          // addresses for clients
	links   []*benchnet.Proxy // in front of each broker's link port
	near    *callboard.Client // at the robot's broker
}

func newTransitSite(t *testing.T, brokers int) *transitSite {
	s := &transitSite{natsSite: newNATSSite(t), robot: playertest.Fake(t, playertest.Good)}
	free := func() string {
		address, err := benchtest.FreeAddress()
		s.check(err)
		return address
	}
	var links []string
	for i := range brokers {
		links, s.brokers = append(links, free()), append(s.brokers, free())
		s.links = append(s.links, s.proxy(links[i]))
	}
	for i := range brokers {
		text := fmt.Sprintf("[broker]\nid = \"b%d\"\nlisten = %q\nlinks = %q\ndata = \"data%[1]d\"\nheartbeat = 2\n[registry]\nbroker = \"b0\"\n", i, s.brokers[i], links[i])
		for _, j := range []int{i - 1, i + 1} {
			if j >= 0 && j < brokers {
				text += fmt.Sprintf("[[neighbour]]\nid = \"b%d\"\naddress = %q\n", j, s.links[j].Address())
			}
		}
		if i == brokers-1 {
			text += fmt.Sprintf("[[player]]\naddress = %q\nrobot = \"r0\"\n", s.robot.Addr())
		}
		_, err := s.start("serve --config " + s.write(fmt.Sprintf("b%d.toml", i), text)).ReadString('\n')
		s.check(err)
	}
	s.near = s.dial(s.brokers[brokers-1])
	return s
}

func (s *transitSite) proxy(target string) *benchnet.Proxy {
	p, err := benchnet.NewProxy(0)
	s.check(err)
	p.Forward(target)
	s.Cleanup(func() { _ = p.Close() })
	return p
}

// dial returns a client that reaches the robot.
func (s *transitSite) dial(address string) *callboard.Client {
	c, err := callboard.Dial(s.ctx, callboard.Config{Brokers: []string{"ws://" + address + "/ws"}, Handle: func(callboard.Event) {}})
	s.check(err)
	s.Cleanup(func() { c.Close() })
	waitFor(s.ctx, s.T, "the robot is reachable", func() bool { return s.stop(c) == nil })
	return c
}

func (s *transitSite) stop(c *callboard.Client) error {
	_, err := c.Command(s.ctx, callboard.Command{Robot: "r0", Name: "stop"})
	return err
}

// speeds returns the velocities that the robot got, in mm/s, from the first that is not 0.
func (s *transitSite) speeds() (all []int) {
	for _, m := range s.robot.Received() {
		var c iface.Position2DCmdVel
		if player.Type(m.Type) == player.Command && iface.Decode(m.Body, &c) == nil && (c.Vel.Px != 0 || all != nil) {
			all = append(all, int(math.Round(c.Vel.Px*1000)))
		}
	}
	return all
}

func (s *transitSite) expectSpeeds(want []int) {
	s.Helper()
	waitFor(s.ctx, s.T, "the robot has the commands", func() bool { return len(s.speeds()) >= len(want) })
	if got := s.speeds(); !slices.Equal(got, want) {
		s.Errorf("the robot got %v, want %v", got, want)
	}
}

func TestTransitExpiry(t *testing.T) {
	for _, where := range []string{"link", "socket"} {
		t.Run(where, func(t *testing.T) {
			t.Parallel()
			s := newTransitSite(t, 3)
			socket := s.proxy(s.brokers[0])
			stalled := map[string][]*benchnet.Proxy{"link": s.links[1:], "socket": {socket}}[where]
			commands := map[*callboard.Client]callboard.Command{
				s.dial(socket.Address()): {Args: []any{0.701}, TTL: 0.3},
				s.dial(socket.Address()): {Args: []any{0.702}, TTL: 0.3, Key: "k"},
				s.dial(socket.Address()): {Args: []any{0.703}},
				s.dial(socket.Address()): {Args: []any{0.704, 0, 0, 0.3}, TTL: 30},
				s.dial(socket.Address()): {Args: []any{0.705, 0, 0, 0.3}, Key: "k"},
				s.dial(socket.Address()): {Args: []any{0.1}, TTL: 30}, // the only one that survives
			}
			for _, p := range stalled {
				p.Stall()
			}
			done := make(chan error, len(commands))
			for c, command := range commands {
				command.Robot, command.Name = "r0", "velocity"
				go func() {
					if _, err := c.Command(s.ctx, command); (err == nil) != (command.Args[0] == 0.1) {
						t.Errorf("%+v: error %v", command, err)
					}
					done <- s.stop(c) // takes the same route
				}()
			}
			<-time.After(3 * time.Second) // the stall outlasts the default ttl
			s.check(s.stop(s.near))
			for _, p := range stalled {
				p.Resume()
			}
			for range commands {
				s.check(<-done)
			}
			_, err := s.near.Command(s.ctx, callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.2}})
			s.check(err)
			waitFor(s.ctx, t, "the robot has the last command", func() bool { return slices.Contains(s.speeds(), 200) })
			if got := slices.DeleteFunc(s.speeds(), func(v int) bool { return v == 0 }); !slices.Equal(got, []int{100, 200}) {
				t.Errorf("the robot got %v, want [100 200]", got)
			}
		})
	}
}

// open starts a session without a client library, and returns its clock.
func (s *transitSite) open() (*websocket.Conn, float64) {
	s.dial(s.brokers[0])
	ws, _, err := websocket.DefaultDialer.DialContext(s.ctx, "ws://"+s.brokers[0]+"/ws", nil)
	s.check(err)
	s.Cleanup(func() { ws.Close() })
	s.check(ws.WriteJSON(protocol.Hello{Op: protocol.OpHello, Client: "pilot", Clock: true}))
	var w protocol.Welcome
	for w.Op != protocol.OpWelcome {
		s.check(ws.ReadJSON(&w))
	}
	return ws, w.Clock
}

func TestTransitOrderWithAndWithoutKeys(t *testing.T) {
	t.Parallel()
	s := newTransitSite(t, 3)
	ws, _ := s.open()
	var want []int
	for i := 1; i <= 50; i++ {
		m := protocol.Command{Op: protocol.OpCommand, ID: fmt.Sprint(i), Robot: "r0", Name: "velocity", Args: []any{float64(i) / 1000}, TTL: 30}
		if i%5 < 3 {
			m.Key = fmt.Sprint(100 - i)
		}
		s.check(ws.WriteJSON(m))
		want = append(want, i)
	}
	s.expectSpeeds(want)
}

func TestTransitShortensATimedVelocity(t *testing.T) {
	t.Parallel()
	s := newTransitSite(t, 2)
	ws, clock := s.open()
	s.check(ws.WriteJSON(protocol.Command{Op: protocol.OpCommand, ID: "c", Robot: "r0", Name: "velocity", Args: []any{0.1, 0, 0, 1000}, TTL: 2000, Issued: clock - 997}))
	s.expectSpeeds([]int{100, 0})
}

func TestTransitOrderThroughTheRelay(t *testing.T) {
	t.Parallel()
	s := newTransitSite(t, 2)
	url := s.server("").URL()
	s.start("relay position.speed>100 --client relay --nats " + url + " --broker ws://" + s.brokers[0] + "/ws")
	conn, err := nats.Connect(url)
	s.check(err)
	defer conn.Close()
	const subject = "callboard.command.r0"
	waitFor(s.ctx, t, "the relay reaches the robot", func() bool {
		m, err := conn.RequestWithContext(s.ctx, subject, []byte("stop"))
		return err == nil && string(m.Data) == "null"
	})
	var want []int
	for i := 1; i <= 50; i++ {
		key := []string{"", fmt.Sprint(i)}[i%2]
		s.check(conn.Publish(subject, fmt.Appendf(nil, `{"name":"velocity","args":[%de-3],"ttl":30,"key":%q}`, i, key)))
		s.check(conn.Publish(subject, []byte("stop")))
		want = append(want, i, 0)
	}
	s.expectSpeeds(want)
}
