package witness

import (
	"errors"
	"net"
	"sync"
	"testing"

	"callboard/bridge/extensions/standby"
	"callboard/bridge/extensions/standby/format"
	"callboard/bridge/link"
	"callboard/internal/testing/wiretest"
)

func TestSideOfALaterRelease(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	votes, err := New(Config{Dir: t.TempDir()})
	check(err)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	links, err := link.New(link.Config{Self: "w", Neighbours: []link.Neighbour{{ID: "p"}}, Listener: listener, Votes: votes, Handler: struct{ link.Handler }{}})
	check(err)
	var running sync.WaitGroup
	t.Cleanup(func() { running.Wait(); votes.Close() })
	running.Go(func() { links.Run(t.Context()) })

	side, err := link.Call(t.Context(), link.Config{Self: "p"}, link.Neighbour{ID: "w", Address: listener.Addr().String()}, "A", 0)
	check(err)
	defer side.Close()
	renew, err := format.Append(nil, &standby.Renew{Term: 3, Stands: standby.Both, Active: true, History: []standby.Term{3}, Sent: 42})
	check(errors.Join(err, side.Write([]byte(wiretest.UnknownMessage)), side.Write(wiretest.WithField(renew))))
	b, err := side.Read()
	check(err)
	answer, err := format.Parse(b)
	if lease, is := answer.(*standby.Lease); !is || lease.Sent != 42 {
		t.Errorf("%+v, %v; expected a lease", answer, err)
	}
}
