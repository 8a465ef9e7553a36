package node

import (
	"context"
	"encoding/json"
	"time"

	"callboard/bridge/internal/members"
	"callboard/bridge/internal/poses"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay"
)

// reviewMembersEach is the time between two reviews of the absent members.
const reviewMembersEach = time.Second

// membersQuestion asks another broker for a census, or to forget a robot.
type membersQuestion struct {
	Census []string        `json:"census,omitempty"` // names of robots
	Forget *forgetQuestion `json:"forget,omitempty"`
}

func (n *Node) answerMembers(ctx context.Context, q *membersQuestion) ([]byte, error) {
	if q.Forget != nil {
		answer, err := n.forgetHere(ctx, *q.Forget)
		if err != nil {
			return nil, err
		}
		return json.Marshal(answer)
	}
	if err := n.hosting.AwaitReady(ctx); err != nil { // it restores the published robots
		return nil, err
	}
	return json.Marshal(n.census(q.Census))
}

func (n *Node) census(robots []string) members.Census {
	c := members.Census{Robots: map[string]members.Presence{}, Neighbours: n.peers.NeighbourIDs(), FindsNeighbours: n.config.FindsNeighbours}
	c.FindsRobots = n.config.FindsRobots != nil && n.config.FindsRobots()
	for _, robot := range robots {
		if world, poseless, found := n.robots.Memory().Presence(robot); found {
			c.Robots[robot] = members.Presence{World: world, Poseless: poseless}
		}
	}
	return c
}

// reviewMembers drops the absent members that no configuration leads to any more, until ctx ends.
func (n *Node) reviewMembers(ctx context.Context) {
	for {
		if all := n.remoteMembers().All(); len(all) > 0 {
			network, err := n.viewNetwork(ctx)
			if err != nil {
				return
			}
			if n.members.noteRoutes(network, all) {
				n.storeMembers()
			}
			n.reviewAbsent(ctx, network)
		}
		if !peers.Pause(ctx, reviewMembersEach) {
			return
		}
	}
}

// inquiry is an absent member, and the unreachable broker on its route, if any.
type inquiry struct {
	member poses.Remembered
	lost   string
}

func (n *Node) reviewAbsent(ctx context.Context, network members.Network) {
	inquiries := map[string][]inquiry{} // by witness
	for _, m := range n.remoteMembers().Absent() {
		route := n.members.routeTo(m.Broker)
		if route == nil && len(network.Neighbours) > 0 { // it was lost before its route was known
			continue
		} else if route == nil {
			route = members.Route{m.Broker}
		}
		witness, lost := network.Witness(route)
		inquiries[witness] = append(inquiries[witness], inquiry{m, lost})
	}
	n.judgeAbsent(inquiries[network.Self], n.census(nil))
	if len(inquiries) == 0 || len(n.robots.Poses().Stages()) == 0 { // an idle network stays quiet
		return
	}
	answers := poll[members.Census](ctx, n, func(id overlay.BrokerID) *question {
		var robots []string
		for _, i := range inquiries[string(id)] {
			robots = append(robots, i.member.Robot)
		}
		if robots == nil {
			return nil
		}
		return &question{Members: &membersQuestion{Census: robots}}
	})
	for id, census := range answers {
		n.judgeAbsent(inquiries[string(id)], census)
	}
}

func (n *Node) judgeAbsent(all []inquiry, census members.Census) {
	dropped := map[string][]string{} // by broker
	for _, i := range all {
		switch census.Judge(i.member.Member, i.lost) {
		case members.Drop:
			if n.remoteMembers().Drop(i.member) {
				dropped[i.member.Broker] = append(dropped[i.member.Broker], i.member.Robot)
			}
		case members.DropPose:
			n.remoteMembers().DropPose(i.member)
		}
	}
	for broker, robots := range dropped {
		n.log.Info("absent robots are forgotten because they or their broker are no longer configured", "broker", broker, "robots", len(robots), "first", robots[0])
	}
}
