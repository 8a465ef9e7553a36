package hosting

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"callboard/bridge/node/hostapi"
	"callboard/bridge/overlay/api"
	"callboard/internal/deadline"
	"callboard/subscribe/protocol"
)

const (
	forwardPause = 50 * time.Millisecond
	retryTime    = 10 * time.Second // for which readings wait for an unavailable broker
	moveAfter    = 2 * time.Second  // a published robot then leaves an unreachable broker; a takeover is quicker
)

// destination is where readings were answered.
type destination uint8

const (
	here destination = iota
	movedHere
	elsewhere
	nowhere
)

func hasCode(err error, code protocol.Code) bool {
	return err != nil && protocol.ProblemOf(err).Code == code
}

// route delivers one parcel's readings and sets their problems. Readings that have ids are resent
// while their broker is unavailable, unless the previous ones have waited in vain.
func (s *Service) route(ctx context.Context, session string, some []*queued, previous destination) destination {
	if some[0].isInvalid() {
		s.noteDelivery(session, some, previous)
		return previous
	}
	all := some // a resent reading must not hide the loss of a later one
	for start := time.Now(); ; {
		p := &parcel{Robot: some[0].robot, Session: session, Edge: s.config.ID, Stream: some[0].stream}
		p.Date = s.network.Date(time.Now())
		for _, q := range some {
			q.reading.Delay = time.Since(q.sentAt)
			p.Readings = append(p.Readings, q.reading)
		}
		results, to, err := s.send(ctx, p, previous == nowhere || time.Since(start) >= moveAfter)
		for i, q := range some {
			if err != nil {
				q.problem = ErrorInfo(err)
			} else {
				q.problem = results[i]
			}
		}
		s.noteDelivery(session, all, to)
		if !hasCode(err, protocol.Unavailable) {
			return to
		}
		some = slices.DeleteFunc(slices.Clone(some), func(q *queued) bool { return q.id == "" })
		if len(some) == 0 || previous == nowhere || time.Since(start) > retryTime || !deadline.Pause(ctx, forwardPause) {
			return nowhere
		}
	}
}

// send delivers a parcel to its robot, which it creates here if no broker has the name. With
// mayMove, it also takes a published robot from an unreachable broker.
func (s *Service) send(ctx context.Context, p *parcel, mayMove bool) (outcomes, destination, error) {
	to := here
	var claim hostapi.Claim
	if s.network.IsLinked() && !s.reads(p.Robot) {
		results, err := s.forward(ctx, "", p)
		if err == nil {
			return results, elsewhere, nil
		}
		claim = s.network.Claim(ctx, p.Robot)
		if mayMove && hasCode(err, protocol.Unavailable) && s.isStranded(ctx, p.Robot, claim) {
			to = movedHere
		} else if !hasCode(err, protocol.NotFound) {
			return nil, elsewhere, err
		}
		if reader := s.findReader(ctx, p.Robot); reader != "" {
			if results, err = s.forward(ctx, reader, p); !hasCode(err, protocol.NotFound) {
				return results, elsewhere, err
			}
		}
	}
	results, err := s.acceptAndShare(ctx, p, &claim)
	if !hasCode(err, protocol.NotFound) {
		return results, to, err
	}
	results, err = s.forward(ctx, "", p) // another broker created it at the same time
	return results, elsewhere, err
}

// isStranded reports whether a robot is known to be a published one, and no reachable broker has it.
func (s *Service) isStranded(ctx context.Context, robot string, claim hostapi.Claim) bool {
	isPublished := claim.IsPublished || s.robots.Publishers().IsDeclared(robot)
	return isPublished && !slices.Contains(s.network.Reachable(ctx), claim.Broker)
}

// forward sends a parcel to a broker, by default the one that the registry names.
func (s *Service) forward(ctx context.Context, to api.BrokerID, p *parcel) (results outcomes, err error) {
	ctx, cancel := context.WithTimeout(ctx, retryTime/2)
	defer cancel()
	body, err := s.network.Ask(ctx, to, p.Robot, &Question{Parcel: p})
	if err != nil && ctx.Err() == nil {
		return nil, err
	}
	if json.Unmarshal(body, &results) != nil || len(results) != len(p.Readings) {
		return nil, &protocol.Problem{Code: protocol.Unavailable, Message: fmt.Sprintf("the broker of %.64q did not confirm the reading; it may have been tested", p.Robot)}
	}
	return results, nil
}
