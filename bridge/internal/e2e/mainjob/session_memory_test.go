package mainjob

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	"callboard/bridge/benchtest"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/sim/simtest"

	"golang.org/x/sync/errgroup"
)

// BenchmarkSessionMemory opens 5,000 WebSocket sessions in a whole broker: without
// a client id, with one, and with a subscription too. B/session is a session's live
// heap, stack-B/session what its goroutines' stacks take. The clients are sockets of this process: some 300 B
// of each are theirs.
func BenchmarkSessionMemory(b *testing.B) {
	for _, kind := range []string{"anonymous", "lasting", "subscribed"} {
		b.Run(kind, func(b *testing.B) {
			for b.Loop() {
				heap, stack := sessionMemory(b, 5000, kind)
				b.ReportMetric(heap, "B/session")
				b.ReportMetric(stack, "stack-B/session")
			}
		})
	}
}

// BenchmarkSessionResident does so with a broker in a process of its own, and reports the
// resident memory that a session adds: at once, and at most over the next 35 s, in
// which the clients read heartbeats and answer two pings.
func BenchmarkSessionResident(b *testing.B) {
	const first, count = 100, 5000
	for _, kind := range []string{"anonymous", "lasting", "subscribed"} {
		b.Run(kind, func(b *testing.B) {
			robot := simtest.Wander(b, 1, "r0")[0]
			beats := time.NewTicker(time.Second)
			defer beats.Stop()
			for b.Loop() {
				broker, all := rig.Of(b).Serve(brokertest.FleetFile(b, robot)), make([]net.Conn, count)
				resident := func() float64 {
					bytes, err := benchtest.Metric(broker.URL, "process_resident_memory_bytes")
					if err != nil {
						b.Skip(err)
					}
					return bytes / 1024 / (count - first)
				}
				openSessions(b, broker.URL, kind, all, 0, first)
				before, most := resident(), 0.0
				openSessions(b, broker.URL, kind, all, first, count)
				b.ReportMetric(resident()-before, "KiB/session")
				for _, c := range all {
					go answerPings(c)
				}
				for range 35 {
					<-beats.C
					most = max(most, resident())
				}
				b.ReportMetric(most-before, "most-KiB/session")
				broker.Kill()
				for _, c := range all {
					c.Close()
				}
			}
		})
	}
}

// answerPings reads a session's socket until it is closed.
func answerPings(c net.Conn) {
	const ping = 9
	for in := bufio.NewReaderSize(c, 256); ; {
		first, size, err := benchtest.FrameHeader(in)
		if err != nil {
			return
		}
		in.Discard(int(size))
		if first&0xf == ping {
			c.Write([]byte{0x8a, 0x80, 0, 0, 0, 0})
		}
	}
}

// BenchmarkSessionsAtOnce has 500 clients connect and subscribe at once: ms/all
// is until the last one has its subscribed.
func BenchmarkSessionsAtOnce(b *testing.B) {
	fleet, err := benchtest.NewFleet(1, 181)
	if err != nil {
		b.Fatal(err)
	}
	broker, err := benchtest.Start(b.Context(), fleet, b.TempDir())
	if err != nil {
		b.Fatal(err)
	}
	for round := 0; b.Loop(); round++ {
		var opening errgroup.Group
		for i := range 500 {
			opening.Go(func() error {
				conn, err := openSession(b.Context(), broker.URL(), fmt.Sprintf("client-%d-%d", round, i), true, net.IPv4(127, 0, 1, byte(i)))
				if err == nil {
					conn.Close()
				}
				return err
			})
		}
		if err := opening.Wait(); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Milliseconds())/float64(b.N), "ms/all")
	if err := broker.Stop(); err != nil {
		b.Fatal(err)
	}
}

// sessionMemory returns how many bytes of live heap and of stacks each of so
// many sessions takes.
func sessionMemory(t testing.TB, count int, kind string) (heap, stack float64) {
	fleet, err := benchtest.NewFleet(1, 181)
	if err != nil {
		t.Fatal(err)
	}
	broker, err := benchtest.Start(t.Context(), fleet, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	all := make([]net.Conn, count)
	open := func(from, to int) { openSessions(t, broker.URL(), kind, all, from, to) }
	settled := func() (heap, stack float64) {
		h := brokertest.SettledHeap()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return float64(h), float64(m.StackInuse)
	}
	open(0, 100) // what the first ones make for all
	h, s := settled()
	open(100, count)
	h2, s2 := settled()
	for _, c := range all {
		c.Close()
	}
	if err := broker.Stop(); err != nil {
		t.Fatal(err)
	}
	return (h2 - h) / float64(count-100), (s2 - s) / float64(count-100)
}

// openSessions opens some of all, of a kind.
func openSessions(t testing.TB, url, kind string, all []net.Conn, from, to int) {
	var opening errgroup.Group
	opening.SetLimit(20)
	for i := from; i < to; i++ {
		opening.Go(func() (err error) {
			client := ""
			if kind != "anonymous" {
				client = fmt.Sprintf("client-%d", i)
			}
			all[i], err = openSession(t.Context(), url, client, kind == "subscribed", net.IPv4(127, 0, 1, byte(i)))
			return err
		})
	}
	if err := opening.Wait(); err != nil {
		t.Fatal(err)
	}
}

// openSession opens a session without anything that a client keeps beside its
// socket. It comes from an address of loopback, since one
// address may have only so many.
func openSession(ctx context.Context, url, client string, subscribe bool, from net.IP) (net.Conn, error) {
	host := strings.TrimPrefix(url, "http://")
	conn, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: from}}).DialContext(ctx, "tcp", host)
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(conn, "GET /ws HTTP/1.1\r\nHost: %s\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"+
		"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Protocol: callboard.v1\r\n\r\n", host)
	in := bufio.NewReaderSize(conn, 1024)
	answer, err := http.ReadResponse(in, nil)
	if err != nil {
		return nil, err
	}
	answer.Body.Close()
	said := []string{fmt.Sprintf(`{"op":"hello","client":%q}`, client)}
	if subscribe {
		said = append(said, `{"op":"subscribe","id":"near","condition":"laser.min < 0.25"}`)
	}
	for _, text := range said {
		frame := []byte{0x81, 0x80 | byte(len(text)), 0, 0, 0, 0} // masked with zeros
		if _, err := conn.Write(append(frame, text...)); err != nil {
			return nil, err
		}
	}
	for answers := 0; answers < len(said); { // a welcome, and a subscribed
		_, size, err := benchtest.FrameHeader(in)
		if err != nil {
			return nil, err
		}
		text := make([]byte, size)
		if _, err := io.ReadFull(in, text); err != nil {
			return nil, err
		}
		if bytes.Contains(text, []byte(`"op":"welcome"`)) || bytes.Contains(text, []byte(`"op":"subscribed"`)) {
			answers++
		}
	}
	return conn, nil
}
