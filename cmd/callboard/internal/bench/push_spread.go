package bench

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"os"
	"path/filepath"
	"time"

	"callboard/bridge/benchtest"
	"callboard/internal/concurrent"
	"callboard/internal/tempdir"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// spreadBroker is a process that takes the load of the robots part over TCP.
type spreadBroker struct {
	pid     int
	publish func(robot int, near bool) error
	stop    func() error
}

// runSpread measures each program, and then mosquitto. They take turns, because one load needs half a core.
func runSpread(ctx context.Context, v Values, report func(Result)) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	return measureSpread(ctx, v, self, report)
}

func measureSpread(ctx context.Context, v Values, self string, report func(Result)) error {
	dir, removeDir, err := tempdir.Make("", "bench")
	if err != nil {
		return err
	}
	defer removeDir()
	if _, err := readUsage(os.Getpid()); err != nil {
		report(Result{Case: "spread (needs Linux)", Metric: "readings sent", Value: 0, Unit: "1"})
		return nil
	}
	time0 := clock{time.Now()}
	for i, program := range append([]string{self}, filepath.SplitList(v.Text("against"))...) {
		all := &measured{name: program}
		if i == 0 {
			all.name = "callboard"
		}
		b, err := startSpread(ctx, v, program, filepath.Join(dir, fmt.Sprint(i)), time0, &all.delays)
		if err == nil {
			err = errors.Join(b.measure(ctx, v, all, report), b.stop())
		}
		if err != nil {
			return fmt.Errorf("%s: %w", all.name, err)
		}
	}
	if findMosquitto() == "" {
		report(Result{Case: "mosquitto (not found)", Metric: "readings sent", Value: 0, Unit: "1"})
		return nil
	}
	all := &measured{name: "mosquitto"}
	b, err := startSpreadMosquitto(ctx, v, dir, time0, &all.delays)
	if err != nil {
		return err
	}
	return errors.Join(b.measure(ctx, v, all, report), b.stop())
}

// load sends readings evenly for a time, and waits for their notifications. It returns the number of readings.
func (b *spreadBroker) load(ctx context.Context, v Values, length time.Duration, to *measured) (sent int, err error) {
	robots := v.Int("robots")
	perSecond := v.Float("rate") * float64(robots)
	total := max(1, int(perSecond*length.Seconds()))
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	matching := 0
	for began := time.Now(); sent < total; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return sent, ctx.Err()
		}
		for due := min(total, int(time.Since(began).Seconds()*perSecond)+1); sent < due; sent++ {
			robot := sent % robots
			isNear := (robot+sent/robots)%oneIn == 0
			if isNear {
				matching++
			}
			if err := b.publish(robot, isNear); err != nil {
				return sent, err
			}
		}
	}
	return sent, await(ctx, []*measured{to}, matching)
}

func (b *spreadBroker) measure(ctx context.Context, v Values, all *measured, report func(Result)) error {
	const warmUp = 2 * time.Second
	if _, err := b.load(ctx, v, min(warmUp, v.Duration("robots-time")), all); err != nil {
		return err
	}
	all.forget()
	before, err := readUsage(b.pid)
	if err != nil {
		return err
	}
	sent, err := b.load(ctx, v, v.Duration("robots-time"), all)
	if err != nil {
		return err
	}
	after, err := readUsage(b.pid)
	if err != nil {
		return err
	}
	for _, r := range []Result{
		{Metric: "CPU time per reading", Value: (after.cpu - before.cpu).Seconds() * 1e6 / float64(sent), Unit: "us"},
		{Metric: "wake-ups per reading", Value: float64(after.wakeUps-before.wakeUps) / float64(sent), Unit: "1"},
		{Metric: "notifications received", Value: float64(all.count()), Unit: "1"},
		{Metric: "latency p50", Value: all.quantile(0.5, false).Seconds() * 1e6, Unit: "us"},
		{Metric: "latency p99", Value: all.quantile(0.99, false).Seconds() * 1e6, Unit: "us"},
	} {
		r.Case = fmt.Sprintf("%s, %d robots over TCP", all.name, v.Int("robots"))
		report(r)
	}
	return nil
}

// directListener lets one thread write the readings of all robots, which costs the sender little.
type directListener struct {
	net.Listener
	newest concurrent.Pointer[net.Conn]
}

