package bench

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"callboard/bridge/benchtest"
	client "callboard/clients/go"
	"callboard/player"
	playerclient "callboard/player/client"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// watchers are the programs of bench direct.
type watchers struct {
	count   int
	near    float64 // m
	running sync.WaitGroup

	connections, up, bytes, messages, matches atomic.Int64
}

func (w *watchers) meters() []meter {
	return []meter{
		{"messages to each program", "1/s", func() float64 { return float64(w.messages.Load()) / float64(w.count) }},
		{"matches at each program", "1/s", func() float64 { return float64(w.matches.Load()) / float64(w.count) }},
		{"traffic of the programs", "kB/s", func() float64 { return float64(w.bytes.Load()) / 1e3 }},
		{"processor time of the programs", "cores", func() float64 { return processorTime().Seconds() }},
	}
}

// take handles the nearest range of a scan.
func (w *watchers) take(nearest float64) {
	if w.messages.Add(1); nearest < w.near {
		w.matches.Add(1)
	}
}

func (w *watchers) dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	w.connections.Add(1)
	return meteredConn{conn, &w.bytes}, nil
}

type meteredConn struct {
	net.Conn
	bytes *atomic.Int64
}

func (c meteredConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.bytes.Add(int64(n))
	return n, err
}

func (c meteredConn) Write(b []byte) (int, error) {
	c.bytes.Add(int64(len(b)))
	return c.Conn.Write(b)
}

// subscribe connects each program to a broker, until ctx ends.
func (w *watchers) subscribe(ctx context.Context, url, way string) error {
	sub := client.Subscription{ID: "near", Condition: fmt.Sprintf("laser.min < %v", w.near)}
	if way != "scans" {
		sub.Select = map[string]string{"min": "laser.min"}
	}
	if way == "change" {
		sub.Trigger = protocol.TriggerChange
	}
	for range w.count {
		c, err := client.Dial(ctx, client.Config{Brokers: []string{"ws" + strings.TrimPrefix(url, "http") + "/ws"}, Dial: w.dial, Handle: w.notified, AllowLate: true})
		if err != nil {
			return err
		}
		w.running.Go(func() {
			<-ctx.Done()
			c.Close()
		})
		if _, err := c.Subscribe(ctx, sub); err != nil {
			return err
		}
	}
	return nil
}

func (w *watchers) notified(e client.Event) {
	n, ok := e.(*client.Notification)
	if !ok {
		return
	}
	if scan, ok := n.Laser(); ok {
		w.take(scan.Min)
	} else if nearest, ok := n.Values("near")["min"].(float64); ok {
		w.take(nearest)
	}
}

// readDirectly connects each program to every robot, until ctx ends. It opens only the scanner.
func (w *watchers) readDirectly(ctx context.Context, players []string, scanner player.Interface) error {
	for _, address := range slices.Repeat(players, w.count) {
		isScanner := func(a player.Addr) bool { return a.Interf == scanner && a.Index == 0 }
		c, err := playerclient.New(playerclient.Config{
			Address: address, Open: isScanner, Twin: isScanner, Handler: scanReader{w}, Holding: func() bool { return false },
			Dial: func(ctx context.Context, address string) (net.Conn, error) { return w.dial(ctx, "tcp", address) },
		})
		if err != nil {
			return err
		}
		w.running.Go(func() { _ = c.Run(ctx) }) // it ends only with ctx
	}
	return benchtest.Until(ctx, "all programs read all robots", func() (bool, error) { return int(w.up.Load()) >= len(players)*w.count, nil })
}

// scanReader is the handler of a direct connection.
type scanReader struct{ *watchers }

func (r scanReader) Message(_ player.Header, payload any) {
	if scan, ok := payload.(*iface.LaserData); ok && len(scan.Ranges) > 0 {
		r.take(nearest(scan.Ranges))
	}
	if scan, ok := payload.(*iface.RangerDataRange); ok && len(scan.Ranges) > 0 {
		r.take(nearest(scan.Ranges))
	}
}

func (r scanReader) Up([]playerclient.Device)  { r.up.Add(1) }
func (scanReader) Changed(playerclient.Device) {}
func (scanReader) Round()                      {}
func (scanReader) Overflow(uint64)             {}
func (scanReader) Down(error)                  {}
