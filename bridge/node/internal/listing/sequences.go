package listing

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// sequencesTime is how long other brokers have to answer. It exceeds peers.ListTime, because
// this list matters most on a congested link.
const sequencesTime = 5 * time.Second

// Numbering is how far one broker has numbered a client's notifications.
type Numbering struct {
	Broker    string       `json:"broker"`
	Sequences []LastNumber `json:"sequences"`
}

// LastNumber is the present end of a sequence, at its source.
type LastNumber struct {
	Session string `json:"session"`
	Source  string `json:"source"`
	Last    uint64 `json:"last"`
}

// numberingHere describes this broker's sequences for a client of the grant's token.
func (l *Lists) numberingHere(ctx context.Context, client string, grant clientapi.Grant) (Numbering, error) {
	var keys []api.KeyInfo
	if err := l.Network.Inspect(ctx, func(broker *overlay.Broker) { keys = broker.Keys() }); err != nil {
		return Numbering{}, err
	}
	numbering := Numbering{Broker: string(l.Network.ID), Sequences: []LastNumber{}}
	for _, info := range keys {
		if owner, id := api.ClientOf(info.Key.Client); id == client && owner == grant.Token {
			numbering.Sequences = append(numbering.Sequences, LastNumber{
				Session: api.SessionWord(owner, info.Key.Session), Source: api.SourceWord(info.Key.Source, info.Key.Stamp), Last: info.Last,
			})
		}
	}
	return numbering, nil
}

// listSequences asks this broker and all reachable ones for their numbering.
func (l *Lists) listSequences(ctx context.Context, client string, grant clientapi.Grant) (any, error) {
	own, err := l.numberingHere(ctx, client, grant)
	if err != nil {
		return nil, err
	}
	others := l.Network.Reachable(ctx)
	answers := make([]*Numbering, len(others))
	var asking sync.WaitGroup
	for i, id := range others {
		asking.Go(func() { answers[i] = l.numberingOf(ctx, id, protocol.SequencesOf+client, grant) })
	}
	asking.Wait()
	list := []listed[Numbering]{{value: own}}
	var silent []api.BrokerID
	for i, answer := range answers {
		if answer == nil {
			silent = append(silent, others[i])
		} else {
			list = append(list, listed[Numbering]{value: *answer})
		}
	}
	return told(list, silent, ctx.Err())
}

// numberingOf returns nil if the other broker gives no answer in time.
func (l *Lists) numberingOf(ctx context.Context, id api.BrokerID, what string, grant clientapi.Grant) *Numbering {
	ctx, cancel := context.WithTimeout(ctx, sequencesTime)
	defer cancel()
	body, err := l.Network.Ask(ctx, id, "", peers.Scope{List: what, Robots: grant.Robots, Token: grant.Token})
	var numbering Numbering
	if err != nil || json.Unmarshal(body, &numbering) != nil {
		return nil
	}
	return &numbering
}
