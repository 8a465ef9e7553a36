package hosting

import (
	"context"
	"encoding/json"
	"slices"

	"callboard/bridge/node/hostapi"
	"callboard/bridge/node/poll"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/internal/sorting"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// Question is what brokers ask each other about publishing.
type Question struct {
	Parcel   *parcel      `json:"parcel,omitempty"`   // answered by outcomes
	Sessions []string     `json:"sessions,omitempty"` // answered by findSessions
	Fields   []string     `json:"fields,omitempty"`   // answered by those that are unknown
	Reads    string       `json:"reads,omitempty"`    // answered by whether that robot has a Player server here
	Flush    bool         `json:"flush,omitempty"`    // answered after flushLinks
	Probes   []string     `json:"probes,omitempty"`   // those of Sessions that are to be pinged
	Events   []eventQuery `json:"events,omitempty"`   // of Sessions
	Poses    []string     `json:"poses,omitempty"`    // robots; answered by those whose poses a limit or latch compares
	Replicas []replica    `json:"replicas,omitempty"`
	Obstacle string       `json:"obstacle,omitempty"` // a robot; answered by localObstacle
	Handover *handover    `json:"handover,omitempty"` // answered by takeHandover

	IsBarrier bool `json:"-"` // it must not overtake advertisements and subscriptions
}

// peers is the network, for a Question.
type peers struct{ hostapi.Network }

func (p peers) Ask(ctx context.Context, to api.BrokerID, robot string, q *Question) (json.RawMessage, error) {
	return p.Network.Ask(ctx, to, robot, q, q.IsBarrier)
}

// Answer answers another broker's question, which decode reads. Call it after Resume.
func (s *Service) Answer(ctx context.Context, decode func(question any) error) (any, error) {
	q := &Question{}
	if err := decode(q); err != nil {
		return nil, err
	}
	switch {
	case q.Parcel != nil:
		if len(q.Parcel.Readings) > maxParcel || slices.Contains(q.Parcel.Readings, nil) {
			return nil, &protocol.Problem{Code: protocol.BadMessage, Message: "request from another broker: invalid list of readings"}
		}
		if err := s.AwaitReady(ctx); err != nil {
			return nil, err
		}
		return s.acceptAndShare(ctx, q.Parcel, nil) // the answer waits for the store, like any output
	case q.Sessions != nil:
		return s.findSessions(ctx, q, false)
	case q.Poses != nil:
		return slices.DeleteFunc(q.Poses, func(robot string) bool { return !s.robots.Publishers().LimitsByPoseOf(robot) }), nil
	case q.Reads != "":
		return s.reads(q.Reads) && !s.robots.IsPublished(q.Reads), nil
	case q.Obstacle != "":
		return s.localObstacle(ctx, q.Obstacle), nil
	case q.Handover != nil:
		if err := s.AwaitReady(ctx); err != nil {
			return nil, err
		}
		return s.takeHandover(q.Handover), nil
	case q.Replicas != nil:
		s.keepReplicas(q.Replicas)
	case q.Flush:
		s.flushLinks(ctx)
	}
	return s.robots.UnknownFields(q.Fields), nil
}

func pollAll[T any](ctx context.Context, network peers, questionFor func(api.BrokerID) *Question) map[api.BrokerID]T {
	return poll.Ask[T](ctx, network.Reachable(ctx), questionFor, network.Ask)
}

// flushLinks makes a round trip to each broker, which has then acted on what was sent before.
func (s *Service) flushLinks(ctx context.Context) {
	pollAll[struct{}](ctx, s.network, func(api.BrokerID) *Question { return &Question{IsBarrier: true} })
}

// findReader returns the broker that reads a robot from Player, or "". The registry may not
// have heard of it yet, and a published robot must not take its name.
func (s *Service) findReader(ctx context.Context, robot string) api.BrokerID {
	q := &Question{Reads: robot}
	for id, reads := range pollAll[bool](ctx, s.network, func(api.BrokerID) *Question { return q }) {
		if reads {
			return id
		}
	}
	return ""
}

// LearnFields asks other brokers about custom fields that are unknown here.
func (s *Service) LearnFields(ctx context.Context, local *robots.Robots, programs ...*subscribe.Subscription) {
	const maxAsked = 1024
	var unknown []string
	for _, p := range programs {
		unknown = append(unknown, local.UnknownFields(p.CustomFields())...)
	}
	if len(unknown) == 0 {
		return
	}
	sorting.Sort(unknown)
	unknown = slices.Compact(unknown)
	unknown = unknown[:min(len(unknown), maxAsked)]
	ctx, cancel := context.WithTimeout(ctx, poll.Timeout/4) // the subscription waits
	defer cancel()
	q := &Question{Fields: unknown}
	for _, unknownThere := range pollAll[[]string](ctx, s.network, func(api.BrokerID) *Question { return q }) {
		for _, name := range unknown {
			if !slices.Contains(unknownThere, name) {
				local.NoteField(name)
			}
		}
	}
}
