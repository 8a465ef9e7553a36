package posefetch

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/poses"
	"callboard/subscribe/protocol"
)

// valueRequest is a fetcher's request for the values of fleet functions. It belongs to the broker's goroutine.
type valueRequest struct {
	ctx  context.Context // ends with the fetcher
	stop context.CancelFunc

	arguments  poses.Arguments
	answers    uint64          // their ID
	published  string          // the declared robots, as the request names them
	unsettled  int             // requests whose sources are not known yet
	noRegistry bool            // the latest answer could not name the sources
	known      map[string]bool // brokers whose robots the stage has, with or without a pose
}

// restart notes a new request.
func (f *fetcher) restart(arguments poses.Arguments) {
	if !arguments.Continues(f.arguments) {
		f.known = map[string]bool{string(f.clients.Network.ID): true}
	}
	f.arguments = arguments
	f.answers = arguments.ID()
	f.published = f.declaredRobots()
	f.unsettled++
}

func (f *fetcher) subscription() *api.Subscription {
	s := overlay.ValueSubscription(f.clients.Network.ID, f.stage.World, f.stage.After, string(f.arguments))
	if f.published != "" {
		s.Requires = nil // they may be in any world
		s.Poses.Published = f.published
		s.Condition += fmt.Sprintf(" // %.16x", sha256.Sum256([]byte(f.published))) // Hash does not cover Poses
	}
	return s
}

func (f *fetcher) declaredRobots() string {
	return strings.Join(poses.PublishedOf(f.clients.Hub).Names(), "\n")
}

// askFor updates the request if the arguments have changed. The others keep their history meanwhile.
func (f *fetcher) askFor(arguments poses.Arguments) {
	c := f.clients
	c.Later(func() {
		// A new answer shows whether a broker that is still unheard has left the network.
		asksAgain := f.unsettled == 0 && arguments != "" && f.unheard() != ""
		if arguments == f.arguments && f.published == f.declaredRobots() && !asksAgain {
			f.reportUnheard()
			return
		}
		f.restart(arguments)
		c.Step(c.Network.Now(), &api.Update{Conn: api.Conn(f.conn), Subscription: f.subscription()})
	})
}

func (f *fetcher) noteSubscribed(m *protocol.Subscribed) {
	f.unsettled--
	f.noRegistry = m.Warning == overlay.RegistryUnreachable || m.Warning == overlay.RegistryLate || m.Warning == overlay.RegistrySubstituted
	f.reportUnheard()
}

// noteAnswer follows a batch that the stage has taken.
func (f *fetcher) noteAnswer(broker string, batch *poses.Batch) {
	answersRequest := f.arguments != "" && !batch.Backlog && batch.Answers == f.answers
	if answersRequest && !f.known[broker] {
		f.known[broker] = true
		f.reportUnheard()
	}
}

// reportUnheard tells the stage whether it may lack robots of some broker.
func (f *fetcher) reportUnheard() {
	if f.unsettled == 0 {
		f.stage.SetUnheard(f.arguments, f.unheard())
	}
}

func (f *fetcher) unheard() string {
	if f.noRegistry {
		return poses.AnyBroker
	}
	if i := slices.IndexFunc(f.sources, func(id string) bool { return !f.known[id] }); i >= 0 {
		return f.sources[i]
	}
	return ""
}
