package rules

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// TestLimitsOnEveryProtocol drives at 1 m/s, at the robot's broker and through another one.
func TestLimitsOnEveryProtocol(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := brokertest.NewScanningBase(t)
		links := map[string]string{"home": rig.Of(t).FreeAddress(), "far": rig.Of(t).FreeAddress()}
		link := func(c *config.Config, to string) {
			c.Broker.Links, c.Broker.Heartbeat, c.Registry.Broker = links[c.Broker.ID], 0.2, "home"
			c.Neighbours = []config.Neighbour{{ID: to, Address: links[to]}}
		}
		home := r.Broker("home", func(c *config.Config) {
			link(c, "far")
			c.Players, c.Rules, c.Gateway.Listen = []config.Player{{Address: r.Address, Robot: "r0"}}, brokertest.NearRule(0.25), "127.0.0.1:0"
		})
		far := r.Broker("far", func(c *config.Config) { link(c, "home") })
		r.Gets(0) // the rule is blind, and the motion unknown

		clears := func() {
			brokertest.Until(t, "the limit ends", func() bool {
				r.Sees(5) // the laser may not be open yet
				return brokertest.Sum(brokertest.Scrape(t, home), "callboard_rule_limiting") == 0
			})
		}

		// Each driver returns a function that sends the velocity, and checks the reply if it is limited.
		type driver func(*bridge.Bridge) (drive func(limited bool), leave func())
		keys := 0
		native := func(keyed bool) driver {
			return func(b *bridge.Bridge) (func(bool), func()) {
				c := r.Client(b)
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
				p := brokertest.Speak(t, b, "/rosbridge", nil)
				p.Say(`{"op":"set_level","level":"warning"}`)
				brokertest.Until(t, "the robot has topics", func() bool {
					topics, _ := p.Answer("/rosapi/topics", "{}")
					return strings.Contains(fmt.Sprint(topics), "/odom")
				})
				return func(limited bool) {
					if p.Say(`{"op":"publish","topic":"/cmd_vel","msg":{"linear":{"x":1}}}`); limited {
						p.HearsText(`"warning"`, "limited by rule near")
					}
				}, func() { p.Close() }
			},
			"foxglove": func(b *bridge.Bridge) (func(bool), func()) {
				v := brokertest.Watching(t, b, "/foxglove", nil)
				v.Advertised("/odom")
				v.Say(`{"op":"advertise","channels":[{"id":1,"topic":"/cmd_vel","encoding":"json","schemaName":"geometry_msgs/Twist"}]}`)
				return func(limited bool) {
					if v.Send([]byte("\x01\x01\x00\x00\x00" + `{"linear":{"x":1},"angular":{}}`)); limited {
						v.HearsText(`"level":1`, "limited by rule near")
					}
				}, func() { v.Close() }
			},
			"gateway": func(b *bridge.Bridge) (func(bool), func()) {
				program, err := rig.Of(t).Dial(t.Context(), b.GatewayPorts()[0].Address)
				r.Must(err)
				body, err := iface.Append(nil, &iface.Position2DCmdVel{Vel: iface.Pose2D{Px: 1}, State: 1})
				r.Must(err)
				h := player.Header{Addr: player.Addr{Interf: player.InterfacePosition2D}, Type: player.Command, Subtype: iface.CmdPosition2DVel, Size: uint32(len(body))}
				return func(bool) {
					_, err := program.Write(append(h.Append(nil), body...))
					r.Must(err)
				}, func() { program.Close() }
			},
		} {
			for at, b := range map[string]*bridge.Bridge{"home": home, "far": far} {
				if name == "gateway" && b == far {
					continue
				}
				clears()
				r.Client(b)
				t.Log(name, "at", at)
				drive, leave := connect(b)
				drive(false)
				r.Gets(1)
				r.Sees(0.5)
				r.Gets(0.25)
				drive(true)
				r.Gets(0.25)
				clears()
				if name == "callboard.v1" || name == "keyed" {
					_, err := r.Client(b).Command(t.Context(), callboard.Command{Robot: "r0", Name: "stop"})
					r.Must(err)
				}
				leave()
				r.Gets(0) // not 1: the end of the limit sent nothing
			}
		}
		r.Sees(0.5)
		c := r.Client(far)
		brokertest.Until(t, "the limit applies", func() bool { return brokertest.Sum(brokertest.Scrape(t, home), "callboard_rule_limiting") == 1 })
		_, err := c.Command(t.Context(), callboard.Command{Robot: "r0", Name: "goto", Args: []any{1, 0, 0}})
		if e, ok := err.(*callboard.Error); !ok || e.Code != protocol.Conflict || !strings.Contains(e.Message, `rule "near"`) {
			t.Errorf("goto returned %v", err)
		}
		metrics := brokertest.Scrape(t, home)
		if reduced, refused := brokertest.Sum(metrics, "callboard_rule_reductions_total"), brokertest.Sum(metrics, "callboard_rule_refusals_total"); reduced != 18 || refused != 1 {
			t.Errorf("counted %v reductions and %v refusals, want 18 and 1", reduced, refused)
		}
	})
}

func TestLimitAbortsAction(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.SimulatedAt(t, 5, func(c *config.Config) {
			c.Rules = []config.Rule{{Name: "fence", When: "position.x > 1", Timeout: 600, Limit: &config.Limit{Forward: new(0.0)}}}
		}, "r0")
		p := brokertest.Navigator(t, b, "")
		p.Say(brokertest.MoveBaseGoal("running", 2.5))
		p.GoalEnds("running", 4, `rule "fence" limits`)
		p.Speed("/odom", 0)
		p.Say(brokertest.MoveBaseGoal("new", 2.5))
		p.GoalEnds("new", 4, `rule "fence" limits`)
	})
}

// BenchmarkLimit measures the time from a scan to the stop at the robot: with a rule, and
// with a client that does what the example near does. The two alternate.
func BenchmarkLimit(b *testing.B) {
	ruled, watched := brokertest.NewScanningBase(b), brokertest.NewScanningBase(b)
	guard := ruled.Broker("a", func(c *config.Config) {
		c.Players, c.Rules = []config.Player{{Address: ruled.Address, Robot: "r0"}}, brokertest.NearRule(0)
	})
	driver := ruled.Client(guard)
	ruled.Gets(0)
	near := watched.Client(watched.Broker("b", func(c *config.Config) { c.Players = []config.Player{{Address: watched.Address, Robot: "r0"}} }))
	_, err := near.Subscribe(b.Context(), callboard.Subscription{
		ID: "near", Condition: "laser.front < 0.8", Robots: []string{"r0"}, Trigger: "rising", Select: map[string]string{"front": "laser.front"},
	})
	watched.Must(err)
	go func() {
		for event := range near.Events() {
			if _, ok := event.(*callboard.Notification); ok {
				_, _ = near.Command(b.Context(), callboard.Command{Robot: "r0", Name: "stop", TTL: 1}) // gets notices a failure
			}
		}
	}()
	measure := func(r *brokertest.ScanningBase, c *callboard.Client) time.Duration {
		for limited := true; limited; {
			r.Sees(5)
			result, err := c.Command(b.Context(), callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.5, 0, 0}})
			r.Must(err)
			limited = callboard.LimitedBy(result) != nil
			<-r.Speeds
		}
		time.Sleep(2 * time.Millisecond) // a scan finds the broker idle
		seen := r.Sees(0.5)
		return r.Gets(0).Sub(seen)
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
