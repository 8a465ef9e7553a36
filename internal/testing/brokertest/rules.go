package brokertest

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/benchtest"
	"callboard/bridge/config"
	"callboard/bridge/node"
	"callboard/bridge/robots"
	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

// AwaitRule waits until a rule has a state on r0, such as "blind limiting: no bumper"; "": none.
func AwaitRule(t *testing.T, url, rule, want string) (state robots.RuleState) {
	t.Helper()
	Until(t, fmt.Sprintf("rule %s is %q", rule, want), func() bool {
		all := APIList[node.Robot](t, url, "robots")
		r0 := slices.IndexFunc(all, func(r node.Robot) bool { return r.Robot.Robot == "r0" })
		if r0 < 0 {
			return false
		}
		i := slices.IndexFunc(all[r0].Rules, func(s robots.RuleState) bool { return s.Name == rule })
		if i < 0 {
			return want == ""
		}
		state = all[r0].Rules[i]
		got := state.State
		if state.Limiting {
			got += " limiting"
		}
		if state.Cause != "" {
			got += ": " + state.Cause
		}
		return got == want
	})
	return state
}

func Halting(name, when string) config.Rule {
	return config.Rule{Name: name, When: when, Limit: &config.Limit{Speed: new(0.0)}}
}

// ScanningBase is a base with a laser. It reports each velocity that it receives.
type ScanningBase struct {
	testing.TB
	Pub     server.Publisher
	Speeds  chan ReceivedSpeed
	Address string
}

type ReceivedSpeed struct {
	Speed float64
	At    time.Time
}

func (r *ScanningBase) Devices() []server.DeviceInfo {
	return []server.DeviceInfo{{Interf: player.InterfacePosition2D, Driver: "base"}, {Interf: player.InterfaceLaser, Driver: "base"}}
}
func (r *ScanningBase) Attach(pub server.Publisher) { r.Pub = pub }
func (*ScanningBase) Open(player.Addr) error        { return nil }
func (*ScanningBase) Close(player.Addr)             {}

func (r *ScanningBase) Handle(c *server.Call) {
	if v, ok := c.Payload.(*iface.Position2DCmdVel); ok {
		r.Speeds <- ReceivedSpeed{v.Vel.Px, time.Now()}
	} else {
		c.Nack(nil)
	}
}

func (r *ScanningBase) Must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

// keep runs a service until the test ends.
func (r *ScanningBase) keep(run func(context.Context) error) {
	var running sync.WaitGroup
	running.Go(func() { _ = run(r.Context()) })
	r.Cleanup(running.Wait)
}

func NewScanningBase(t testing.TB) *ScanningBase {
	r := &ScanningBase{TB: t, Speeds: make(chan ReceivedSpeed, 100)}
	l, err := rig.Of(t).Listen("127.0.0.1:0")
	r.Must(err)
	s, err := server.New(server.Config{Listener: l, Drivers: []server.Driver{r}})
	r.Must(err)
	r.keep(s.Run)
	r.Address = l.Addr().String()
	return r
}

// Sees publishes a scan of a wall at a distance, and returns when it did.
func (r *ScanningBase) Sees(distance float32) time.Time {
	scan := &iface.LaserData{MinAngle: -1.5, MaxAngle: 1.5, Resolution: 3.0 / 180, MaxRange: 8, Ranges: slices.Repeat([]float32{distance}, 181)}
	now := time.Now()
	r.Pub.Publish(player.Addr{Interf: player.InterfaceLaser}, iface.DataLaserScan, float64(now.UnixMicro())/1e6, scan)
	return now
}

// Gets requires the next velocity, and returns when it arrived.
func (r *ScanningBase) Gets(speed float64) time.Time {
	r.Helper()
	select {
	case got := <-r.Speeds:
		if got.Speed != speed {
			r.Fatalf("the robot got %v m/s, want %v", got.Speed, speed)
		}
		return got.At
	case <-time.After(Patience):
		r.Fatalf("the robot did not get %v m/s", speed)
		panic("unreachable")
	}
}

// Broker starts a broker, and does not wait for its robots.
func (r *ScanningBase) Broker(id string, change func(*config.Config)) *bridge.Bridge {
	c := config.Default()
	c.Broker.ID, c.Broker.Listen, c.Broker.Data = id, "127.0.0.1:0", r.TempDir()
	change(c)
	c.Complete()
	r.Must(c.Validate().Err())
	b, err := rig.Of(r).NewBridge(bridge.Config{Config: c})
	r.Must(err)
	r.keep(b.Run)
	return b
}

func (r *ScanningBase) Client(b *bridge.Bridge) *callboard.Client {
	ctx, cancel := context.WithTimeout(r.Context(), Patience)
	defer cancel()
	r.Must(benchtest.Until(ctx, "r0 is up", func() (bool, error) { return rig.Of(r).RobotsUp(b.URL()) >= 1, nil }))
	c, err := rig.Of(r).Connect(ctx, callboard.Config{Brokers: []string{b.URL()}})
	r.Must(err)
	r.Cleanup(c.Close)
	return c
}

func NearRule(forward float64) []config.Rule {
	return []config.Rule{{Name: "near", When: "laser.front < 0.8", Timeout: 600, Limit: &config.Limit{Forward: &forward}}}
}
