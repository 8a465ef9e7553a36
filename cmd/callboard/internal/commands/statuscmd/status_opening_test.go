package statuscmd

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/node"
	"callboard/bridge/robots"
	"callboard/player"
	"callboard/player/server"
	"callboard/subscribe"
)

// slowLaser is a driver whose laser opens when the channel is closed.
type slowLaser chan struct{}

func (slowLaser) Devices() []server.DeviceInfo {
	return []server.DeviceInfo{{Interf: player.InterfaceLaser, Driver: "sicklms200"}}
}

func (slowLaser) Attach(server.Publisher) {}

func (l slowLaser) Open(player.Addr) error { <-l; return nil }

func (slowLaser) Close(player.Addr) {}

func (slowLaser) Handle(c *server.Call) { c.Nack(nil) }

type discardingSink struct{}

func (discardingSink) Matched(string, *subscribe.Matched, time.Time) {}

func (discardingSink) Robot(robots.Event) {}

func (discardingSink) Failed(subscribe.Failure) {}

func TestStatusShowsOpeningDevices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		laser, pipe := make(slowLaser), server.NewPipeListener("lab", 1<<16)
		srv, err := server.New(server.Config{Listener: pipe, Drivers: []server.Driver{laser}})
		if err != nil {
			t.Fatal(err)
		}
		matcher, err := subscribe.New(subscribe.Config{})
		if err != nil {
			t.Fatal(err)
		}
		all, err := robots.New(robots.Config{Matcher: matcher, Sink: discardingSink{},
			Servers: []robots.Server{{Address: "lab:6665", Robot: "r", Dial: pipe.Dial, OpenTimeout: 2 * time.Minute}}})
		if err != nil {
			t.Fatal(err)
		}
		var running sync.WaitGroup
		t.Cleanup(running.Wait)
		running.Go(func() { _ = srv.Run(t.Context()) })
		running.Go(func() { _ = all.Run(t.Context()) })
		status := func() string {
			synctest.Wait()
			return fmt.Sprint(robotTable([]node.Robot{{Robot: all.List()[0]}}, time.Now()).Rows)
		}
		<-time.After(90 * time.Second)
		if got := status(); !strings.Contains(got, "laser:0 (opening for 1m") {
			t.Errorf("while opening: %s", got)
		}
		close(laser)
		if got := status(); !strings.Contains(got, "r up ") || strings.Contains(got, "opening") {
			t.Errorf("after opening: %s", got)
		}
	})
}
