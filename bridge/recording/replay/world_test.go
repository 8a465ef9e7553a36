package replay_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/recording/replay"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/server"
)

// watchedPort is a port under another driver name, which counts the requests to its log device.
type watchedPort struct {
	*replay.Port
	driver          string
	requests, opens atomic.Int32
}

func (p *watchedPort) Devices() (all []server.DeviceInfo) {
	for _, d := range p.Port.Devices() {
		d.Driver = p.driver
		all = append(all, d)
	}
	return all
}

func (p *watchedPort) Open(a player.Addr) error {
	p.opens.Add(1)
	return p.Port.Open(a)
}

func (p *watchedPort) Handle(c *server.Call) {
	if c.Header.Interf == player.InterfaceLog {
		p.requests.Add(1)
	}
	p.Port.Handle(c)
}

func TestOnlyAReplayIsAskedForItsWorld(t *testing.T) {
	for name, c := range map[string]struct {
		version, driver, world string
		requests, opens        int32
	}{
		"replay":                     {driver: "readlog", world: "hall", requests: 1},
		"real Player":                {version: "3.1.0", driver: "readlog", opens: 1},
		"gateway to a logging robot": {driver: "writelog", opens: 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				check := func(err error) {
					if err != nil {
						t.Fatal(err)
					}
				}
				recording := source(t, "hall.log", logText(t, at{6665, 1}))
				recording.Survey.Robots[0].World = "hall"
				r, err := replay.New(replay.Config{Sources: []replay.Source{recording}})
				check(err)
				port := &watchedPort{Port: r.Ports()[0], driver: c.driver}
				pipe := server.NewPipeListener("6665", 4096)
				s, err := server.New(server.Config{Listener: pipe, Drivers: []server.Driver{port}, Port: 6665, Version: c.version})
				check(err)
				world := "not reported"
				acceptUnnamed := func(named string) bool {
					world = named
					return named == ""
				}
				connection, err := client.New(client.Config{Address: "replay", Dial: pipe.Dial, AcceptWorld: acceptUnnamed, Handler: &reader{t: t, up: make(chan struct{})}})
				check(err)
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				var running sync.WaitGroup
				running.Go(func() { s.Run(ctx) })
				running.Go(func() { connection.Run(ctx) })
				running.Wait()
				if world != c.world || port.requests.Load() != c.requests || port.opens.Load() != c.opens {
					t.Errorf("got world %q, %d requests and %d opens; want %+v", world, port.requests.Load(), port.opens.Load(), c)
				}
			})
		})
	}
}
