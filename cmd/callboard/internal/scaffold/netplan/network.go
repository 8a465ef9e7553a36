// Package netplan lays out a network of linked brokers, and generates its files.
package netplan

import (
	"fmt"
	"math"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// maxBrokers bounds a network in which every broker is linked to every other.
const maxBrokers = 32

const loopback = "127.0.0.1"

// hostName requires a letter in the last label, so that a mistyped number or address is not a name.
var hostName = regexp.MustCompile(`^(\w[\w-]{0,62}\.){0,16}(\d[\w-]{0,30})?[A-Za-z][\w-]{0,62}$`)

// Network is a set of brokers, each of which is linked to all others.
type Network struct {
	Brokers   []Broker
	FirstPort int
	HasTLS    bool
	HasToken  bool
}

// Broker is one member of a network.
type Broker struct {
	ID      string
	Host    string // by which clients reach it
	URL     string // for clients
	Sources string // its [[player]] and [[ros]] tables, which the caller supplies

	listen      string
	linkListen  string
	linkAddress string // that its neighbours dial
}

// New lays out the network of the flags --brokers and --listen. The clients' ports
// start at the port of listen, and the links' ports follow them.
func New(brokers, listen string) (*Network, error) {
	count, hosts, err := parseBrokers(brokers)
	if err != nil {
		return nil, err
	}
	return layOut(count, hosts, listen)
}

// NewLocal lays out brokers on this machine. A single broker has no links.
func NewLocal(count int, listen string) (*Network, error) {
	if count < 1 || count > maxBrokers {
		return nil, fmt.Errorf("--brokers %d, expected a number from 1 to %d", count, maxBrokers)
	}
	return layOut(count, nil, listen)
}

// PortCount returns the number of ports that the brokers use, from FirstPort upward.
func (n *Network) PortCount() int {
	if len(n.Brokers) == 1 {
		return 1
	}
	return 2 * len(n.Brokers)
}

func layOut(count int, hosts []string, listen string) (*Network, error) {
	listenHost, portText, splitErr := net.SplitHostPort(listen)
	firstPort, portErr := strconv.Atoi(portText)
	highest := math.MaxUint16 + 1 - 2*count
	hasValidHost := listenHost == "" || isHost(listenHost)
	if splitErr != nil || portErr != nil || !hasValidHost || firstPort < 1 || firstPort > highest {
		return nil, fmt.Errorf("--listen %q, expected HOST:PORT with a port from 1 to %d; each broker needs two ports", listen, highest)
	}
	n := &Network{FirstPort: firstPort, HasTLS: hosts != nil, HasToken: hosts != nil || !IsLoopback(listenHost)}
	for i := range count {
		clientPort := strconv.Itoa(firstPort + i)
		linkPort := strconv.Itoa(firstPort + count + i)
		broker := localBroker(listenHost, clientPort, linkPort)
		if hosts != nil {
			broker = brokerOnHost(hosts[i], clientPort, linkPort)
		}
		broker.ID = fmt.Sprint("b", i+1)
		n.Brokers = append(n.Brokers, broker)
	}
	return n, nil
}

// parseBrokers reads a number, or a list of hosts.
func parseBrokers(text string) (count int, hosts []string, err error) {
	const expected = "expected a number from 2 to %d, or as many host names without ports, as in lab1,lab2,lab3"
	count, err = strconv.Atoi(text)
	if err != nil {
		for host := range strings.SplitSeq(text, ",") {
			host = strings.TrimSpace(host)
			if !isHost(host) {
				return 0, nil, fmt.Errorf("--brokers: %q is not a host; "+expected, host, maxBrokers)
			}
			hosts = append(hosts, host)
		}
		count = len(hosts)
	}
	if count < 2 || count > maxBrokers {
		return 0, nil, fmt.Errorf("--brokers %q, "+expected, text, maxBrokers)
	}
	for _, host := range hosts {
		if net.ParseIP(host).IsUnspecified() {
			return 0, nil, fmt.Errorf("--brokers: no broker can connect to %s; expected the host's name or address", host)
		}
	}
	local := slices.IndexFunc(hosts, IsLoopback)
	remote := slices.IndexFunc(hosts, func(host string) bool { return !IsLoopback(host) })
	if local >= 0 && remote >= 0 {
		return 0, nil, fmt.Errorf("--brokers: %s cannot connect to %s; expected this machine's name or address, or only loopback hosts", hosts[remote], hosts[local])
	}
	return count, hosts, nil
}

func isHost(text string) bool {
	return net.ParseIP(text) != nil || hostName.MatchString(text)
}

// IsLoopback reports whether only this machine can reach a listener on host.
func IsLoopback(host string) bool {
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

// localBroker keeps its links on loopback, where they need no certificates.
func localBroker(listenHost, clientPort, linkPort string) Broker {
	host := listenHost
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = loopback
	}
	return Broker{
		Host:        host,
		URL:         "ws://" + net.JoinHostPort(host, clientPort) + "/ws",
		listen:      net.JoinHostPort(listenHost, clientPort),
		linkListen:  net.JoinHostPort(loopback, linkPort),
		linkAddress: net.JoinHostPort(loopback, linkPort),
	}
}

// brokerOnHost listens on all interfaces, because many systems resolve their own name to loopback.
func brokerOnHost(host, clientPort, linkPort string) Broker {
	listenHost := "0.0.0.0"
	if IsLoopback(host) {
		listenHost = host
	}
	return Broker{
		Host:        host,
		URL:         "wss://" + net.JoinHostPort(host, clientPort) + "/ws",
		listen:      net.JoinHostPort(listenHost, clientPort),
		linkListen:  net.JoinHostPort(listenHost, linkPort),
		linkAddress: net.JoinHostPort(host, linkPort),
	}
}
