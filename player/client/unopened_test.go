package client_test

import (
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

func TestOpenDevicesNameTheUnopened(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var repaired atomic.Bool
		refuseLaser := func(f *fake, m player.Message) bool {
			var req iface.DeviceReq
			opens := m.Interf == player.InterfacePlayer && m.Subtype == player.PlayerDev && iface.Decode(m.Body, &req) == nil
			if !opens || req.Addr.Interf != player.InterfaceLaser || repaired.Load() {
				return false
			}
			req.Access = player.AccessError
			f.ack(m, &req)
			return true
		}
		r := start(t, client.Config{Annotations: true, BackoffMin: time.Second, BackoffMax: time.Second, Dial: pipes(func(conn net.Conn) {
			defer conn.Close()
			f := newFake(t, conn, laser0, robot0)
			f.on = refuseLaser
			f.serve()
		})})
		r.events.until(t, "up position2d:0", 1)
		repaired.Store(true)
		time.Sleep(10 * time.Second) // on the fake clock
		r.stop(t)

		base := r.events.ups[0][0]
		if base.Annotation.Unopened != "laser:0" {
			t.Errorf("at first, %q is unopened; want laser:0", base.Annotation.Unopened)
		}
		for _, d := range r.events.change {
			if d.Addr == base.Addr {
				base = d
			}
		}
		if base.Annotation.Unopened != "" {
			t.Errorf("after the repair, %q is unopened", base.Annotation.Unopened)
		}
	})
}
