package link

import (
	"bytes"
	"context"
	"math/rand/v2"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/link/sendqueue"
	"callboard/bridge/overlay/api"
	"callboard/internal/testing/memnet"
)

// memnetTransport dials from a host of a simulated network.
type memnetTransport struct {
	TCP
	host *memnet.Host
}

func (m memnetTransport) Dial(ctx context.Context, address string) (net.Conn, error) {
	return m.host.Dial(ctx, address)
}

func routedTo(body api.RegistryMessage) api.Message {
	return &api.RoutedMessage{From: "b1", To: "b2", Hops: 1, Body: body}
}

func TestCallOvertakesLongMessages(t *testing.T) {
	for _, compress := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			network := &memnet.Network{}
			near := network.NewHost()
			far := network.NewHost()
			near.SetPath(far, memnet.Path{Kbit: 500})
			listener, err := far.Listen("127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			receiver := start(t, Config{Self: "b2", Neighbours: []Neighbour{{ID: "b1"}}, Listener: listener, Compress: compress})
			neighbours := []Neighbour{{ID: "b2", Address: listener.Addr().String()}}
			sender := start(t, Config{Self: "b1", Neighbours: neighbours, Transport: memnetTransport{host: near}, Compress: compress, Reorder: true})
			session := sender.expect(t, "up").session
			receiver.expect(t, "up")

			body := make([]byte, 200_000)
			rand.NewChaCha8([32]byte{}).Read(body)
			longer := routedTo(&api.TaskRequest{Client: "a", Queue: "maps", Body: body})
			shorter := routedTo(&api.TaskRequest{Client: "b", Queue: "maps", Body: body[:100_000]})
			call := routedTo(&api.Call{Number: 1, Body: []byte("stop")})
			sender.Send(frameTo("b2", session, longer), frameTo("b2", session, shorter))
			synctest.Wait()
			sender.Send(frameTo("b2", session, call))

			for _, want := range []api.Message{call, shorter, longer} {
				if diff := cmp.Diff([]api.Message{want}, receiver.expect(t, "frame").messages); diff != "" {
					t.Fatalf("(-want +got):\n%.1000s", diff)
				}
			}
			if waiting := sender.Status()[0].Waiting; waiting != 0 {
				t.Errorf("%d bytes are said to wait", waiting)
			}
		})
	}
}

func TestFragmentsAreLimited(t *testing.T) {
	for want, transferOf := range map[string]func(i uint32) uint32{
		"a frame of over 1000 bytes":           func(uint32) uint32 { return 1 },
		"over 5000 bytes of incomplete frames": func(i uint32) uint32 { return i },
	} {
		j := newJoiner(&Config{MaxFrame: 1000, QueueBytes: 5000})
		var err error
		for i := uint32(0); i < 100 && err == nil; i++ {
			j.announced = &sendqueue.Fragment{Transfer: transferOf(i)}
			_, _, err = j.add(bytes.Repeat([]byte{1}, 100))
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got the error %v, want %q", err, want)
		}
	}
}

// connTo is a connection that has only an address.
type connTo struct {
	net.Conn
	ip net.IP
}

func (c connTo) RemoteAddr() net.Addr { return &net.TCPAddr{IP: c.ip} }

func TestCompressionByDefault(t *testing.T) {
	for _, c := range []struct {
		address   string
		neighbour Neighbour
		want      bool
	}{
		{"192.0.2.1", Neighbour{}, true},
		{"192.0.2.1", Neighbour{Uncompressed: true}, false},
		{"127.0.0.1", Neighbour{}, false},
		{"::1", Neighbour{}, false},
		{"127.0.0.1", Neighbour{Compress: true}, true},
	} {
		if got := new(Links).compresses(c.neighbour, connTo{ip: net.ParseIP(c.address)}); got != c.want {
			t.Errorf("%+v at %s: got %v", c.neighbour, c.address, got)
		}
	}
}