func (l *directListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err == nil {
		l.newest.Store(&conn)
	}
	return conn, err
}

// spreadScans returns the bodies of a far and a near scan.
func spreadScans(beams int) (bodies map[bool][]byte, err error) {
	bodies = map[bool][]byte{}
	for near, least := range map[bool]float64{false: 5, true: 0.5} {
		d := iface.LaserData{MinAngle: -math.Pi / 2, MaxAngle: math.Pi / 2, MaxRange: 8}
		for i := range beams {
			d.Ranges = append(d.Ranges, float32(least+1+math.Sin(float64(i)/7)))
		}
		if bodies[near], err = iface.Append(nil, &d); err != nil {
			return nil, err
		}
	}
	return bodies, nil
}

func startSpread(ctx context.Context, v Values, program, dir string, time0 clock, to *delays) (_ *spreadBroker, err error) {
	bodies, err := spreadScans(v.Int("beams"))
	if err != nil {
		return nil, err
	}
	var listeners []*directListener
	fleet, err := benchtest.NewFleetOn(v.Int("robots"), v.Int("beams"), func(robot int) (net.Listener, error) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		listeners = append(listeners, &directListener{Listener: l})
		return listeners[robot], err
	})
	if err != nil {
		return nil, err
	}
	running, cancel := context.WithCancel(ctx)
	s := &callboard{fleet: fleet, cancel: cancel, fleets: make(chan error, 1)}
	go func() { s.fleets <- fleet.Run(running) }()
	defer func() {
		if err != nil {
			err = errors.Join(err, s.stop())
		}
	}()
	args, err := serveArguments(dir, fleet.Addresses())
	if err != nil {
		return nil, err
	}
	url, process, err := startBuild(program, args...)
	if err != nil {
		return nil, err
	}
	s.broker = func() error { return terminate(process) }
	if err := benchtest.Up(ctx, url, fleet.Len()); err != nil {
		return nil, err
	}
	var conn net.Conn
	dial := func(ctx context.Context, network, address string) (_ net.Conn, err error) {
		conn, err = benchtest.DialStamped(ctx, network, address)
		return conn, err
	}
	id := ""
	if v.Switch("lasting") {
		id = "subscriber"
	}
	one, err := benchtest.Attach(ctx, url, id, dial, func(text []byte) { to.take(time0, conn, text) })
	if err != nil {
		return nil, err
	}
	s.all = append(s.all, one)
	if err := one.Subscribe(ctx, protocol.Subscription{ID: "near", Condition: benchtest.Near}); err != nil {
		return nil, err
	}
	var message []byte
	publish := func(robot int, near bool) error {
		conn := *listeners[robot].newest.Load()
		if err := conn.SetWriteDeadline(time.Time{}); err != nil { // of the server's last reply
			return err
		}
		h := player.Header{Addr: player.Addr{Interf: player.InterfaceLaser}, Type: player.Data, Subtype: iface.DataLaserScan, Timestamp: time0.seconds(), Size: uint32(len(bodies[near]))}
		message = append(h.Append(message[:0]), bodies[near]...)
		_, err := conn.Write(message)
		return err
	}
	return &spreadBroker{pid: process.Process.Pid, publish: publish, stop: s.stop}, nil
}

// startSpreadMosquitto has the robots do the matching: a near scan goes to the subscriber's topic, as
// long as a notification, and a far one to a topic without subscribers.
func startSpreadMosquitto(ctx context.Context, v Values, dir string, time0 clock, to *delays) (*spreadBroker, error) {
	template := fmt.Appendf(nil, `{"time":0,%*s`, 19*v.Int("beams"), "")
	r, err := newMosquitto(ctx, crowding{v.Int("robots"), 1, v.Int("beams")}, findMosquitto(), dir, true, template, time0, to)
	if err != nil {
		return nil, err
	}
	far := make([]byte, player.HeaderSize+4*v.Int("beams")+36)
	var text []byte
	publish := func(robot int, near bool) error {
		p := r.publishers[robot]
		if !near {
			return p.client.publish("far", far)
		}
		text = r.template.appendMessage(text[:0], time0)
		return p.client.publish(p.topic, text)
	}
	return &spreadBroker{pid: r.broker.process.Process.Pid, publish: publish, stop: r.stop}, nil
}
