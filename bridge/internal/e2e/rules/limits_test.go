package bridge_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/benchtest"
	"callboard/bridge/config"
	"callboard/bridge/internal/rig"
	callboard "callboard/clients/go"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/subscribe/protocol"
)

// scanningBase is a base with a laser. It reports each velocity that it receives.
type scanningBase struct {
	testing.TB
	pub     server.Publisher
	began   time.Time
	speeds  chan receivedSpeed
	address string
}

type receivedSpeed struct {
	speed float64
	at    time.Time
}

func (r *scanningBase) Devices() []server.DeviceInfo {
	return []server.DeviceInfo{{Interf: player.InterfacePosition2D, Driver: "base"}, {Interf: player.InterfaceLaser, Driver: "base"}}
}
func (r *scanningBase) Attach(pub server.Publisher) { r.pub = pub }
func (*scanningBase) Open(player.Addr) error        { return nil }
func (*scanningBase) Close(player.Addr)             {}

func (r *scanningBase) Handle(c *server.Call) {
	if v, ok := c.Payload.(*iface.Position2DCmdVel); ok {
		r.speeds <- receivedSpeed{v.Vel.Px, time.Now()}
	} else {
		c.Nack(nil)
	}
}

func (r *scanningBase) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

// keep runs a service until the test ends.
func (r *scanningBase) keep(run func(context.Context) error) {
	var running sync.WaitGroup
	running.Go(func() { _ = run(r.Context()) })
	r.Cleanup(running.Wait)
}

func newScanningBase(t testing.TB) *scanningBase {
	r := &scanningBase{TB: t, began: time.Now(), speeds: make(chan receivedSpeed, 100)}
	l, err := rig.Of(t).Listen("127.0.0.1:0")
	r.must(err)
	s, err := server.New(server.Config{Listener: l, Drivers: []server.Driver{r}})
	r.must(err)
	r.keep(s.Run)
	r.address = l.Addr().String()
	return r
}

// sees publishes a scan of a wall at a distance, and returns when it did.
func (r *scanningBase) sees(distance float32) time.Time {
	scan := &iface.LaserData{MinAngle: -1.5, MaxAngle: 1.5, Resolution: 3.0 / 180, MaxRange: 8, Ranges: slices.Repeat([]float32{distance}, 181)}
	now := time.Now()
	r.pub.Publish(player.Addr{Interf: player.InterfaceLaser}, iface.DataLaserScan, now.Sub(r.began).Seconds(), scan)
	return now
}

// gets requires the next velocity, and returns when it arrived.
func (r *scanningBase) gets(speed float64) time.Time {
	r.Helper()
	select {
	case got := <-r.speeds:
		if got.speed != speed {
			r.Fatalf("the robot got %v m/s, want %v", got.speed, speed)
		}
		return got.at
	case <-time.After(patience):
		r.Fatalf("the robot did not get %v m/s", speed)
		panic("unreachable")
	}
}

// broker starts a broker, and does not wait for its robots.
func (r *scanningBase) broker(id string, change func(*config.Config)) *bridge.Bridge {
	c := config.Default()
	c.Broker.ID, c.Broker.Listen, c.Broker.Data = id, "127.0.0.1:0", r.TempDir()
	change(c)
	c.Complete()
	r.must(c.Validate().Err())
	b, err := rig.Of(r).NewBridge(bridge.Config{Config: c})
	r.must(err)
	r.keep(b.Run)
	return b
}

func (r *scanningBase) client(b *bridge.Bridge) *callboard.Client {
	ctx, cancel := context.WithTimeout(r.Context(), patience)
	defer cancel()
	r.must(benchtest.Until(ctx, "r0 is up", func() (bool, error) { return rig.Of(r).RobotsUp(b.URL()) >= 1, nil }))
	c, err := rig.Of(r).Connect(ctx, callboard.Config{Brokers: []string{b.URL()}})
	r.must(err)
	r.Cleanup(c.Close)
	return c
}

func nearRule(forward float64) []config.Rule {
	return []config.Rule{{Name: "near", When: "laser.front < 0.8", Timeout: 600, Limit: &config.Limit{Forward: &forward}}}
}

