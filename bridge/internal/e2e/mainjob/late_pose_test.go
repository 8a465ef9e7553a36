package mainjob

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/sim/simtest"
	"callboard/subscribe/protocol"
)

// observer keeps what a client gets about r0.
type observer struct {
	mu       sync.Mutex
	matches  []float64 // their times
	blindFor []string  // messages
}

func observe(t *testing.T, b *rig.Broker, condition string) *observer {
	o := new(observer)
	c, err := rig.Of(t).Connect(t.Context(), callboard.Config{Brokers: []string{b.URL}, Handle: o.take})
	rig.Of(t).Must(err)
	t.Cleanup(c.Close)
	brokertest.Subscribe(t, c, protocol.Subscription{ID: "s", Condition: condition, Robots: []string{"r0"}})
	return o
}

func (o *observer) take(e callboard.Event) {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch e := e.(type) {
	case *callboard.Notification:
		o.matches = append(o.matches, e.Time)
	case *callboard.Blind:
		for _, cause := range e.Causes {
			o.blindFor = append(o.blindFor, cause.Message)
		}
	}
}

// drain returns what has come since the last call.
func (o *observer) drain() (matches []float64, blindFor []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	matches = o.matches
	blindFor = o.blindFor
	o.matches = nil
	o.blindFor = nil
	return matches, blindFor
}

// sendPoses has a moving robot report ten times a second. It is at 2.05 m, except between two times. There
// it is at 1.95 m, and its poses are held up.
func sendPoses(t *testing.T, p *brokertest.Puppets, from, until time.Time) {
	rig.Of(t).Go(func(ctx context.Context) error {
		var held []time.Time
		for ticks := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-ticks {
			held = append(held, time.Now())
			if !time.Now().Before(from) && time.Now().Before(until) {
				continue
			}
			for _, at := range held {
				pose := &iface.Position2DData{Pos: iface.Pose2D{Px: 2.05}, Vel: iface.Pose2D{Px: 1}}
				if !at.Before(from) && at.Before(until) {
					pose.Pos.Px = 1.95
				}
				p.Pub.Publish(player.Addr{Interf: player.InterfacePosition2D}, 1, float64(at.UnixMicro())/1e6, pose)
			}
			held = nil
		}
		return nil
	})
}

func TestLatePoseBlindsSubscribersAndStopsNoRobot(t *testing.T) {
	const limit = "[[rule]]\nname = \"apart\"\nwhen = \"nearest.distance < 0.1\"\nrobots = [\"r0\"]\nlimit = { speed = 0 }\n"
	for _, delay := range []time.Duration{400 * time.Millisecond, 900 * time.Millisecond} {
		for _, brokers := range []int{1, 2} {
			t.Run(fmt.Sprint(delay, " on ", brokers), func(t *testing.T) {
				rig.Simulate(t, func(t *testing.T) {
					r := rig.Of(t)
					own := &rig.Robot{OnTreadmill: true}
					other := brokertest.NewPuppets(t, "r1")
					from := time.Now().Add(10 * time.Second)
					sendPoses(t, other, from, from.Add(delay))
					texts := []string{r.Player(own).Table("r0") + limit, rig.PlayerTable(other.Player.Address, "r1")}
					if brokers == 1 {
						texts = []string{texts[1] + texts[0]}
					}
					all := r.Mesh(texts...)
					last := all[len(all)-1]
					last.AwaitRobots(2)
					observers := []*observer{observe(t, last, "nearest.distance > 2"), observe(t, last, `other("r1", position.x) > 2`)}
					time.Sleep(time.Until(from.Add(-time.Second)))
					r.Must(rig.Drive(r.Client(all[0]), "r0", 0.5, time.Minute))
					for _, o := range observers {
						o.drain()
					}
					time.Sleep(6 * time.Second)
					isWhileNear := func(at float64) bool {
						since := time.UnixMicro(int64(at * 1e6)).Sub(from)
						return time.Millisecond < since && since < delay-time.Millisecond
					}
					for i, o := range observers {
						matches, blindFor := o.drain()
						if len(matches) < 40 || slices.ContainsFunc(matches, isWhileNear) || len(blindFor) == 0 {
							t.Errorf("condition %d matches at %.1f, and is blind for %q", i, matches, blindFor)
						}
					}
					if own.Speed() == 0 || slices.Contains(own.Speeds()[slices.Index(own.Speeds(), 0.5):], 0) {
						t.Errorf("r0 has stopped: %v", own.Speeds())
					}
				})
			})
		}
	}
}

func TestHealthyFleetIsNeverLate(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		ports := simtest.Wander(r, 1, "r0", "r1", "r2")
		brokers := r.Mesh(rig.PlayerTable(ports[0], "r0")+rig.PlayerTable(ports[1], "r1"), rig.PlayerTable(ports[2], "r2"))
		brokers[0].AwaitRobots(3)
		time.Sleep(5 * time.Second)
		o := observe(t, brokers[1], `distance_to("r2") > 0 && neighbours(1000) == 2 && fleet_min(laser.min + position.speed) > 0`)
		time.Sleep(20 * time.Second)
		if matches, blindFor := o.drain(); len(matches) < 190 || blindFor != nil {
			t.Errorf("%d matches, blind for %q", len(matches), blindFor)
		}
	})
}

// The clocks are aligned after about 1 s, which must not make the old poses current.
func TestLastingDelayStaysBlind(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		other := brokertest.NewPuppets(t, "r1")
		from := time.Now().Add(10 * time.Second)
		until := from.Add(10 * time.Second)
		r.Go(func(ctx context.Context) error {
			next := time.Now()
			for ticks := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-ticks {
				delivered := time.Now()
				if delivered.After(from) && delivered.Before(until) {
					delivered = delivered.Add(-900 * time.Millisecond)
				}
				for ; !next.After(delivered); next = next.Add(100 * time.Millisecond) {
					pose := &iface.Position2DData{Pos: iface.Pose2D{Px: 5}, Vel: iface.Pose2D{Px: 1}}
					other.Pub.Publish(player.Addr{Interf: player.InterfacePosition2D}, 1, float64(next.UnixMicro())/1e6, pose)
				}
			}
			return nil
		})
		b := r.Broker("b", r.Player(&rig.Robot{}).Table("r0")+rig.PlayerTable(other.Player.Address, "r1"))
		o := observe(t, b, "nearest.distance > 2")
		time.Sleep(time.Until(from.Add(500 * time.Millisecond)))
		before, _ := o.drain()
		time.Sleep(time.Until(until.Add(-time.Second)))
		during, blindFor := o.drain()
		time.Sleep(10 * time.Second)
		after, _ := o.drain()
		if len(before) == 0 || len(during) > 0 || blindFor == nil || len(after) < 50 {
			t.Errorf("%d matches before the delay, %d during it and %d after it; blind for %q", len(before), len(during), len(after), blindFor)
		}
	})
}
