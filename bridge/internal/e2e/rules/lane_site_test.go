package rules

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/server"
)

const laneZone = "[zones]\nlane = [[1, -1], [900, -1], [900, 2], [1, 2]]\n"

const laneRule = laneZone + `[[rule]]
name = "lane"
robots = ["r*"]
when = 'inside("lane") && fleet_first(inside("lane"), "r*") != robot'
limit = { speed = 0, turn = 0 }
`

// cart is a robot whose clock a test can set.
type cart struct {
	rig.Robot
	number  int
	renames atomic.Int64
	ahead   atomic.Int64 // a time.Duration
	player  *rig.Player
}

func (c *cart) name() string { return fmt.Sprintf("r%d-%d", c.number, c.renames.Load()) }

func (c *cart) table() string { return c.player.Table(c.name()) + "max_speed = 1.1\n" }

func (c *cart) clock() float64 { return float64(time.Now().UnixNano()+c.ahead.Load()) / 1e9 }

func (c *cart) stepClock(by time.Duration) { c.ahead.Add(int64(by)) }

func (c *cart) Attach(p server.Publisher) { c.Robot.Attach(shiftedPublisher{p, c}) }

type shiftedPublisher struct {
	server.Publisher
	cart *cart
}

func (p shiftedPublisher) Publish(device player.Addr, subtype uint8, stamp float64, payload any) {
	p.Publisher.Publish(device, subtype, stamp+time.Duration(p.cart.ahead.Load()).Seconds(), payload)
}

// laneSite is two carts and their brokers. The waiter would win a tie.
type laneSite struct {
	*rig.Site
	carts         []*cart
	waiter, owner *cart
}

func newSite(t *testing.T, driver string) *laneSite {
	s := &laneSite{Site: rig.NewSite(t)}
	for number := range 2 {
		c := &cart{number: number}
		c.Driver = driver
		c.player = s.PlayerWith(server.Config{Drivers: []server.Driver{c}, Clock: c.clock})
		s.carts = append(s.carts, c)
	}
	s.waiter = s.carts[0]
	s.owner = s.carts[1]
	return s
}

func (s *laneSite) deploy(layout string) {
	both := s.waiter.table() + s.owner.table() + laneRule
	switch layout {
	case "one":
		s.Use(s.Broker("a", both))
	case "linked":
		s.Use(s.Mesh(s.waiter.table()+laneRule, s.owner.table()+laneRule)...)
	case "foreign": // the owner's broker has no rule
		s.Use(s.Mesh(s.waiter.table()+laneRule, s.owner.table()+laneZone)...)
	case "pair":
		s.StartPair(both)
	}
	time.Sleep(4 * time.Second)
}

func (s *laneSite) brokersOf(c *cart) []*rig.Broker {
	if s.Paired != nil || len(s.Brokers) == 1 {
		return s.Brokers
	}
	return s.Brokers[c.number : c.number+1]
}

// enter puts the owner into the lane, and the waiter after a gap. Controllers then keep commanding both.
func (s *laneSite) enter(gap time.Duration) {
	s.owner.Place(2)
	time.Sleep(gap)
	s.waiter.Place(2)
	time.Sleep(time.Second)
	for _, c := range s.carts {
		s.control(c, s.Client(s.brokersOf(c)...))
	}
	time.Sleep(time.Second)
}

func (s *laneSite) control(c *cart, client *callboard.Client) {
	s.Repeat(80*time.Millisecond, func(ctx context.Context) {
		attempt, cancel := context.WithTimeout(ctx, time.Second)
		// The command is refused while the robot waits or is away.
		_, _ = client.Command(attempt, callboard.Command{Robot: c.name(), Name: "velocity", Args: []any{0.5, 0, 0, 0.5}})
		cancel()
	})
}

// wantOrderKept expects the owner to drive, and the waiter to stand until the owner has left.
func (s *laneSite) wantOrderKept() {
	s.Helper()
	time.Sleep(5 * time.Second)
	before := s.owner.X()
	time.Sleep(time.Second)
	if s.waiter.HasMoved() {
		s.Fatalf("the waiter has driven %.2f m", s.waiter.X()-2)
	}
	if s.owner.X() == before {
		s.Fatal("the owner stands")
	}
	s.owner.Place(1000)
	s.Until("the waiter has its turn", s.waiter.HasMoved)
}

func (s *laneSite) reload(c *cart, old, replacement string) {
	for _, b := range s.brokersOf(c) {
		s.Edit(b.File, old, replacement)
		b.Reload()
	}
}

// replaceBroker ends a cart's active broker, does something meanwhile, and starts the broker again.
func (s *laneSite) replaceBroker(c *cart, end func(*rig.Broker), meanwhile func()) {
	b := s.brokersOf(c)[0]
	if s.Paired != nil {
		b = s.Brokers[s.Paired.AwaitSync()]
	}
	end(b)
	meanwhile()
	time.Sleep(time.Second)
	b.Start()
}