// TestLimitsOnEveryProtocol drives at 1 m/s, at the robot's broker and through another one.
func TestLimitsOnEveryProtocol(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := newScanningBase(t)
		links := map[string]string{"home": rig.Of(t).FreeAddress(), "far": rig.Of(t).FreeAddress()}
		link := func(c *config.Config, to string) {
			c.Broker.Links, c.Broker.Heartbeat, c.Registry.Broker = links[c.Broker.ID], 0.2, "home"
			c.Neighbours = []config.Neighbour{{ID: to, Address: links[to]}}
		}
		home := r.broker("home", func(c *config.Config) {
			link(c, "far")
			c.Players, c.Rules, c.Gateway.Listen = []config.Player{{Address: r.address, Robot: "r0"}}, nearRule(0.25), "127.0.0.1:0"
		})
		far := r.broker("far", func(c *config.Config) { link(c, "home") })
		r.gets(0) // the rule is blind, and the motion unknown

		clears := func() {
			until(t, "the limit ends", func() bool {
				r.sees(5) // the laser may not be open yet
				return sum(scrape(t, home), "callboard_rule_limiting") == 0
			})
		}

		// Each driver returns a function that sends the velocity, and checks the reply if it is limited.
		type driver func(*bridge.Bridge) (drive func(limited bool), leave func())
		keys := 0
		native := func(keyed bool) driver {
			return func(b *bridge.Bridge) (func(bool), func()) {
				c := r.client(b)
				return func(limited bool) {
					command := callboard.Command{Robot: "r0", Name: "velocity", Args: []any{1, 0, 0, 600}}
					if keys++; keyed {
						command.Key = fmt.Sprint("key", keys)
					}
					result, err := c.Command(t.Context(), command)
					if got := callboard.LimitedBy(result); err != nil || slices.Equal(got, []string{"near"}) != limited {
						t.Errorf("the result is %s (%v)", result, err)
					}
				}, c.Close
			}
		}
		for name, connect := range map[string]driver{
			"callboard.v1": native(false),
			"keyed":        native(true),
			"rosbridge": func(b *bridge.Bridge) (func(bool), func()) {
				p := speak(t, b, "/rosbridge", nil)
				p.say(`{"op":"set_level","level":"warning"}`)
				until(t, "the robot has topics", func() bool {
					topics, _ := p.answer("/rosapi/topics", "{}")
					return strings.Contains(fmt.Sprint(topics), "/odom")
				})
				return func(limited bool) {
					if p.say(`{"op":"publish","topic":"/cmd_vel","msg":{"linear":{"x":1}}}`); limited {
						p.hearsText(`"warning"`, "limited by rule near")
					}
				}, func() { p.Close() }
			},
			"foxglove": func(b *bridge.Bridge) (func(bool), func()) {
				v := watching(t, b, "/foxglove", nil)
				v.advertised("/odom")
				v.say(`{"op":"advertise","channels":[{"id":1,"topic":"/cmd_vel","encoding":"json","schemaName":"geometry_msgs/Twist"}]}`)
				return func(limited bool) {
					if v.send([]byte("\x01\x01\x00\x00\x00" + `{"linear":{"x":1},"angular":{}}`)); limited {
						v.hearsText(`"level":1`, "limited by rule near")
					}
				}, func() { v.Close() }
			},
			"gateway": func(b *bridge.Bridge) (func(bool), func()) {
				program, err := rig.Of(t).Dial(t.Context(), b.GatewayPorts()[0].Address)
				r.must(err)
				body, err := iface.Append(nil, &iface.Position2DCmdVel{Vel: iface.Pose2D{Px: 1}, State: 1})
				r.must(err)
				h := player.Header{Addr: player.Addr{Interf: player.InterfacePosition2D}, Type: player.Command, Subtype: iface.CmdPosition2DVel, Size: uint32(len(body))}
				return func(bool) {
					_, err := program.Write(append(h.Append(nil), body...))
					r.must(err)
				}, func() { program.Close() }
			},
		} {
			for at, b := range map[string]*bridge.Bridge{"home": home, "far": far} {
				if name == "gateway" && b == far {
					continue
				}
				clears()
				r.client(b)
				t.Log(name, "at", at)
				drive, leave := connect(b)
				drive(false)
				r.gets(1)
				r.sees(0.5)
				r.gets(0.25)
				drive(true)
				r.gets(0.25)
				clears()
				if name == "callboard.v1" || name == "keyed" {
					_, err := r.client(b).Command(t.Context(), callboard.Command{Robot: "r0", Name: "stop"})
					r.must(err)
				}
				leave()
				r.gets(0) // not 1: the end of the limit sent nothing
			}
		}
		r.sees(0.5)
		c := r.client(far)
		until(t, "the limit applies", func() bool { return sum(scrape(t, home), "callboard_rule_limiting") == 1 })
		_, err := c.Command(t.Context(), callboard.Command{Robot: "r0", Name: "goto", Args: []any{1, 0, 0}})
		if e, ok := err.(*callboard.Error); !ok || e.Code != protocol.Conflict || !strings.Contains(e.Message, `rule "near"`) {
			t.Errorf("goto returned %v", err)
		}
		metrics := scrape(t, home)
		if reduced, refused := sum(metrics, "callboard_rule_reductions_total"), sum(metrics, "callboard_rule_refusals_total"); reduced != 18 || refused != 1 {
			t.Errorf("counted %v reductions and %v refusals, want 18 and 1", reduced, refused)
		}
	})
}

