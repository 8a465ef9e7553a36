// Package hosting takes published readings to the broker that hosts their robot, and follows their
// publishers. See DESIGN.md.
package hosting

import (
	"context"
	"sync"
	"time"

	"callboard/bridge/node/hostapi"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/bridge/robots/published"
	"callboard/internal/concurrent"
)

// prober is a Client that can be pinged.
type prober interface {
	Probe()
	Lag() (lag time.Duration, hasAnswered bool)
}

// Service is a broker's state of publishing. Call Restore, Resume and Run, in that order.
type Service struct {
	config  hostapi.Config
	broker  hostapi.Broker
	network peers
	robots  *robots.Robots // valid from Resume on

	stored  api.Spaces      // restored values, until Resume
	ready   chan struct{}   // closed once readings can be accepted
	ended   chan struct{}   // closed when Run returns
	ctx     context.Context // of the workers; valid once ready
	workers sync.WaitGroup
	check   chan struct{}  // holds one: a publisher has disconnected, or a device is newly watched
	turns   concurrent.Map // robot → api.Turn

	mu      sync.Mutex // taken last
	ledger  published.Ledger
	memory  int64              // bytes of all hosts
	hosts   map[string]*host   // by robot
	watched map[string]bool    // the robots that have a watched device
	senders map[string]*sender // by session

	testimonies  map[hostapi.Client]*testimony
	replicas     map[string]*replica // by robot
	replicaBytes int
	handovers    map[string]*handover // by stored key
}

// New returns a Service that accepts no readings until Run.
func New(c hostapi.Config) hostapi.Service {
	return &Service{
		config: c, broker: c.Broker, network: peers{c.Network},
		ready: make(chan struct{}), ended: make(chan struct{}), check: make(chan struct{}, 1),
		stored: api.Spaces{}, hosts: map[string]*host{}, watched: map[string]bool{}, senders: map[string]*sender{},
		testimonies: map[hostapi.Client]*testimony{}, replicas: map[string]*replica{}, handovers: map[string]*handover{},
	}
}

// AwaitReady waits until readings can be accepted.
func (s *Service) AwaitReady(ctx context.Context) error {
	select {
	case <-s.ready:
		return nil
	case <-s.ended:
		return errStopped
	case <-ctx.Done():
		return ctx.Err()
	}
}

// TurnOf returns the turn with which to advertise a published robot.
func (s *Service) TurnOf(robot string) api.Turn {
	stored, _ := s.turns.Load(robot)
	turn, _ := stored.(api.Turn)
	return turn
}

// reads reports whether a robot is here, and has its name.
func (s *Service) reads(robot string) bool {
	contest := s.network.Contest(robot)
	return s.robots.Reads(robot) && (contest == nil || !contest.Refused)
}
