package bench

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"callboard/bridge/benchtest"
	"callboard/cmd/callboard/internal/demo/pairprocess"
	"callboard/player"
	"callboard/player/client"
)

// The addresses that go from side to side: the pair's, and keepalived's.
const (
	virtualHost    = "10.213.0.100"
	keepalivedHost = "10.213.0.101"
)

// address unplugs the active side under programs that know only the virtual address: one of
// the Go library, which sends acknowledgements, and a Player program, which only listens.
func (r *pairRig) address(ctx context.Context, v Values) error {
	var dialer net.Dialer
	program, err := pairprocess.NewProgramAt(ctx, virtualHost+":8800", "virtual", 1, everyReading)
	if err != nil {
		return err
	}
	r.programs = append(r.programs, program)
	gateway := &playerProgram{}
	session, err := client.New(client.Config{Address: virtualHost + ":7000", Handler: gateway})
	if err != nil {
		return err
	}
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	running.Go(func() { _ = session.Run(ctx) }) // until ctx ends
	names := []string{"a new connection", "a program", "a Player program", "a new connection by keepalived"}
	_, lacks := exec.LookPath("keepalived")
	if lacks != nil {
		names = names[:3]
	}
	answers := func(host string) bool {
		ctx, cancel := context.WithTimeout(ctx, 4*time.Millisecond)
		defer cancel()
		conn, err := dialer.DialContext(ctx, "tcp", host+":8800")
		return err == nil && conn.Close() == nil
	}
	gaps := make([][]time.Duration, len(names))
	for len(gaps[0]) < v.Int("runs") {
		active, err := r.whole(ctx)
		if err != nil {
			return err
		}
		stop := func() {}
		if lacks == nil {
			if stop, err = r.keepalived(ctx, active); err != nil {
				return err
			}
		}
		err = benchtest.Until(ctx, "the addresses answer", func() (bool, error) {
			return gateway.served.Load() > 0 && (lacks != nil || answers(keepalivedHost)), nil
		})
		still, lapse := r.whole(ctx) // keepalived takes seconds, in which the sides may have changed
		attached, served := program.Now().Attached, gateway.served.Load()
		back := []func() bool{
			func() bool { return answers(virtualHost) },
			func() bool { return program.Now().Attached > attached },
			func() bool { return gateway.served.Load() > served },
			func() bool { return answers(keepalivedHost) },
		}
		if err = errors.Join(err, lapse); err == nil && still == active {
			err = timeUnplugged(ctx, r.Sides[active], names, back, gaps)
		}
		if stop(); err != nil {
			return err
		}
	}
	for i, name := range names {
		r.quantiles(name, gaps[i])
	}
	return r.judge(ctx)
}

// timeUnplugged unplugs a side, and adds to each of gaps how long it takes until back says so.
func timeUnplugged(ctx context.Context, s *pairprocess.Side, names []string, back []func() bool, gaps [][]time.Duration) error {
	if err := unplugged(s, true); err != nil {
		return err
	}
	began, errs := time.Now(), make([]error, len(gaps))
	var waiting sync.WaitGroup
	for i := range gaps {
		waiting.Go(func() {
			errs[i] = benchtest.Until(ctx, names[i]+" finds the other side", func() (bool, error) { return back[i](), nil })
			gaps[i] = append(gaps[i], time.Since(began))
		})
	}
	waiting.Wait()
	return errors.Join(append(errs, unplugged(s, false))...)
}

// keepalived runs it with its defaults on both machines, so that the active's is master.
func (r *pairRig) keepalived(ctx context.Context, active int) (stop func(), err error) {
	var all []*exec.Cmd
	stop = func() {
		for _, c := range all {
			_ = c.Process.Signal(syscall.SIGTERM) // it has ended
			_ = c.Wait()
		}
	}
	for i, priority := range []int{200, 100} {
		s := r.Sides[active^i]
		file := filepath.Join(r.dir, "keepalived-"+s.Name)
		text := fmt.Sprintf("vrrp_instance pair {\ninterface %s\nvirtual_router_id 1\npriority %d\nvirtual_ipaddress {\n%s/24\n}\n}\n", outer, priority, keepalivedHost)
		c := exec.Command("ip", "netns", "exec", s.Name, "keepalived", "--dont-fork", "--vrrp", "-f", file, "-p", file+".pid", "-r", file+".vrrp")
		if err = errors.Join(ctx.Err(), os.WriteFile(file, []byte(text), 0o600)); err == nil {
			err = c.Start()
		}
		if err != nil {
			stop()
			return nil, err
		}
		all = append(all, c)
	}
	return stop, nil
}

// playerProgram counts its sessions that have brought a reading.
type playerProgram struct {
	sessions int64
	served   atomic.Int64 // the newest such
}

func (p *playerProgram) Up([]client.Device)         { p.sessions++ }
func (p *playerProgram) Message(player.Header, any) { p.served.Store(p.sessions) }
func (*playerProgram) Changed(client.Device)        {}
func (*playerProgram) Round()                       {}
func (*playerProgram) Overflow(uint64)              {}
func (*playerProgram) Down(error)                   {}
