package client_test

import (
	"bytes"
	"net"
	"testing"

	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"

	"github.com/google/go-cmp/cmp"
)

// ourServer gives a fake the banner of package server.
type ourServer struct{ net.Conn }

func (c ourServer) Write(b []byte) (int, error) {
	if bytes.Equal(b, banner()) {
		copy(b, "Player v.3.1.1-callboard")
	}
	return c.Conn.Write(b)
}

func TestAnnotationsBeforeUpKeepTheirOrder(t *testing.T) {
	address := listen(t, func(conn net.Conn) {
		f := newFake(t, ourServer{conn}, robot0)
		f.on = func(f *fake, m player.Message) bool {
			if m.Interf == robot0.Interf { // Up waits for this geometry
				for _, x := range []float64{1, 2} {
					f.write(iface.AppendAnnotation(nil, player.Header{Addr: robot0}, player.Annotation{Correction: player.Transform{X: x}}))
					f.data(robot0, iface.DataPosition2DState, x, &iface.Position2DData{})
				}
			}
			return false
		}
		f.serve()
	})
	e := readingEvents()
	r := start(t, client.Config{Address: address, Annotations: true, Handler: e, Holding: func() bool { return false }})
	e.until(t, "reading", 2)
	r.stop(t)
	want := []string{"up position2d:0", "reading", "changed position2d:0 geometry true config false", "reading", "down"}
	if diff := cmp.Diff(want, e.all()); diff != "" {
		t.Fatal(diff)
	}
	if first, second := e.ups[0][0].Annotation, e.change[0].Annotation; first.Correction.X != 1 || second.Correction.X != 2 {
		t.Errorf("annotations are %+v and %+v, want x = 1 and 2", first, second)
	}
}

func TestRealPlayerIsNotAskedForAnnotations(t *testing.T) {
	address := listen(t, func(conn net.Conn) {
		f := newFake(t, conn, robot0)
		f.on = func(_ *fake, m player.Message) bool {
			if bytes.Contains(m.Body, []byte(iface.WantAnnotations)) {
				t.Errorf("%s asks for annotations", m.Header)
			}
			return false
		}
		f.serve()
	})
	r := start(t, client.Config{Address: address, Annotations: true})
	defer r.stop(t)
	r.events.until(t, "up position2d:0", 1)
}
