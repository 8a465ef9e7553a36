package config

import (
	"fmt"
	"net"
	"net/url"
	"strings"
)

// Audience is who speaks one of Callboard's own protocols.
type Audience int

// The audiences, which authenticate in different ways.
const (
	Clients Audience = iota // programs and browsers, with a token
	Brokers                 // neighbours, witnesses and the other side of a pair, with TLS
)

// Authenticates reports whether an audience must prove who it is.
func (c *Config) Authenticates(audience Audience) bool {
	if audience == Clients {
		return len(c.Tokens) > 0
	}
	return c.TLS.ClientCA != "" || c.Adhoc != nil
}

// AllowsRemote reports whether an audience may be on other machines.
// Every check of access beyond loopback uses it.
func (c *Config) AllowsRemote(audience Audience) bool {
	return c.Authenticates(audience) || c.Broker.Insecure
}

// endpoint is a valid address at which the broker speaks one of its own protocols.
type endpoint struct {
	key      string
	audience Audience
	address  string
	isLocal  bool
	risk     string // completes the message after the address
}

const (
	expectClientCA = "expected tls.client_ca, a loopback address, or insecure = true"

	riskOfListen    = "can be reached from other machines, and without tokens everyone has full access; expected a loopback address, a [[token]], or insecure = true"
	riskOfURL       = "can be reached from other machines, and without tokens everyone has full access; expected a [[token]], or insecure = true"
	riskOfLinks     = "can be reached from other machines, and links are not authenticated: any program could be a neighbour, get readings and drive robots; " + expectClientCA
	riskOfNeighbour = "is on another machine, and the link is not authenticated; " + expectClientCA
	riskOfPair      = "is not on loopback, and the replication link is not authenticated: any program could join the pair and get its store; " + expectClientCA
)

// access refuses each endpoint that is open beyond loopback.
func (k *checks) access() {
	for _, e := range k.c.endpoints() {
		if !e.isLocal && !k.c.AllowsRemote(e.audience) {
			k.say(e.key, fmt.Sprintf("%q %s", e.address, e.risk))
		}
	}
}

// endpoints lists where the broker listens, and where it opens a link. DESIGN.md says why
// the remaining sockets need no check.
func (c *Config) endpoints() (all []endpoint) {
	add := func(key string, audience Audience, address, risk string) {
		if addressProblem(address, true) == "" { // a malformed one is reported elsewhere
			all = append(all, endpoint{key: key, audience: audience, address: address, isLocal: isLoopbackAddress(address), risk: risk})
		}
	}
	add("broker.listen", Clients, c.Broker.Listen, riskOfListen)
	if host := c.proxyHost(); host != "" {
		isLocal := isLoopback(host) || strings.HasSuffix(host, ".localhost")
		all = append(all, endpoint{key: "broker.url", audience: Clients, address: host, isLocal: isLocal, risk: riskOfURL})
	}
	add("broker.links", Brokers, c.Broker.Links, riskOfLinks)
	for i, n := range c.Neighbours {
		isDialed := n.ID > c.Broker.ID || n.ID == c.Standby.Witness
		if !isDialed {
			continue
		}
		key := element("neighbour", i)
		add(key+".address", Brokers, n.Address, riskOfNeighbour)
		for _, other := range n.Others {
			add(key+".others", Brokers, other, riskOfNeighbour)
		}
	}
	for i, address := range c.Standby.Inner {
		add(element("standby.inner", i), Brokers, address, riskOfPair)
	}
	return all
}

// proxyHost returns the host of broker.url if the broker itself listens on loopback, or else "".
func (c *Config) proxyHost() string {
	public, err := url.Parse(c.Broker.URL)
	if err != nil || !isLoopbackAddress(c.Broker.Listen) {
		return ""
	}
	if public.Scheme != "ws" && public.Scheme != "wss" {
		return ""
	}
	return public.Hostname()
}

func isLoopbackAddress(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	return isLoopback(host)
}
