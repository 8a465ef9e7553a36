package node

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"unicode"

	"callboard/bridge/attach"
	"callboard/bridge/internal/blind"
	"callboard/bridge/internal/fair"
	"callboard/bridge/metric"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay"
	"callboard/subscribe"
)

// SkippedClient is a client whose tests a broker has skipped because matching fell behind.
type SkippedClient struct {
	// Client is its id. For a client without one, it is its address, or its connection and broker.
	Client  string `json:"client"`
	Ongoing bool   `json:"ongoing"` // false: it has resumed
	Skips   uint64 `json:"skips"`   // so far

	owner string // the token that it belongs to
}

// skips holds the clients that have been skipped, until their keys end.
type skips struct {
	mu      sync.Mutex
	clients map[overlay.Handle]SkippedClient
}

// Skipping takes a change in whether a client's subscriptions are tested. It never waits.
func (n *Node) Skipping(e fair.Event) {
	n.queue.must(item{ask: func() { n.reportSkip(e) }})
}

// reportSkip runs in the broker's goroutine.
func (n *Node) reportSkip(e fair.Event) {
	handle := overlay.Handle(e.Key)
	key, known := n.broker.KeyOf(handle)
	if !known {
		return
	}
	client := n.skips.note(handle, e.State, func() SkippedClient { return n.describeClient(key) })
	switch e.State {
	case fair.Begun:
		n.take(n.instant(), &overlay.TestsSkipped{Handle: handle, Robots: e.Robots})
		n.log.Warn("matching is behind, so the costliest client's tests are skipped; give it fewer or cheaper conditions, or fewer robots",
			"client", client.Client, "for", e.Length, "again", e.Again)
	case fair.Cleared:
		n.log.Info("matching keeps up with a client that was skipped", "client", client.Client)
	}
}

func (n *Node) describeClient(key overlay.Key) SkippedClient {
	owner, id := overlay.ClientOf(key.Client)
	if id != "" {
		return SkippedClient{Client: id, owner: owner}
	}
	for _, c := range n.conns.all() {
		if c.remote != "" && n.broker.ClientAt(c.id) == key.Client {
			return SkippedClient{Client: c.remote, owner: owner}
		}
	}
	connection := strings.TrimLeftFunc(strings.TrimPrefix(key.Client, owner), unicode.IsControl)
	return SkippedClient{Client: connection, owner: owner}
}

// note updates a client, and returns it.
func (s *skips) note(h overlay.Handle, state fair.State, describe func() SkippedClient) SkippedClient {
	s.mu.Lock()
	defer s.mu.Unlock()
	client, known := s.clients[h]
	if !known {
		client = describe()
	}
	client.Ongoing = state == fair.Begun
	if client.Ongoing {
		client.Skips++
	}
	if s.clients == nil {
		s.clients = map[overlay.Handle]SkippedClient{}
	}
	s.clients[h] = client
	return client
}

func (s *skips) forget(h overlay.Handle) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.clients, h)
}

// list returns the clients that a grant may see, by name.
func (s *skips) list(grant attach.Grant) []SkippedClient {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := slices.SortedFunc(maps.Values(s.clients), func(a, b SkippedClient) int { return cmp.Compare(a.Client, b.Client) })
	return slices.DeleteFunc(all, func(c SkippedClient) bool { return !peers.MaySee(grant, c.owner) })
}

var (
	skippedClients = metric.NewFamily("callboard_client_skipped", "1 while the client's tests are skipped because matching fell behind. Only clients that have been skipped appear.", "client")
	clientSkips    = metric.NewFamily("callboard_client_skips_total", "Times that the client's tests were skipped.", "client")
)

func (s *skips) figures(to *metric.Scrape) {
	byName := map[string]SkippedClient{} // clients of different tokens can have one name
	for _, c := range s.list(attach.Grant{}) {
		c.Ongoing = c.Ongoing || byName[c.Client].Ongoing
		c.Skips += byName[c.Client].Skips
		byName[c.Client] = c
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		to.Give(skippedClients, metric.Bool(byName[name].Ongoing), name)
		to.Give(clientSkips, float64(byName[name].Skips), name)
	}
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
			key, known := n.broker.KeyOf(overlay.Handle(k))
			return key.Client, known
		})
	}
}
