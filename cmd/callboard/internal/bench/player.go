package bench

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"time"
)

func playerServer() Workload {
	return Workload{
		Name: "player", Summary: "Player server, client, gateway and codec under load",
		About: `Measures Callboard as a Player server and client. The server runs in its own
process and sends laser scans of 361 beams with intensities (1,884 bytes). With
--real, the same run also measures a real Player server with the dummy driver.

  push        --clients clients in PUSH mode at --rate scans/s
  saturation  twice as many clients, at a rate that the server cannot sustain;
              a starved client receives less than half of the mean
  pull        one reader that pulls as Player's own clients do, at 100 scans/s
  client      Callboard's client in PULL mode, at 100 scans/s
  sessions    CPU time of --sessions client sessions at 10 scans/s each
  gateway     allocation and CPU time per reading through the gateway
  codec       time to decode and encode a scan, relative to a specialized loop`,
		Examples: []string{
			"callboard bench player",
			"callboard bench player --real ./player.sh --duration 5s --json",
		},
		Parameters: []Parameter{
			{"duration", "`TIME` to measure each case", 3 * time.Second},
			{"clients", "`N` clients in the push case", 50},
			{"rate", "`N` scans per second in the push case", 1000},
			{"sessions", "`N` sessions in the sessions case", 1000},
			{"real", "`PROGRAM` that starts Player, given a loopback port and a configuration file, as in exec player -p $1 $2", ""},
			{"serve", "act as the measured server: send `N` scans per second until stdin closes", 0},
		},
		Run: runPlayer,
	}
}

func runPlayer(ctx context.Context, v Values, report func(Result)) error {
	if rate := v.Int("serve"); rate > 0 {
		return serveScans(ctx, rate)
	}
	b := &playerBench{v: v, report: report, subjects: []subject{{"callboard", startOwn}}}
	if name := v.Text("real"); name != "" {
		program, err := findProgram("real", name)
		if err != nil {
			return err
		}
		b.subjects = append(b.subjects, subject{"real", func(ctx context.Context, rate int) (*scanServer, error) {
			return startReal(ctx, program, rate)
		}})
	}
	for _, run := range []func(context.Context, subject) error{b.push, b.saturation, b.pull, b.client} {
		for _, s := range b.subjects {
			if err := run(ctx, s); err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
		}
	}
	if err := b.sessions(ctx); err != nil {
		return err
	}
	if err := b.gateway(ctx); err != nil {
		return fmt.Errorf("gateway: %w", err)
	}
	return b.codec()
}

// subject is a Player server that is measured.
type subject struct {
	name  string
	start func(ctx context.Context, rate int) (*scanServer, error)
}

type playerBench struct {
	v        Values
	report   func(Result)
	subjects []subject
}

func (b *playerBench) tell(c, metric string, value float64, unit string) {
	b.report(Result{Case: c, Metric: metric, Value: value, Unit: unit})
}

// with starts a server and its readers, and measures for the duration.
func (b *playerBench) with(ctx context.Context, s subject, rate, readers int, mode uint8) (served, error) {
	server, err := s.start(ctx, rate)
	if err != nil {
		return served{}, err
	}
	l, err := measure(ctx, server, readers, mode, b.v.Duration("duration"))
	return l, errors.Join(err, server.stop())
}

func (b *playerBench) push(ctx context.Context, s subject) error {
	clients, rate := b.v.Int("clients"), b.v.Int("rate")
	l, err := b.with(ctx, s, rate, clients, pushMode)
	if err != nil {
		return err
	}
	name := "push/" + s.name
	b.tell(name, "messages", l.rate, "1/s")
	b.tell(name, "cpu", 100*l.cpu, "%")
	b.tell(name, "cpu per 1000 messages", 1e6*l.cpu/l.rate, "ms")
	return nil
}

func (b *playerBench) saturation(ctx context.Context, s subject) error {
	clients := 2 * b.v.Int("clients")
	l, err := b.with(ctx, s, saturating, clients, pushMode)
	if err != nil {
		return err
	}
	name := "saturation/" + s.name
	b.tell(name, "messages", l.rate, "1/s")
	b.tell(name, "cpu", 100*l.cpu, "%")
	b.tell(name, "least of a client", l.least, "1/s")
	b.tell(name, "starved", float64(l.starved), "clients")
	return nil
}

func (b *playerBench) pull(ctx context.Context, s subject) error {
	l, err := b.with(ctx, s, 100, 1, pullMode)
	if err != nil {
		return err
	}
	b.tell("pull/"+s.name, "messages", l.rate, "1/s")
	b.tell("pull/"+s.name, "rounds", l.rounds, "1/s")
	return nil
}

func (b *playerBench) client(ctx context.Context, s subject) error {
	server, err := s.start(ctx, 100)
	if err != nil {
		return err
	}
	rate, rounds, err := pullSession(ctx, server.address, b.v.Duration("duration"))
	b.tell("client/"+s.name, "messages", rate, "1/s")
	b.tell("client/"+s.name, "rounds", rounds, "1/s")
	return errors.Join(err, server.stop())
}

func (b *playerBench) sessions(ctx context.Context) error {
	server, err := startOwn(ctx, 10)
	if err != nil {
		return err
	}
	n := b.v.Int("sessions")
	runtime.GC()
	rate, cpu, err := manySessions(ctx, server.address, n, b.v.Duration("duration"))
	b.tell("sessions", "sessions", float64(n), "")
	b.tell("sessions", "messages", rate, "1/s")
	b.tell("sessions", "cpu", 100*cpu, "%")
	return errors.Join(err, server.stop())
}
