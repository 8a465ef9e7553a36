package extensions

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"callboard/bridge/benchtest"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/playertest"

	"github.com/nats-io/nats.go"
)

// transitSite is a row of broker processes, of which the last reads robot r0.
type transitSite struct {
	natsSite
	robot   *playertest.Server
	brokers []string // addresses for clients
}

func newTransitSite(t *testing.T, brokers int) *transitSite {
	s := &transitSite{natsSite: newNATSSite(t), robot: playertest.Fake(t, playertest.Good)}
	free := func() string {
		address, err := benchtest.FreeAddress()
		s.check(err)
		return address
	}
	var links []string
	for range brokers {
		links, s.brokers = append(links, free()), append(s.brokers, free())
	}
	for i := range brokers {
		text := fmt.Sprintf("[broker]\nid = \"b%d\"\nlisten = %q\nlinks = %q\ndata = \"data%[1]d\"\nheartbeat = 2\n[registry]\nbroker = \"b0\"\n", i, s.brokers[i], links[i])
		for _, j := range []int{i - 1, i + 1} {
			if j >= 0 && j < brokers {
				text += fmt.Sprintf("[[neighbour]]\nid = \"b%d\"\naddress = %q\n", j, links[j])
			}
		}
		if i == brokers-1 {
			text += fmt.Sprintf("[[player]]\naddress = %q\nrobot = \"r0\"\n", s.robot.Addr())
		}
		_, err := s.start("serve --config " + s.write(fmt.Sprintf("b%d.toml", i), text)).ReadString('\n')
		s.check(err)
	}
	return s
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
	commandtest.WaitFor(s.ctx, s.T, "the robot has the commands", func() bool { return len(s.speeds()) >= len(want) })
	if got := s.speeds(); !slices.Equal(got, want) {
		s.Errorf("the robot got %v, want %v", got, want)
	}
}

func TestTransitOrderThroughTheRelay(t *testing.T) {
	t.Parallel()
	s := newTransitSite(t, 2)
	url := s.server("").URL()
	s.start("relay position.speed>100 --commands --client relay --nats " + url + " --broker ws://" + s.brokers[0] + "/ws")
	conn, err := nats.Connect(url)
	s.check(err)
	defer conn.Close()
	const subject = "callboard.command.r0"
	commandtest.WaitFor(s.ctx, t, "the relay reaches the robot", func() bool {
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
