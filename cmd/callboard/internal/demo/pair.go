package demo

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/robots"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/demo/pairprocess"
	"callboard/sim"
	"callboard/subscribe/protocol"
)

// PairClients is the number of clients that count the readings from a pair.
const PairClients = 4

const (
	pairHeartbeat   = 50 * time.Millisecond // generous, because the simulation shares the CPU
	restartDelay    = 2 * time.Second       // before a killed side restarts
	failoverTimeout = 30 * time.Second      // for a failover, and for the pair to get back in sync
)

// Pair is an active broker, a standby and a witness in child processes, with clients.
type Pair struct {
	twins    *pairprocess.Twins
	programs []*pairprocess.Program
	observer *callboard.Client // lists the holds for wandering
}

// Failover describes the result of killing the active side once.
type Failover struct {
	Killed        time.Time
	From, To      string             // names of the sides
	Took          time.Duration      // until every client had its next reading
	Before, After pairprocess.Counts // summed over the clients
}

// StartPair starts the processes, with their data in dir, and connects the clients. The
// simulation must be running.
func StartPair(ctx context.Context, worlds []World, dir string, logger *slog.Logger) (*Pair, error) {
	w := worlds[0]
	players := allPlayers(worlds)
	t, err := pairprocess.Start(pairprocess.Config{
		Dir: dir, Players: players, Witness: true, Heartbeat: pairHeartbeat, More: w.zonesTOML() + modelsTOML(players),
		Log: func(line string) { logger.Debug(line) },
	})
	if err != nil {
		return nil, err
	}
	p := &Pair{twins: t}
	for i := range PairClients {
		one, err := t.NewProgram(ctx, fmt.Sprintf("program-%d", i+1), w.Model.Interval().Seconds(), protocol.Subscription{ID: "all", Condition: "position.time >= 0"}, nil)
		if err != nil {
			p.Close()
			return nil, err
		}
		p.programs = append(p.programs, one)
	}
	p.observer, err = callboard.Dial(ctx, callboard.Config{Brokers: t.URLs(), Anonymous: true, BackoffMax: restartDelay})
	if err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

// Restrain makes the world's wandering obey the pair's holds, until ctx ends.
func (p *Pair) Restrain(ctx context.Context, w World) error {
	var g *wandering
	begin := func(*sim.World) { g = newWandering(w, p.restrictions, false) }
	if err := w.Driver.Do(ctx, begin); err != nil {
		return err
	}
	return g.run(ctx)
}

// restrictions asks the active side for its holds. A pair has no rules.
func (p *Pair) restrictions(ctx context.Context) (map[string]robots.Restriction, error) {
	text, err := p.observer.List(ctx, "robots")
	if err != nil {
		return nil, err
	}
	var listed []struct {
		Robot string
		Hold  *protocol.Hold
	}
	if err := json.Unmarshal(text, &listed); err != nil {
		return nil, err
	}
	all := map[string]robots.Restriction{}
	for _, r := range listed {
		all[r.Robot] = robots.Restriction{Held: r.Hold != nil}
	}
	return all, nil
}

// URLs returns the web UI and WebSocket addresses of side A, side B and the witness.
func (p *Pair) URLs() (pages, sockets []string) {
	for _, side := range p.twins.Sides {
		pages, sockets = append(pages, side.HTTP()), append(sockets, side.URL())
	}
	return pages, sockets
}

// Close disconnects the clients and kills the processes.
func (p *Pair) Close() {
	for _, one := range p.programs {
		one.Close()
	}
	if p.observer != nil {
		p.observer.Close()
	}
	_ = p.twins.Close() // killed processes exit with an error
}

// Run kills the active side at each interval and reports the failover, until ctx ends. A lost
// or duplicated reading is an error.
func (p *Pair) Run(ctx context.Context, every time.Duration, report func(Failover)) error {
	t, programs := p.twins, p.programs
	ticks := time.NewTicker(every)
	defer ticks.Stop()
	for {
		select {
		case <-ticks.C:
		case <-ctx.Done():
			return ctx.Err()
		}
		within, cancel := context.WithTimeout(ctx, failoverTimeout)
		active, err := t.Whole(within)
		cancel()
		if err != nil {
			return err
		}
		before := pairprocess.Sum(programs)
		lost, other := t.Sides[active], t.Sides[1-active]
		killed := time.Now()
		if err := lost.Kill(); err != nil {
			return err
		}
		within, cancel = context.WithTimeout(ctx, failoverTimeout)
		var longest time.Duration
		for _, one := range programs {
			took, err := one.GoesOn(within, other.URL(), killed)
			if err != nil {
				cancel()
				return err
			}
			longest = max(longest, took)
		}
		cancel()
		select {
		case <-time.After(restartDelay):
		case <-ctx.Done():
			return ctx.Err()
		}
		now := pairprocess.Sum(programs)
		report(Failover{Killed: killed, From: lost.Name, To: other.Name, Took: longest, Before: before, After: now})
		if now.Bad() > 0 {
			return fmt.Errorf("clients saw %d lost and %d duplicated readings out of %d; expected none", now.Lost, now.Doubled, now.Readings)
		}
		if err := lost.Start(); err != nil {
			return err
		}
	}
}

// modelsTOML returns the models of renamed robots for brokers in other processes.
func modelsTOML(players []config.Player) string {
	var text []byte
	for _, player := range players {
		for name, settings := range player.Settings {
			text = fmt.Appendf(text, "[robot.%q]\nmodel = %q\n", name, settings.Model)
		}
	}
	return string(text)
}

// zonesTOML returns the world's zones for brokers in other processes.
func (w World) zonesTOML() string {
	text := "[zones]\n"
	for name, polygon := range w.Zones {
		corners, _ := json.Marshal(polygon) // finite numbers
		text += fmt.Sprintf("%q = %s\n", name, corners)
	}
	return text
}
