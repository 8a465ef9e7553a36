package membership

import (
	"context"
	"encoding/json"
	"time"

	"callboard/bridge/node/internal/peers"
	"callboard/bridge/node/poll"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/members"
	"callboard/bridge/robots/poses"
	"callboard/internal/deadline"
)

// reviewMembersEach is the time between two reviews of the absent members.
const reviewMembersEach = time.Second

type question struct {
	peers.Scope
	Members membersQuestion `json:"members"`
}

// membersQuestion asks another broker for a census, or to forget a robot.
type membersQuestion struct {
	Census []string        `json:"census,omitempty"` // names of robots
	Forget *forgetQuestion `json:"forget,omitempty"`
}

func (r *Roll) answerMembers(ctx context.Context, q *question) ([]byte, error) {
	if q.Members.Forget != nil {
		answer, err := r.forgetHere(ctx, *q.Members.Forget)
		if err != nil {
			return nil, err
		}
		return json.Marshal(answer)
	}
	if err := r.Local.AwaitReady(ctx); err != nil { // it restores the published robots
		return nil, err
	}
	return json.Marshal(r.census(q.Members.Census))
}

func (r *Roll) census(robots []string) members.Census {
	c := members.Census{Robots: map[string]members.Presence{}, Neighbours: r.Network.NeighbourIDs(), FindsNeighbours: r.FindsNeighbours}
	c.FindsRobots = r.FindsRobots != nil && r.FindsRobots()
	for _, robot := range robots {
		if world, poseless, found := r.Presence(robot); found {
			c.Robots[robot] = members.Presence{World: world, Poseless: poseless}
		}
	}
	return c
}

// reviewMembers drops the absent members that no configuration leads to any more, until ctx ends.
func (r *Roll) reviewMembers(ctx context.Context) {
	for {
		if all := r.Remote.All(); len(all) > 0 {
			network, err := r.viewNetwork(ctx)
			if err != nil {
				return
			}
			if r.noteRoutes(network, all) {
				r.Store()
			}
			r.reviewAbsent(ctx, network)
		}
		if !deadline.Pause(ctx, reviewMembersEach) {
			return
		}
	}
}

// inquiry is an absent member, and the unreachable broker on its route, if any.
type inquiry struct {
	member poses.Remembered
	lost   string
}

func (r *Roll) reviewAbsent(ctx context.Context, network members.Network) {
	inquiries := map[string][]inquiry{} // by witness
	for _, m := range r.Remote.Absent() {
		route := r.routeTo(m.Broker)
		if route == nil && len(network.Neighbours) > 0 { // it was lost before its route was known
			continue
		} else if route == nil {
			route = members.Route{m.Broker}
		}
		witness, lost := network.Witness(route)
		inquiries[witness] = append(inquiries[witness], inquiry{m, lost})
	}
	r.judgeAbsent(inquiries[network.Self], r.census(nil))
	if len(inquiries) == 0 || len(r.Stages()) == 0 { // an idle network stays quiet
		return
	}
	ask := func(ctx context.Context, to api.BrokerID, robot string, q *question) (json.RawMessage, error) {
		return r.Network.Ask(ctx, to, robot, q)
	}
	answers := poll.Ask[members.Census](ctx, r.Network.Reachable(ctx), func(id api.BrokerID) *question {
		var robots []string
		for _, i := range inquiries[string(id)] {
			robots = append(robots, i.member.Robot)
		}
		if robots == nil {
			return nil
		}
		return &question{Members: membersQuestion{Census: robots}}
	}, ask)
	for id, census := range answers {
		r.judgeAbsent(inquiries[string(id)], census)
	}
}

func (r *Roll) judgeAbsent(all []inquiry, census members.Census) {
	dropped := map[string][]string{} // by broker
	for _, i := range all {
		switch census.Judge(i.member.Member, i.lost) {
		case members.Drop:
			if r.Remote.Drop(i.member) {
				dropped[i.member.Broker] = append(dropped[i.member.Broker], i.member.Robot)
			}
		case members.DropPose:
			r.Remote.DropPose(i.member)
		}
	}
	for broker, robots := range dropped {
		r.Network.Log.Info("absent robots are forgotten because they or their broker are no longer configured", "broker", broker, "robots", len(robots), "first", robots[0])
	}
}
