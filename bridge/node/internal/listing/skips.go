package listing

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"callboard/bridge/clientapi"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/fairness"
	"callboard/internal/metric"
	"callboard/internal/sorting"
)

// SkippedClient is a client whose tests a broker has skipped because matching fell behind.
type SkippedClient struct {
	// Client is its id. For a client without one, it is its address, or its connection and broker.
	Client  string `json:"client"`
	Ongoing bool   `json:"ongoing"` // false: it has resumed
	Skips   uint64 `json:"skips"`   // so far

	owner string // the token that it belongs to
}

// Skips holds the clients that have been skipped, until their keys end.
type Skips struct {
	mu      sync.Mutex
	clients map[api.Handle]SkippedClient
}

// Note updates a client, and returns it.
func (s *Skips) Note(h api.Handle, state fairness.State, describe func() (name, owner string)) SkippedClient {
	s.mu.Lock()
	defer s.mu.Unlock()
	client, known := s.clients[h]
	if !known {
		client.Client, client.owner = describe()
	}
	client.Ongoing = state == fairness.Begun
	if client.Ongoing {
		client.Skips++
	}
	if s.clients == nil {
		s.clients = map[api.Handle]SkippedClient{}
	}
	s.clients[h] = client
	return client
}

// Forget drops the client of a key that has ended.
func (s *Skips) Forget(h api.Handle) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.clients, h)
}

// list returns the clients that a grant may see, by name.
func (s *Skips) list(grant clientapi.Grant) []SkippedClient {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := sorting.SortedFunc(maps.Values(s.clients), func(a, b SkippedClient) int { return cmp.Compare(a.Client, b.Client) })
	return slices.DeleteFunc(all, func(c SkippedClient) bool { return !peers.MaySee(grant, c.owner) })
}

var (
	skippedClients = metric.NewFamily("callboard_client_skipped", "1 while the client's tests are skipped because matching fell behind. Only clients that have been skipped appear.", "client")
	clientSkips    = metric.NewFamily("callboard_client_skips_total", "Times that the client's tests were skipped.", "client")
)

// Measure adds the metrics of the skipped clients.
func (s *Skips) Measure(to *metric.Set) { to.Add(s.figures, skippedClients, clientSkips) }

func (s *Skips) figures(to *metric.Scrape) {
	byName := map[string]SkippedClient{} // clients of different tokens can have one name
	for _, c := range s.list(clientapi.Grant{}) {
		c.Ongoing = c.Ongoing || byName[c.Client].Ongoing
		c.Skips += byName[c.Client].Skips
		byName[c.Client] = c
	}
	for _, name := range sorting.Keys(byName) {
		to.Give(skippedClients, metric.Bool(byName[name].Ongoing), name)
		to.Give(clientSkips, float64(byName[name].Skips), name)
	}
}
