package rules

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/robots"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// ruled is a broker with rules, whose puppets report every 20 ms with no client connected.
type ruled struct {
	*bridge.Bridge
	t       *testing.T
	config  *config.Config
	puppets *brokertest.Puppets
	x       [2]atomic.Int64 // m, of each robot
	dark    atomic.Bool     // the lasers send nothing
	lost    atomic.Bool     // the second robot sends nothing

	mu  sync.Mutex
	log bytes.Buffer
}

func (r *ruled) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.log.Write(p)
}

func newRuled(t *testing.T, rules ...config.Rule) *ruled {
	r := &ruled{t: t, puppets: brokertest.NewPuppets(t, "r0", "r1")}
	r.x[1].Store(10)
	r.config = brokertest.PatientConfig(t, "b", r.puppets.Player)
	r.config.Rules, r.config.Proximity.Lateness = rules, 0
	r.config.Complete()
	var err error
	if r.Bridge, err = rig.Of(t).NewBridge(bridge.Config{Config: r.config, Logger: slog.New(slog.NewTextHandler(r, nil))}); err != nil {
		t.Fatal(err)
	}
	rig.Of(t).Go(r.Bridge.Run)
	brokertest.AwaitPuppets(t, r.URL(), 2)
	rig.Of(t).Go(func(ctx context.Context) error {
		for began, ticks := time.Now(), time.Tick(20*time.Millisecond); ctx.Err() == nil; <-ticks {
			for i := range r.x {
				if i == 1 && r.lost.Load() {
					continue
				}
				moving := &iface.Position2DData{Pos: iface.Pose2D{Px: float64(r.x[i].Load())}, Vel: iface.Pose2D{Pa: 1}} // a parked robot would keep its pose
				r.puppets.Pub.Publish(player.Addr{Interf: player.InterfacePosition2D, Index: uint16(i)}, iface.DataPosition2DState, time.Since(began).Seconds(), moving)
				if !r.dark.Load() {
					r.puppets.Scan(i, time.Since(began).Seconds())
				}
			}
		}
		return nil
	})
	return r
}

func (r *ruled) await(rule, want string) robots.RuleState {
	r.t.Helper()
	return brokertest.AwaitRule(r.t, r.URL(), rule, want)
}

func (r *ruled) awaitLog(line string) {
	r.t.Helper()
	brokertest.Until(r.t, "the log has "+line, func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return strings.Contains(r.log.String(), line)
	})
}

func (r *ruled) reload(rules ...config.Rule) error {
	next := *r.config
	next.Rules = rules
	_, err := r.Reload(func() (*config.Config, error) { return &next, nil })
	return err
}

func TestRuleWithoutInput(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		ignoring := brokertest.Halting("ignoring", "laser.min < 0.5")
		ignoring.Blind = config.BlindIgnore
		r := newRuled(t, brokertest.Halting("scan", "laser.min < 0.5"), ignoring, brokertest.Halting("bump", "bumper.any"), brokertest.Halting("door", "custom.open == true"))
		r.await("scan", "clear")
		r.await("bump", "blind limiting: no bumper")
		r.awaitLog(`msg="rule is blind" rule=bump robot=r0 cause="no bumper" limiting=true`)
		r.dark.Store(true)
		r.await("scan", "blind limiting: laser:0 is silent")
		r.await("ignoring", "blind: laser:0 is silent")
		r.dark.Store(false)
		r.await("scan", "clear")
		r.await("door", "blind limiting: no custom device (nothing has published custom.open)")
		r.puppets.Stop()
		r.await("scan", "blind limiting: the robot is away")
	})
}

func TestRuleOnPublishedReading(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		hot := brokertest.Halting("hot", "custom.heat > 50")
		hot.Timeout = 3600
		r := newRuled(t, hot)
		c := brokertest.PlainHello(t, r.WebSocketURL())
		c.Heat("r0", 20)
		r.await("hot", "clear")
		c.Heat("r0", 80)
		r.await("hot", "active limiting")
		hot.Timeout = 0.05
		if err := r.reload(hot); err != nil {
			t.Fatal(err)
		}
		r.await("hot", "blind limiting: custom:0 is silent")
	})
}

func TestRuleAcrossRobots(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := newRuled(t, brokertest.Halting("near", "nearest.distance < 2"))
		r.await("near", "clear")
		c := brokertest.Attach(t, r.Bridge) // a client's demand for poses comes and goes
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "near", Condition: "nearest.distance < 1"})
		c.Close()
		r.x[1].Store(1)
		r.await("near", "active limiting")
		r.x[1].Store(10)
		r.await("near", "clear")
		r.lost.Store(true)
		r.await("near", "blind limiting: r1 cannot be placed")
	})
}

func TestBrokenRuleIsLoggedAndCounted(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := newRuled(t, config.Rule{Name: "home", When: "position.x > 5", Expect: "never", Robots: []string{"r0"}})
		for range 2 {
			r.x[0].Store(0)
			r.await("home", "clear")
			r.x[0].Store(6)
			r.await("home", "active")
		}
		r.awaitLog(`msg="rule broken" rule=home robot=r0`)
		if n, err := rig.Of(t).Metric(r.URL(), `callboard_rule_violations_total{rule="home",robot="r0"}`); n != 2 {
			t.Errorf("%v violations, %v; want 2", n, err)
		}
	})
}

func TestReloadRules(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := newRuled(t)
		must := func(rules ...config.Rule) {
			t.Helper()
			if err := r.reload(rules...); err != nil {
				t.Fatal(err)
			}
		}
		visited := brokertest.Halting("visited", "once(position.x > 5, 3600)")
		must(visited)
		r.x[0].Store(6)
		r.await("visited", "active limiting")
		r.x[0].Store(0)
		must(brokertest.Halting("dock", `inside("dock")`), visited)
		r.await("dock", "active limiting")
		if s := r.await("visited", "active limiting"); s.Count != 1 {
			t.Errorf("an unchanged rule became true %d times", s.Count)
		}
		if err := r.reload(brokertest.Halting("dock", `inside("nowhere")`)); err == nil || !strings.Contains(err.Error(), "rule[0].when") {
			t.Errorf("a bad rule: %v", err)
		}
		r.await("visited", "active limiting")
		must(brokertest.Halting("dock", `!inside("dock")`))
		r.await("dock", "clear")
		r.await("visited", "")
		must()
		r.await("dock", "")
	})
}
