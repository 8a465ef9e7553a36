package robots

import (
	"slices"

	"callboard/player/client"
)

// pacedRelay is a client.Relay whose programs can hold a replay back.
type pacedRelay interface {
	client.Relay
	SetPace(waits, streaming bool)
	Room() <-chan struct{}
}

// hasConsumer implements client.Config.HasConsumer. Recorders and ROS programs are subscribers too.
func (s *session) hasConsumer() bool {
	rules := s.owner.rulebook.Load()
	return slices.ContainsFunc(s.robots, func(r *robot) bool {
		return rules.reads(r.name) || s.owner.config.Matcher.Reads(r.name)
	})
}

// ReviewConsumers starts the replays that wait for a subscription or rule, if they now have one.
// Call it once new ones test readings.
func (r *Robots) ReviewConsumers() {
	for _, s := range r.now().players {
		s.client.ReviewConsumers()
	}
}
