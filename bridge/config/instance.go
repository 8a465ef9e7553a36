package config

import (
	"cmp"
	"fmt"
	"math"
	"net"
	"net/netip"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"callboard/player/playercfg"
)

// localhost is the default host of a Player configuration.
const localhost = "localhost"

// mistypedPort matches a port with the letter O, I or l for a digit. A host of such a name
// can be given as HOST:PORT.
var mistypedPort = regexp.MustCompile(`^[1-9][0-9OoIl]{3,4}$`)

// instance is where one running copy of a Player configuration is served.
type instance struct {
	host   string
	offset int // added to each port of the file
}

func (in instance) address(filePort int) string {
	return net.JoinHostPort(in.host, strconv.Itoa(filePort+in.offset))
}

// locateInstance returns the instance of a file whose first port is at address.
func locateInstance(file *playercfg.File, address string) (instance, error) {
	host, port, err := parseInstanceAddress(address)
	if err != nil || port == 0 {
		return instance{host: host}, err
	}
	first, last := file.PortRange()
	if highest := math.MaxUint16 - (last - first); port > highest {
		return instance{}, fmt.Errorf("%q leaves no room for the other ports of %s; expected a port up to %d", address, file.Name, highest)
	}
	return instance{host: host, offset: port - first}, nil
}

// parseInstanceAddress reads HOST:PORT, HOST, :PORT, PORT or "". A missing port is 0.
func parseInstanceAddress(address string) (host string, port int, err error) {
	host, portText, err := net.SplitHostPort(address)
	if err != nil {
		host = address
		if strings.HasPrefix(host, "[") && strings.HasSuffix(host, "]") {
			host = host[1 : len(host)-1]
		}
		if _, err := strconv.Atoi(address); err == nil {
			host = ""
			portText = address
		} else if mistypedPort.MatchString(address) {
			return "", 0, fmt.Errorf("%q looks like a mistyped port; expected only digits, or HOST:PORT if it is a host", address)
		}
	}
	host = cmp.Or(host, localhost)
	ip, _ := netip.ParseAddr(host)
	strayColon := strings.Contains(host, ":") && !ip.IsValid()
	if strayColon || strings.HasSuffix(address, ":") || addressProblem(net.JoinHostPort(host, cmp.Or(portText, "1")), false) != "" {
		return "", 0, fmt.Errorf("%q is not an address; expected HOST:PORT, HOST or PORT, with a port from 1 to 65535", address)
	}
	port, err = strconv.Atoi(cmp.Or(portText, "0"))
	return host, port, err
}

// instanceKeys checks the prefix and address of a [[player]] that has a cfg.
func (k *checks) instanceKeys(key string, p Player) {
	if p.Prefix != "" {
		k.say(key+".prefix", nameProblem(p.Prefix))
	}
	if _, _, err := parseInstanceAddress(p.Address); err != nil {
		k.say(key+".address", err.Error())
	}
}

// instanceWorld returns the name of an instance's world. Real robots that share a
// file usually share a floor too, so a prefix separates only simulations.
func instanceWorld(p Player, file *playercfg.File) string {
	worldFile, _, _ := file.Worldfile()
	_, simulated := file.Simulation()
	hasOwnWorld := worldFile != "" || simulated && p.Prefix != ""
	if p.World != "" || !hasOwnWorld {
		return p.World
	}
	name := filepath.Base(cmp.Or(worldFile, p.CFG))
	return p.Prefix + strings.TrimSuffix(name, filepath.Ext(name))
}

func canonicalAddress(address string) string {
	return strings.Replace(strings.ToLower(address), localhost+":", "127.0.0.1:", 1)
}

// serverOwners maps each Player server to the index of the first [[player]] whose cfg uses it.
type serverOwners map[string]int

// claim notes all servers of one table. It returns the first that an earlier table with another
// prefix uses, or "". Files with the same prefix may describe different robots of one server.
func (o serverOwners) claim(tables []Player, table int, servers []Player) (shared string, earlier int) {
	for _, server := range servers {
		addresses := append([]string{server.Address}, server.Ports.Addresses()...)
		if server.Simulation != nil {
			addresses = append(addresses, server.Simulation.Address)
		}
		for _, address := range addresses {
			canonical := canonicalAddress(address)
			owner, used := o[canonical]
			if !used {
				o[canonical] = table
			} else if shared == "" && tables[owner].Prefix != tables[table].Prefix {
				shared = address
				earlier = owner
			}
		}
	}
	return shared, earlier
}
