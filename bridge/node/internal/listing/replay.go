package listing

import (
	"context"
	"slices"

	"callboard/bridge/clientapi"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// replayedSequencesOf is protocol.SequencesOf between brokers, where the client ID may be empty.
// Only brokers that report the end of a replay are asked for it.
const replayedSequencesOf = "replayed/"

// listReplay reports whether the robots of a grant are replayed, and how far.
func (l *Lists) listReplay(ctx context.Context, grant clientapi.Grant) (protocol.Replay, error) {
	robots, unlisted, err := l.AllRobots(ctx, grant)
	if err != nil {
		return protocol.Replay{}, err
	}
	state, brokers := replayState(robots, len(unlisted) > 0)
	if state != protocol.ReplayEnded {
		return protocol.Replay{State: state}, nil
	}
	last, isComplete := l.lastNumbers(ctx, brokers, grant)
	if !isComplete {
		return protocol.Replay{State: protocol.ReplayPlaying}, ctx.Err()
	}
	return protocol.Replay{State: state, Last: last}, nil
}

// replayState returns the state of some robots' replays, and the brokers that read those.
// isPartial says that a broker's robots are missing, whose replay may still be playing.
func replayState(robots []Robot, isPartial bool) (state string, brokers []api.BrokerID) {
	mayContinue := isPartial
	for _, r := range robots {
		switch {
		case r.Refused:
		case r.Unreachable:
			mayContinue = true
		case r.Replay != "":
			mayContinue = mayContinue || r.Replay != protocol.ReplayEnded
			if broker := api.BrokerID(r.Broker); !slices.Contains(brokers, broker) {
				brokers = append(brokers, broker)
			}
		case r.Published && r.Base == "": // such as a door sensor, or a value of the program itself
		case len(r.Devices) > 0:
			return protocol.ReplayLive, nil
		}
	}
	switch {
	case len(brokers) == 0:
		return protocol.ReplayNone, nil
	case mayContinue:
		return protocol.ReplayPlaying, brokers
	}
	return protocol.ReplayEnded, brokers
}

// lastNumbers returns the asking client's last numbers at some brokers, by source. A broker numbers
// its queued matches before it answers. isComplete is false if one does not answer.
func (l *Lists) lastNumbers(ctx context.Context, brokers []api.BrokerID, grant clientapi.Grant) (last map[string]uint64, isComplete bool) {
	client, found := l.askingClient(ctx)
	if !found {
		return nil, false
	}
	last = map[string]uint64{}
	for _, id := range brokers {
		numbering := l.replayedNumbering(ctx, id, client.Client, grant)
		if numbering == nil {
			return nil, false
		}
		for _, sequence := range numbering.Sequences {
			if sequence.Session == client.Session && sequence.Last > 0 {
				last[sequence.Source] = sequence.Last
			}
		}
	}
	return last, true
}

func (l *Lists) askingClient(ctx context.Context) (api.ClientInfo, bool) {
	conn, found := clientapi.Asker(ctx)
	if !found {
		return api.ClientInfo{}, false
	}
	var client api.ClientInfo
	if err := l.Network.Inspect(ctx, func(broker *overlay.Broker) { client, found = broker.Client(api.Conn(conn)) }); err != nil {
		return api.ClientInfo{}, false
	}
	return client, found
}

// replayedNumbering returns nil if the broker gives no answer in time.
func (l *Lists) replayedNumbering(ctx context.Context, id api.BrokerID, client string, grant clientapi.Grant) *Numbering {
	if id != l.Network.ID {
		return l.numberingOf(ctx, id, replayedSequencesOf+client, grant)
	}
	numbering, err := l.numberingHere(ctx, client, grant)
	if err != nil {
		return nil
	}
	return &numbering
}