func TestLimitAbortsAction(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := simulatedAt(t, 5, func(c *config.Config) {
			c.Rules = []config.Rule{{Name: "fence", When: "position.x > 1", Timeout: 600, Limit: &config.Limit{Forward: new(0.0)}}}
		}, "r0")
		p := navigator(t, b, "")
		p.say(moveBaseGoal("running", 2.5))
		p.goalEnds("running", 4, `rule "fence" limits`)
		p.speed("/odom", 0)
		p.say(moveBaseGoal("new", 2.5))
		p.goalEnds("new", 4, `rule "fence" limits`)
	})
}

// BenchmarkLimit measures the time from a scan to the stop at the robot: with a rule, and
// with a client that does what the example near does. The two alternate.
func BenchmarkLimit(b *testing.B) {
	ruled, watched := newScanningBase(b), newScanningBase(b)
	guard := ruled.broker("a", func(c *config.Config) {
		c.Players, c.Rules = []config.Player{{Address: ruled.address, Robot: "r0"}}, nearRule(0)
	})
	driver := ruled.client(guard)
	ruled.gets(0)
	near := watched.client(watched.broker("b", func(c *config.Config) { c.Players = []config.Player{{Address: watched.address, Robot: "r0"}} }))
	_, err := near.Subscribe(b.Context(), callboard.Subscription{
		ID: "near", Condition: "laser.front < 0.8", Robots: []string{"r0"}, Trigger: "rising", Select: map[string]string{"front": "laser.front"},
	})
	watched.must(err)
	go func() {
		for event := range near.Events() {
			if _, ok := event.(*callboard.Notification); ok {
				_, _ = near.Command(b.Context(), callboard.Command{Robot: "r0", Name: "stop", TTL: 1}) // gets notices a failure
			}
		}
	}()
	measure := func(r *scanningBase, c *callboard.Client) time.Duration {
		for limited := true; limited; {
			r.sees(5)
			result, err := c.Command(b.Context(), callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.5, 0, 0}})
			r.must(err)
			limited = callboard.LimitedBy(result) != nil
			<-r.speeds
		}
		time.Sleep(2 * time.Millisecond) // a scan finds the broker idle
		seen := r.sees(0.5)
		return r.gets(0).Sub(seen)
	}
	var byRule, byClient []time.Duration
	for b.Loop() {
		byRule, byClient = append(byRule, measure(ruled, driver)), append(byClient, measure(watched, near))
	}
	slices.Sort(byRule)
	slices.Sort(byClient)
	for _, p := range []int{50, 99} {
		rule, client := byRule[len(byRule)*p/100].Seconds(), byClient[len(byClient)*p/100].Seconds()
		b.ReportMetric(rule*1e6, fmt.Sprintf("rule-p%d-µs", p))
		b.ReportMetric(client*1e6, fmt.Sprintf("client-p%d-µs", p))
		b.ReportMetric(rule/client, fmt.Sprintf("p%d-ratio", p))
	}
}
