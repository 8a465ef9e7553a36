package failover

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/server"
)

// slowLink delays the bytes that a server sends. Commands pass at once.
type slowLink struct {
	address string
	delay   atomic.Int64 // ns
}

func (s *faultSite) newSlowLink(serverAddress string) *slowLink {
	link := &slowLink{address: s.FreeAddress()}
	host := s.NewHost()
	listener, err := host.Listen(link.address)
	s.Must(err)
	s.Go(func(ctx context.Context) error {
		context.AfterFunc(ctx, func() { listener.Close() })
		var carrying sync.WaitGroup
		defer carrying.Wait()
		for {
			broker, err := listener.Accept()
			if err != nil {
				return nil
			}
			robot, err := host.Dial(ctx, serverAddress)
			if err != nil {
				return err
			}
			carrying.Go(func() { link.carry(robot, broker) })
		}
	})
	return link
}

func (l *slowLink) carry(robot, broker net.Conn) {
	type chunk struct {
		bytes  []byte
		sentAt time.Time
	}
	chunks := make(chan chunk, 4096)
	go func() {
		_, _ = io.Copy(robot, broker)
		robot.Close()
	}()
	go func() {
		defer close(chunks)
		for {
			buffer := make([]byte, 4096)
			n, err := robot.Read(buffer)
			if err != nil {
				return
			}
			chunks <- chunk{buffer[:n], time.Now()}
		}
	}()
	for c := range chunks {
		for time.Since(c.sentAt) < time.Duration(l.delay.Load()) {
			time.Sleep(10 * time.Millisecond)
		}
		_, _ = broker.Write(c.bytes)
	}
	broker.Close()
}

// growTo raises a delay too slowly for any reading to be missed.
func growTo(delay *atomic.Int64, limit time.Duration) {
	for delay.Add(int64(10*time.Millisecond)) < int64(limit) {
		time.Sleep(40 * time.Millisecond)
	}
}

// behindGateway starts a broker that reads a robot, and returns the table that reads its gateway.
func (s *faultSite) behindGateway(id, table string) string {
	address := s.FreeAddress()
	s.Broker(id, fmt.Sprintf("[gateway]\nlisten = %q\n", address)+table).AwaitRobots(1)
	return rig.PlayerTable(address, "r0")
}

func simulateSite(t *testing.T, name string, test func(*faultSite)) {
	t.Run(name, func(t *testing.T) {
		rig.Simulate(t, func(t *testing.T) { test(&faultSite{Site: rig.NewSite(t), robot: "r0"}) })
	})
}

func (s *faultSite) wantAlwaysClear() {
	s.Helper()
	for range 100 {
		if state := s.rule(); !strings.HasPrefix(state, "clear") {
			s.Fatalf("the rule is %s", state)
		}
		time.Sleep(40 * time.Millisecond)
	}
}

func TestBacklogBeforeGateway(t *testing.T) {
	for _, driver := range []string{"p2os", "stage"} {
		for _, gateways := range []string{"g", "g h"} {
			simulateSite(t, driver+" "+gateways, func(s *faultSite) {
				robot := &rig.Robot{Lasers: 1, Driver: driver}
				link := s.newSlowLink(s.Player(robot).Address)
				link.delay.Store(int64(100 * time.Millisecond))
				table := rig.PlayerTable(link.address, "r0")
				for id := range strings.FieldsSeq(gateways) {
					table = s.behindGateway(id, table)
				}
				s.start(table + limitWhen(nearWall))
				s.wantAlwaysClear()
				s.wantDriving(robot)
				for _, delay := range []time.Duration{time.Second, 10 * time.Second} {
					growTo(&link.delay, delay)
					s.wantStanding(robot, "laser:0 is stale")
				}
				link.delay.Store(0)
				s.wantDriving(robot)
			})
		}
	}
}

func TestBrokerJoinsGatewayDuringBacklog(t *testing.T) {
	for _, delay := range []time.Duration{2 * time.Second, 10 * time.Second} {
		simulateSite(t, delay.String(), func(s *faultSite) {
			robot := &rig.Robot{Lasers: 1}
			link := s.newSlowLink(s.Player(robot).Address)
			table := s.behindGateway("g", rig.PlayerTable(link.address, "r0"))
			growTo(&link.delay, delay)
			s.Active = s.Broker("a", table+limitWhen(nearWall))
			if distance := s.travel(robot, 20*time.Second); distance > 0 {
				s.Fatalf("the robot drove %.3f m", distance)
			}
			link.delay.Store(0)
			s.awaitRule("clear")
			s.wantDriving(robot)
		})
	}
}

// slowSimulation is a robot whose clock runs at half speed.
type slowSimulation struct{ rig.Robot }

type halfSpeed struct{ server.Publisher }

func (r *slowSimulation) Attach(p server.Publisher) { r.Robot.Attach(halfSpeed{p}) }

func (p halfSpeed) Publish(a player.Addr, subtype uint8, stamp float64, payload any) {
	p.Publisher.Publish(a, subtype, stamp/2, payload)
}

// Only probes can excuse the lost time, so they must also resume after an outage.
func TestSlowSimulationBehindGateway(t *testing.T) {
	simulateSite(t, "outage", func(s *faultSite) {
		robot := &slowSimulation{rig.Robot{Lasers: 1, Driver: "stage"}}
		var replies atomic.Int64
		clock := func() float64 {
			replies.Add(1)
			return float64(time.Now().UnixNano()) / 2e9
		}
		simulator := s.PlayerWith(server.Config{Drivers: []server.Driver{robot}, Clock: clock})
		s.start(s.behindGateway("g", simulator.Table("r0")) + limitWhen(nearWall))
		replies.Store(0)
		s.wantAlwaysClear()
		if count := replies.Load(); count > 80 {
			s.Fatalf("the robot answered %d requests in 4 s", count)
		}
		simulator.Cable.Unplug()
		time.Sleep(6 * time.Second)
		s.awaitRule("blind")
		simulator.Cable.Plug()
		s.awaitRule("clear")
		s.wantDriving(&robot.Robot)
		s.wantAlwaysClear()
	})
}

func TestROSBacklogBeforeGateway(t *testing.T) {
	for _, place := range []string{"in the bridge", "before the bridge"} {
		simulateSite(t, place, func(s *faultSite) {
			var delay atomic.Int64
			ros := roslivetest.New(s.Rig, roslivetest.Config{SDK: true})
			ros.Advertise("/scan", "sensor_msgs/LaserScan")
			s.Go(func(ctx context.Context) error {
				for ticks := time.Tick(rig.Period); ctx.Err() == nil; <-ticks {
					ros.Publish("/scan", ros.Scan(time.Now().UnixNano()-delay.Load(), "base_link", 3, 3, 3))
				}
				return nil
			})
			s.start(s.behindGateway("g", fmt.Sprintf("[[ros]]\naddress = %q\nrobot = \"r0\"\n", ros.URL)) + limitWhen(nearWall))
			s.wantAlwaysClear()
			if place == "in the bridge" {
				ros.Throttle(0.6)
				time.Sleep(4 * time.Second)
			} else {
				growTo(&delay, time.Second)
			}
			s.wantNeverClear("laser:0 is stale")
			ros.Throttle(1)
			delay.Store(0)
			s.awaitRule("clear")
		})
	}
}
