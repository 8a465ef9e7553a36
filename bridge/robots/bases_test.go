package robots_test

import (
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/robots"
	"callboard/internal/testing/plannertest"
	"callboard/player/server"
	"callboard/subscribe"
)

// renamedAvoider gives position2d:1 another driver's name.
type renamedAvoider struct {
	*plannertest.Robot
	driver string
}

func (r renamedAvoider) Devices() []server.DeviceInfo {
	devices := r.Robot.Devices()
	devices[2].Driver = r.driver
	return devices
}

func TestSeveralBasesWarn(t *testing.T) {
	for driver, want := range map[string]int32{"base": 1, "vfh": 0, "amcl": 0} {
		synctest.Test(t, func(t *testing.T) {
			pipe := server.NewPipeListener("robot", 1<<16)
			s, err := server.New(server.Config{Listener: pipe, Drivers: []server.Driver{renamedAvoider{&plannertest.Robot{}, driver}}})
			if err != nil {
				t.Fatal(err)
			}
			var warnings atomic.Int32
			matcher, _ := subscribe.New(subscribe.Config{})
			broker, err := robots.New(robots.Config{
				Servers: []robots.Server{{Address: "robot", Robot: "r0", Dial: pipe.Dial}}, Matcher: matcher, Sink: ignore{},
				Logger: slog.New(slog.NewTextHandler(logLines{"several bases": &warnings}, nil)),
			})
			if err != nil {
				t.Fatal(err)
			}
			var running sync.WaitGroup
			t.Cleanup(running.Wait)
			running.Go(func() { _ = s.Run(t.Context()) })
			running.Go(func() { _ = broker.Run(t.Context()) })
			<-time.After(5 * time.Second)
			if got := warnings.Load(); got != want {
				t.Errorf("%s: %d warnings, want %d", driver, got, want)
			}
		})
	}
}
