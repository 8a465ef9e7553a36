package lan

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"slices"
	"sync"
	"time"

	"callboard/bridge/benchtest"
	"callboard/internal/sorting"

	"golang.org/x/sys/unix"
)

// How long the last message is waited for once it is sent, and peers to be ready.
const (
	lastUDP    = time.Second
	lastRepair = 20 * time.Second
	readyTime  = 2 * time.Minute
)

// process is a peer, seen from outside.
type process struct {
	*exec.Cmd
	input      io.WriteCloser
	said       chan struct{} // ready, then done; closed when its output has ended
	deliveries []byte        // known then
}

// run is one measurement.
type run struct {
	emulator
	system  System
	command []string
	peers   []*process // the sender first
}

// Measure sends a load by a system. command starts a peer: the program of BuildNORM, or
// for the other systems one that calls PeerIfAsked.
func Measure(ctx context.Context, system System, load Load, command ...string) (*Figures, error) {
	load.Slow, load.Bits = max(load.Slow, 1), cmp.Or(load.Bits, 1e9)
	begun := make(chan struct{})
	r := &run{emulator: emulator{load: load, begun: begun}, system: system, command: command}
	ctx, cancel := context.WithCancel(ctx)
	var emulating sync.WaitGroup
	stop := sync.OnceFunc(func() {
		cancel()
		emulating.Wait()
		for _, p := range r.peers {
			_ = p.Wait() // it was killed, or has said all
		}
		for _, fd := range r.devices {
			unix.Close(fd)
		}
	})
	defer stop()
	if err := r.start(ctx); err != nil {
		return nil, err
	}
	emulating.Go(func() { r.emulator.run(ctx) })
	if err := await(ctx, r.peers, readyTime); err != nil {
		return nil, fmt.Errorf("waiting for the peers of %s: %w", system, err)
	}
	close(begun)
	before := r.processor()
	if err := r.stream(ctx); err != nil {
		return nil, fmt.Errorf("sending by %s: %w", system, err)
	}
	f := &Figures{Processor: r.processor() - before, Rate: math.Inf(1)}
	for i, p := range r.peers[1:] {
		p.input.Close()
		for range p.said {
		}
		f.add(p.deliveries, load.Slow, load.Stall == 0 || i+1 < load.Members)
	}
	sorting.Sort(f.Delays)
	err := ctx.Err()
	stop()
	f.Wire = r.wire
	return f, err
}

// start starts the peers, which end with ctx.
func (r *run) start(ctx context.Context) (err error) {
	if r.load.Rate == 0 {
		return inNamespace(func() error {
			for err = bringUp(loopback, 0); err == nil && len(r.peers) <= r.load.Members; {
				err = r.startPeer(ctx, loopback)
			}
			return err
		})
	}
	for err == nil && len(r.peers) <= r.load.Members {
		err = inNamespace(func() error {
			fd, err := openTUN()
			if err != nil {
				return err
			}
			r.devices = append(r.devices, fd)
			if err := bringUp(tunDevice, len(r.peers)); err != nil {
				return err
			}
			return r.startPeer(ctx, tunDevice)
		})
	}
	return err
}

// startPeer starts the next peer in this namespace.
func (r *run) startPeer(ctx context.Context, device string) (err error) {
	l := &r.load
	role := role{r.system, len(r.peers), l.Members, l.Bytes, l.Messages, 0, l.Slow, l.Bits, device}
	if l.Rate > 0 {
		role.interval = int64(time.Second) * int64(l.Slow) / int64(l.Rate)
	}
	p := &process{Cmd: exec.CommandContext(ctx, r.command[0], r.command[1:]...), said: make(chan struct{}, 2)}
	p.Env, p.Stderr = append(os.Environ(), roleVariable+"="+role.String()), os.Stderr
	if p.input, err = p.StdinPipe(); err != nil {
		return err
	}
	out, err := p.StdoutPipe()
	if err != nil {
		return err
	}
	if err := p.Start(); err != nil {
		return err
	}
	r.peers = append(r.peers, p)
	go p.listen(bufio.NewReader(out))
	return nil
}

func (p *process) listen(out *bufio.Reader) {
	defer close(p.said)
	for {
		if line, err := out.ReadString('\n'); err != nil || line == "deliveries\n" {
			p.deliveries, _ = io.ReadAll(out) // what is missing counts as lost
			return
		}
		p.said <- struct{}{}
	}
}

// await waits until each peer has said its next word.
func await(ctx context.Context, peers []*process, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for _, p := range peers {
		select {
		case _, said := <-p.said:
			if !said {
				return cmp.Or(ctx.Err(), errors.New("a peer has exited"))
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// stream has the messages sent, and waits for the last, which may be lost.
func (r *run) stream(ctx context.Context) error {
	if stalled := r.peers[r.load.Members].Process; r.load.Stall > 0 {
		if err := stalled.Signal(unix.SIGSTOP); err != nil {
			return err
		}
		time.AfterFunc(r.load.Stall*time.Duration(r.load.Slow), func() { _ = stalled.Signal(unix.SIGCONT) })
	}
	if _, err := fmt.Fprintln(r.peers[0].input); err != nil {
		return err
	}
	if err := await(ctx, r.peers[:1], math.MaxInt64); err != nil {
		return err
	}
	patience := lastRepair
	if r.system == UDP {
		patience = lastUDP
	}
	if err := await(ctx, r.peers[1:], patience); !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	return nil
}

func (r *run) processor() (sum time.Duration) {
	for _, p := range r.peers {
		used, _ := benchtest.Processor(p.Process.Pid) // await tells of one that has ended
		sum += used
	}
	return sum
}

// add takes a member's deliveries in.
func (f *Figures) add(deliveries []byte, slow int, timed bool) {
	count, highest := len(deliveries)/deliverySize, int64(-1)
	var first, last int64
	for d := range slices.Chunk(deliveries[:count*deliverySize], deliverySize) {
		field := func(i int) int64 { return int64(binary.NativeEndian.Uint64(d[8*i:])) }
		number, sent, arrived := field(0), field(1), field(2)
		if number <= highest {
			f.Disordered++
		}
		if timed {
			f.Delays = append(f.Delays, time.Duration((arrived-sent)/int64(slow)))
		}
		highest, first, last = max(highest, number), cmp.Or(first, sent), arrived
	}
	f.Delivered += count
	f.Rate = min(f.Rate, float64(count*slow)/time.Duration(max(last-first, 1)).Seconds())
}
