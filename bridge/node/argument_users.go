package node

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"callboard/bridge/clientapi"
	"callboard/bridge/overlay/api"
	"callboard/internal/sorting"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// maxNamedUsers is how many clients one refusal names.
const maxNamedUsers = 10

// presence is what a broker knows of a client's connection. The likeliest to be removable sort first.
type presence int

const (
	absentHere presence = iota
	atAnotherBroker
	connectedHere
	abandoned // no broker refreshes its key any more
)

// argumentUser is a client whose subscriptions have arguments of fleet functions.
type argumentUser struct {
	id        string // "": it has none
	token     string
	presence  presence
	broker    api.BrokerID // that has its session
	arguments int
}

func (u argumentUser) describe(ownToken string) string {
	name := fmt.Sprintf("%q", u.id)
	if u.id == "" {
		name = "a client without an id"
	}
	if u.token != ownToken {
		name += fmt.Sprintf(" of token %q", u.token)
	}
	where := "at " + string(u.broker)
	switch u.presence {
	case absentHere:
		where = "absent " + where
	case connectedHere:
		where = "connected " + where
	case atAnotherBroker:
		where += ", perhaps connected"
	case abandoned:
		where = "at no reachable broker, so it must expire"
	}
	return fmt.Sprintf("%s (%s) has %d", name, where, u.arguments)
}

// explainArguments adds the clients that use up the arguments to a refusal at that limit.
// It returns other refusals unchanged. Only a token for all robots may see the clients of all tokens.
func (n *Node) explainArguments(ctx context.Context, refusal *protocol.Problem, program *subscribe.Subscription, grant clientapi.Grant) *protocol.Problem {
	withoutLoad := n.config.Matcher.Admit(-program.Load(), program)
	if withoutLoad == nil || withoutLoad.Message != refusal.Message || !grant.AllRobots() {
		return refusal
	}
	users, err := n.findArgumentUsers(ctx)
	if err != nil || len(users) == 0 { // the connection or the broker is ending, or the users have just left
		return refusal
	}
	return &protocol.Problem{Code: refusal.Code, Message: refusal.Message + describeArgumentUsers(users, grant.Token)}
}

func (n *Node) findArgumentUsers(ctx context.Context) ([]argumentUser, error) {
	counts, err := n.sets.CountArguments(ctx, n.queue.Ended)
	if err != nil {
		return nil, err
	}
	var users []argumentUser
	err = n.ask(ctx, func() {
		sessions := n.broker.Clients()
		for handle, count := range counts {
			if key, found := n.broker.KeyOf(handle); found {
				users = append(users, n.argumentUserOf(key, count, sessions))
			}
		}
	})
	if err != nil {
		return nil, err
	}
	return users, nil
}

// argumentUserOf belongs to the broker's goroutine.
func (n *Node) argumentUserOf(key api.Key, arguments int, sessions []api.ClientInfo) argumentUser {
	token, id := api.ClientOf(key.Client)
	user := argumentUser{id: id, token: token, broker: n.peers.ID, arguments: arguments}
	route, isRouted := n.broker.Route(key)
	index := slices.IndexFunc(sessions, func(s api.ClientInfo) bool {
		return s.Owner == token && s.Client == id && strings.HasSuffix(s.Session, key.Session.String()) && !s.Elsewhere
	})
	isHere := index >= 0
	switch {
	case isHere && sessions[index].Attached:
		user.presence = connectedHere
	case isHere:
		user.presence = absentHere
	case isRouted && route.Epoch.Edge != n.peers.ID:
		user.presence = atAnotherBroker
		user.broker = route.Epoch.Edge
	default:
		user.presence = abandoned
	}
	return user
}

// describeArgumentUsers returns the end of a refusal. It sorts the users.
func describeArgumentUsers(users []argumentUser, ownToken string) string {
	sorting.SortFunc(users, func(a, b argumentUser) int {
		return cmp.Or(cmp.Compare(a.presence, b.presence), cmp.Compare(b.arguments, a.arguments), cmp.Compare(a.id, b.id))
	})
	var parts []string
	for _, user := range users[:min(len(users), maxNamedUsers)] {
		parts = append(parts, user.describe(ownToken))
	}
	if more := len(users) - len(parts); more > 0 {
		parts = append(parts, fmt.Sprintf("and %d more", more))
	}
	return "; clients that use them: " + strings.Join(parts, ", ") +
		"; to remove a client whose program has ended, run with its token and its broker: callboard watch false --client ID --broker URL --timeout 1"
}
