package failover

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/sim/simtest"
)

// damagingProxy changes the kind of one packed segment that its target sends.
type damagingProxy struct{ lists atomic.Int32 }

const damagedList = 5

// start returns the proxy's address.
func (p *damagingProxy) start(r *rig.Rig, target string) string {
	host := r.NewHost()
	address := r.FreeAddress()
	listener, err := host.Listen(address)
	r.Must(err)
	r.Go(func(ctx context.Context) error {
		var copying sync.WaitGroup
		defer copying.Wait()
		context.AfterFunc(ctx, func() { listener.Close() })
		for {
			near, err := listener.Accept()
			if err != nil {
				return nil
			}
			far, err := host.Dial(ctx, target)
			if err != nil {
				near.Close()
				continue
			}
			copying.Go(func() { copyUntilEnd(far, near) })
			copying.Go(func() { copyUntilEnd(near, damagingReader{far, p}) })
		}
	})
	return address
}

func copyUntilEnd(to net.Conn, from io.Reader) {
	_, _ = io.Copy(to, from) // either broker may end the link
	to.Close()
}

type damagingReader struct {
	io.Reader
	proxy *damagingProxy
}

func (r damagingReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	_, segments, _ := bytes.Cut(b[:n], []byte("\x00\x00\x06ranges"))
	if len(segments) > 0 && r.proxy.lists.Add(1) == damagedList {
		segments[0] = 'z'
	}
	return n, err
}

func TestDamagedScanIsSentAgain(t *testing.T) {
	for name, id := range map[string]string{"anonymous": "", "with an ID": "me"} {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				r := rig.Of(t)
				const tables = "links = %q\n[[neighbour]]\nid = %q\naddress = %q\n"
				edgeLinks := r.FreeAddress()
				sourceLinks := r.FreeAddress()
				var proxy damagingProxy
				proxied := proxy.start(r, sourceLinks)
				r.Broker("b2", fmt.Sprintf(tables, sourceLinks, "b1", edgeLinks)+rig.PlayerTable(simtest.Wander(r, 1, "r0")[0], "r0"))
				edge := r.Broker("b1", fmt.Sprintf(tables, edgeLinks, "b2", proxied)) // the lower ID dials
				edge.AwaitRobots(1)
				client, err := r.NewHost().Connect(t.Context(), callboard.Config{Brokers: []string{edge.URL}, Client: id, Anonymous: id == ""})
				r.Must(err)
				defer client.Close()
				_, err = client.Subscribe(t.Context(), callboard.Subscription{ID: "scans", Condition: "laser.min >= 0"})
				r.Must(err)
				expectWholeScans(t, client, 4*damagedList)
				if log := edge.Log.String(); !strings.Contains(log, "unknown kind of segment 'z'") {
					t.Errorf("the log does not name the damage:\n%s", log)
				}
			})
		})
	}
}

func expectWholeScans(t *testing.T, client *callboard.Client, count uint64) {
	for next := uint64(1); next <= count; {
		switch event := (<-client.Events()).(type) {
		case nil:
			t.Fatal("the client has ended")
		case *callboard.Gap:
			t.Fatalf("got the gap %+v", event)
		case *callboard.Notification:
			if event.Seq != next || !bytes.Contains(event.Reading, []byte(`"ranges":[`)) {
				t.Fatalf("got %.200s, want scan %d", event.Raw, next)
			}
			next++
		}
	}
}
