package server_test

import (
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

func shifted(x float64) player.Annotation {
	return player.Annotation{Correction: player.Transform{X: x}}
}

func (c *client) expectAnnotation(want player.Annotation) {
	c.t.Helper()
	m := c.next()
	c.is(m, player.Ack, position, iface.SubtypeAnnotation)
	if got, err := iface.ParseAnnotation(m.Body); got != want || err != nil {
		c.t.Fatalf("got %+v, %v, want %+v", got, err, want)
	}
}

func (c *client) openAnnotated(want player.Annotation) {
	c.t.Helper()
	c.send(self, player.Request, player.PlayerDev, &iface.DeviceReq{Addr: position, Access: player.AccessOpen, DriverName: iface.WantAnnotations})
	c.expectAnnotation(want)
	c.is(c.next(), player.Ack, self, player.PlayerDev)
}

func TestAnnotationsReachOnlyClientsThatAsk(t *testing.T) {
	r := tcp(t, nil)
	server.Annotate(r.driver.pub, position, shifted(1))
	stock, ours := r.dial(), r.dial()
	stock.open(position)
	ours.openAnnotated(shifted(1))
	for i, x := range []float64{1, 2, 2} {
		server.Annotate(r.driver.pub, position, shifted(x))
		r.driver.at(float64(i))
	}
	server.Annotate(r.driver.pub, position, player.Annotation{Silent: true})
	ours.expectTimes(0)
	ours.expectAnnotation(shifted(2))
	ours.expectTimes(1, 2)
	ours.expectAnnotation(player.Annotation{Silent: true})
	ours.close(position)
	ours.open(position)
	server.Annotate(r.driver.pub, position, shifted(3))
	r.driver.at(3)
	ours.expectTimes(3)
	stock.expectTimes(0, 1, 2, 3)
}

func TestAnnotationSurvivesOverflow(t *testing.T) {
	r := tcp(t, func(c *server.Config) { c.QueueLength = 2 })
	server.Annotate(r.driver.pub, position, shifted(1))
	c := r.dial()
	c.mode(player.Pull)
	c.openAnnotated(shifted(1))
	for _, x := range []float64{1, 2, 3, 4} {
		server.Annotate(r.driver.pub, position, shifted(x))
		r.driver.at(x)
	}
	c.ask(player.PlayerData, nil)
	c.expectTimes(1)
	c.expectAnnotation(shifted(2))
	c.expectTimes(2)
	var lost iface.Uint32
	if c.decode(c.next(), &lost); lost.Value != 2 {
		t.Errorf("%d readings were lost, want 2", lost.Value)
	}
	r.driver.at(5)
	c.ask(player.PlayerData, nil)
	c.expectAnnotation(shifted(4))
	c.expectTimes(5)
}
