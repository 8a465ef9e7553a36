package gateway_test

import (
	"testing"

	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
	"callboard/player/server"
)

func (p *program) expectAnnotation(want player.Annotation) {
	p.t.Helper()
	m := p.next()
	if got, err := iface.ParseAnnotation(m.Body); !iface.IsAnnotation(m.Header) || got != want || err != nil {
		p.t.Fatalf("got %s: %+v, %v; want %+v", m.Header, got, err, want)
	}
}

func TestAnnotationsPassThrough(t *testing.T) {
	for _, openAtBroker := range []bool{true, false} {
		robot := newReal(odd)
		s, _ := serve(t, "127.0.0.1:0", robot)
		a := player.Annotation{Source: player.SourceSimulation}
		server.Annotate(robot.pub, odd, a)
		r := startWith(t, func(player.Addr) bool { return openAtBroker }, func(c *client.Config) { c.Annotations = true }, one("r", s.Addr().String()))
		r.isUp()
		stock, chained := r.attach(0), r.attach(0)
		var list iface.DeviceDevlist
		if err := iface.Decode(stock.request(self, player.PlayerDevlist, nil).Body, &list); err != nil {
			t.Fatal(err)
		}
		local := list.Devices[0]
		stock.open(local)
		chained.send(self, player.Request, player.PlayerDev, &iface.DeviceReq{Addr: local, Access: player.AccessOpen, DriverName: iface.WantAnnotations})
		chained.expectAnnotation(a)
		chained.next() // the acknowledgement

		a.Correction.X = 3
		server.Annotate(robot.pub, odd, a)
		robot.pub.PublishBody(odd, 1, 2, nil)
		chained.expectAnnotation(a)
		chained.reads(local, 1, 2, nil)
		stock.reads(local, 1, 2, nil)
	}
}
