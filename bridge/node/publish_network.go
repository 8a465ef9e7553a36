package node

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync"

	"callboard/bridge/overlay"
	"callboard/bridge/robots"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// publishQuestion is what brokers ask each other about publishing. One field is set.
type publishQuestion struct {
	Parcel   *parcel  `json:"parcel,omitempty"`   // answered by outcomes
	Sessions []string `json:"sessions,omitempty"` // answered by findSessions
	Fields   []string `json:"fields,omitempty"`   // answered by those that are unknown
	Reads    string   `json:"reads,omitempty"`    // answered by whether that robot has a Player server here
	Flush    bool     `json:"flush,omitempty"`    // answered after flushLinks
}

func (n *Node) answerPublishing(ctx context.Context, q *publishQuestion) (any, error) {
	switch {
	case q.Parcel != nil:
		if len(q.Parcel.Readings) > maxParcel || slices.Contains(q.Parcel.Readings, nil) {
			return nil, &protocol.Problem{Code: protocol.BadMessage, Message: "request from another broker: invalid list of readings"}
		}
		if err := n.awaitPublishing(ctx); err != nil {
			return nil, err
		}
		return n.accept(ctx, q.Parcel, false) // the answer waits for the store, like any output
	case q.Sessions != nil:
		return n.findSessions(ctx, q.Sessions)
	case q.Reads != "":
		return n.reads(q.Reads) && !n.robots.IsPublished(q.Reads), nil
	case q.Flush:
		n.flushLinks(ctx)
	}
	return n.robots.UnknownFields(q.Fields), nil
}

// poll asks each reachable broker for which ask returns a question. It returns the answers
// that arrive in time.
func poll[T any](ctx context.Context, n *Node, ask func(overlay.BrokerID) *question) map[overlay.BrokerID]T {
	var others []overlay.BrokerID
	if !n.networked() || n.ask(ctx, func() { others = n.broker.Reachable() }) != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, listTime)
	defer cancel()
	answers := map[overlay.BrokerID]T{}
	var asking sync.WaitGroup
	var mu sync.Mutex
	for _, id := range others {
		if q := ask(id); q != nil {
			asking.Go(func() {
				var answer T
				if body, err := n.askBroker(ctx, id, "", *q); err == nil && json.Unmarshal(body, &answer) == nil {
					mu.Lock()
					defer mu.Unlock()
					answers[id] = answer
				}
			})
		}
	}
	asking.Wait()
	return answers
}

// flushLinks makes a round trip to each broker, which has then acted on what was sent before.
func (n *Node) flushLinks(ctx context.Context) {
	poll[struct{}](ctx, n, func(overlay.BrokerID) *question { return &question{Clock: "flush"} })
}

// findReader returns the broker that reads a robot from Player, or "". The registry may not
// have heard of it yet, and a published robot must not take its name.
func (n *Node) findReader(ctx context.Context, robot string) overlay.BrokerID {
	q := &question{Publishing: &publishQuestion{Reads: robot}}
	for id, reads := range poll[bool](ctx, n, func(overlay.BrokerID) *question { return q }) {
		if reads {
			return id
		}
	}
	return ""
}

// learnFields asks other brokers about custom fields that are unknown here, for fieldWarning.
func (n *Node) learnFields(ctx context.Context, programs ...*subscribe.Subscription) {
	const maxAsked = 1024
	var unknown []string
	for _, p := range programs {
		unknown = append(unknown, n.robots.UnknownFields(p.CustomFields())...)
	}
	if len(unknown) == 0 {
		return
	}
	slices.Sort(unknown)
	unknown = slices.Compact(unknown)
	unknown = unknown[:min(len(unknown), maxAsked)]
	ctx, cancel := context.WithTimeout(ctx, listTime/4) // the subscription waits
	defer cancel()
	q := &question{Publishing: &publishQuestion{Fields: unknown}}
	for _, unknownThere := range poll[[]string](ctx, n, func(overlay.BrokerID) *question { return q }) {
		for _, name := range unknown {
			if !slices.Contains(unknownThere, name) {
				n.robots.NoteField(name)
			}
		}
	}
}

// fieldWarning names a subscription's custom fields that nobody has published, or returns "".
func fieldWarning(local *robots.Robots, program *subscribe.Subscription) string {
	const named = 8
	unknown := local.UnknownFields(program.CustomFields())
	if len(unknown) == 0 {
		return ""
	}
	return "nobody has published custom." + strings.Join(unknown[:min(len(unknown), named)], ", custom.") + " yet"
}
