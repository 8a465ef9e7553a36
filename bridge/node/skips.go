package node

import (
	"time"

	"slices"
	"strings"
	"unicode"

	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/blind"
	"callboard/bridge/robots/fairness"
	"callboard/subscribe"
)

// Skipping takes a change in whether a client's subscriptions are tested. It never waits.
func (n *Node) Skipping(e fairness.Event) {
	n.later(func() { n.reportSkip(e) })
}

// reportSkip runs in the broker's goroutine.
func (n *Node) reportSkip(e fairness.Event) {
	handle := api.Handle(e.Key)
	key, known := n.broker.KeyOf(handle)
	if !known {
		return
	}
	client := n.skips.Note(handle, e.State, func() (string, string) { return n.describeClient(key) })
	switch e.State {
	case fairness.Begun:
		n.take(n.instant(), &api.TestsSkipped{Handle: handle, Robots: e.Robots})
		n.log.Warn("matching is behind, so the costliest client's tests are skipped; give it fewer or cheaper conditions or fewer robots, or give the broker more CPU time",
			"client", client.Client, "for", e.Length.Round(time.Second), "again", e.Again)
	case fairness.Cleared:
		n.log.Info("matching keeps up with a client that was skipped", "client", client.Client)
	}
}

func (n *Node) describeClient(key api.Key) (name, owner string) {
	owner, id := api.ClientOf(key.Client)
	if id != "" {
		return id, owner
	}
	for _, c := range n.conns.all() {
		if c.remote != "" && n.broker.ClientAt(c.id) == key.Client {
			return c.remote, owner
		}
	}
	connection := strings.TrimLeftFunc(strings.TrimPrefix(key.Client, owner), unicode.IsControl)
	return connection, owner
}

// identifySkipped names the clients in the robots' skips as other brokers know them. The caller must
// not hold stepping.
func (n *Node) identifySkipped(all []blind.Robot) {
	if !slices.ContainsFunc(all, func(r blind.Robot) bool { return len(r.SkippedKeys) > 0 }) {
		return
	}
	n.stepping.Lock()
	defer n.stepping.Unlock()
	for i := range all {
		blind.IdentifyClients(&all[i], func(k subscribe.Key) (string, bool) {
			key, known := n.broker.KeyOf(api.Handle(k))
			return key.Client, known
		})
	}
}
