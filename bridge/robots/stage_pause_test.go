package robots_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/robots"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

// pausable is a base that sends nothing while its server's clock stands.
type pausable struct {
	base
	paused atomic.Bool
	steps  atomic.Int64
}

func (p *pausable) clock() float64 { return float64(p.steps.Load()) / 10 }

func (p *pausable) Run(ctx context.Context) error {
	ticks := time.NewTicker(time.Second / 10)
	defer ticks.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticks.C:
		}
		if !p.paused.Load() {
			p.steps.Add(1)
			p.pub.Publish(player.Addr{Interf: player.InterfacePosition2D}, iface.DataPosition2DState, p.clock(), &iface.Position2DData{})
		}
	}
}

// Only the driver's name tells a paused Stage from a real robot whose clock has frozen.
func TestPausedStageBlindsNobody(t *testing.T) {
	for driver, isPause := range map[string]bool{"stage": true, "p2os": false} {
		synctest.Test(t, func(t *testing.T) {
			p := &pausable{base: base{has: []server.DeviceInfo{{Interf: player.InterfacePosition2D, Driver: driver}}}}
			pipe := server.NewPipeListener("base", 0)
			served, err := server.New(server.Config{Listener: pipe, Drivers: []server.Driver{p}, Clock: p.clock})
			if err != nil {
				t.Fatal(err)
			}
			r := newRuled(t, robots.Server{Address: "base", Dial: pipe.Dial, Robot: "r0"}, stallLimit)
			runUntilCleanup(t, served.Run)
			runUntilCleanup(t, r.Run)
			<-time.After(5 * time.Second)
			p.paused.Store(true)
			<-time.After(20 * time.Second)
			listed := r.List()[0]
			supply := r.Supplies()[0]
			subscribersSee := !supply.Away && !supply.Silent && !supply.Devices[0].Silent && !supply.Devices[0].Stale
			ruleSees := listed.Rules[0].State == robots.RuleClear
			if listed.Paused != isPause || subscribersSee != isPause || ruleSees != isPause {
				t.Errorf("%s: paused is %t, the rule is %s, and subscribers have %+v", driver, listed.Paused, listed.Rules[0].State, supply)
			}
		})
	}
}
