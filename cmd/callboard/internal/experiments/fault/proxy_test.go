package fault

import (
	"bufio"
	"context"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"

	"callboard/player"
	"callboard/player/iface"
)

// Faults that only the proxy has. The last three affect the link, whatever their device.
const (
	emptyScans Kind = "empty"
	zeroScans  Kind = "zero"
	throttle   Kind = "throttle"   // the link to the broker carries only a share of its traffic
	stall      Kind = "stall"      // it carries nothing, and then its backlog
	disconnect Kind = "disconnect" // it is closed, once
)

// proxy is a faulty link between a broker and a Player server. Commands pass at once.
// The server's messages drive it, so it needs no timer.
type proxy struct {
	liveCase
	listener     net.Listener
	server       string
	now          func() float64 // the time of the faults
	disconnected atomic.Bool
	connections  atomic.Int32
}

func (p *proxy) run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	context.AfterFunc(ctx, func() { p.listener.Close() })
	for {
		broker, err := p.listener.Accept()
		if err != nil {
			return err
		}
		robot, err := net.Dial("tcp", p.server)
		if err != nil {
			broker.Close()
			return err
		}
		p.connections.Add(1)
		running.Go(func() {
			defer robot.Close()
			io.Copy(robot, broker)
		})
		running.Go(func() {
			defer broker.Close()
			p.forward(broker, bufio.NewReader(robot))
		})
	}
}

func (p *proxy) active(kind Kind) bool { return NewInjector(p.faults).active(kind, p.now()) }

// forward passes the server's messages on until either side closes.
func (p *proxy) forward(broker io.Writer, robot io.Reader) {
	if _, err := io.CopyN(broker, robot, player.BannerSize); err != nil {
		return
	}
	injectors := map[stream]*Injector{}
	var backlog []byte
	for {
		message, err := readMessage(robot)
		if err != nil || p.active(disconnect) && !p.disconnected.Swap(true) {
			return
		}
		sent := p.applySensorFaults(message, injectors)
		backlog = append(backlog, sent...)
		due := len(backlog)
		if p.active(stall) {
			continue
		} else if p.active(throttle) {
			due = int(p.share * float64(len(sent)))
		}
		if _, err := broker.Write(backlog[:due]); err != nil {
			return
		}
		backlog = backlog[due:]
	}
}

func readMessage(in io.Reader) (m player.Message, err error) {
	head := make([]byte, player.HeaderSize)
	if _, err := io.ReadFull(in, head); err != nil {
		return m, err
	}
	m.Header = must(player.ParseHeader(head))
	m.Body = make([]byte, m.Header.Size)
	_, err = io.ReadFull(in, m.Body)
	return m, err
}

type stream struct {
	device  player.Addr
	subtype uint8
}

// applySensorFaults returns the bytes that a faulty robot sends in place of a message.
func (p *proxy) applySensorFaults(m player.Message, injectors map[stream]*Injector) (sent []byte) {
	h := m.Header
	known, ok := iface.Lookup(h.Interf, h.Type, h.Subtype)
	if !ok || h.Type != player.Data || iface.IsAnnotation(h) {
		return append(h.Append(nil), m.Body...)
	}
	key := stream{h.Addr, h.Subtype}
	if injectors[key] == nil {
		injectors[key] = NewInjector(slices.DeleteFunc(slices.Clone(p.faults), func(f Fault) bool { return !f.MatchesDevice(h.Addr) }))
	}
	injector := injectors[key]
	reading := player.Reading{Time: h.Timestamp, Payload: known.New()}
	must(0, known.Decode(m.Body, reading.Payload))
	if h.Interf == player.InterfaceRanger {
		reading.Time += p.laserOffset
	}
	now := p.now()
	if scan, ok := reading.Payload.(*iface.RangerDataRange); ok {
		if injector.active(emptyScans, now) {
			scan.Ranges = nil
		} else if injector.active(zeroScans, now) {
			clear(scan.Ranges)
		}
	}
	for _, delivered := range must(injector.Apply(now, []player.Reading{reading})) {
		h.Timestamp = delivered.Time
		sent = must(iface.AppendMessage(sent, h, delivered.Payload))
	}
	return sent
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
