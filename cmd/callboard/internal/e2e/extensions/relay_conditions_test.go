package extensions

import (
	"errors"
	"regexp"
	"testing"

	"callboard/bridge/config"
	"callboard/bridge/extensions/nats/natsconn"
	"callboard/cmd/callboard/internal/testing/commandtest"

	"github.com/nats-io/nats.go"
)

// TestRelayConditions finds temporal, proximity and published matches under their subjects.
func TestRelayConditions(t *testing.T) {
	s := newNATSSite(t)
	address, broker := s.server("").URL(), " --broker "+s.demo()
	s.start("relay moving=moved(0.5)>0 near=neighbours(100)==2 hot=custom.heat>40" +
		" --client alarms --subject alarms.{id}.{robot}.{interface} --nats " + address + broker)
	js := s.jetStream(config.NATS{Servers: []string{address}})
	expect := func(subject, body string) {
		commandtest.WaitFor(s.ctx, t, "a message on "+subject, func() bool {
			stream, err := natsconn.Look(s.ctx, js, "callboard-relay-alarms")
			if err != nil {
				return false
			}
			m, err := stream.GetLastMsgForSubject(s.ctx, subject)
			if err == nil && !regexp.MustCompile(body).Match(m.Data) {
				t.Errorf("%s: got %s, want %s", subject, m.Data, body)
			}
			return err == nil
		})
	}
	expect("alarms.moving.r0.position2d", `"speed":`)
	expect("alarms.near.r0.proximity", `"nearest":\{[^}]*"robot":"r[12]"`)
	s.check(s.command("publish oven heat=41" + broker).Run())
	expect("alarms.hot.oven.custom", `"heat":41`)
}

// Without --commands, NATS reports that nobody takes a command or task.
func TestRelayTakesNoCommandsByDefault(t *testing.T) {
	s := newNATSSite(t)
	address := s.server("").URL()
	s.start("relay true --min-interval 1 --client alarms --nats " + address + " --broker " + s.demo())
	js := s.jetStream(config.NATS{Servers: []string{address}})
	commandtest.WaitFor(s.ctx, t, "the relay publishes", func() bool {
		stream, err := natsconn.Look(s.ctx, js, "callboard-relay-alarms")
		return err == nil && stream.CachedInfo().State.Msgs > 0
	})
	for _, subject := range []string{"callboard.command.r0", "callboard.request.docks"} {
		reply, err := js.Conn().RequestWithContext(s.ctx, subject, []byte("velocity 0 0 0.5"))
		if !errors.Is(err, nats.ErrNoResponders) {
			t.Fatalf("%s: got %v, %v; want no responders", subject, reply, err)
		}
	}
}
