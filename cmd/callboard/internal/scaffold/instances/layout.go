package instances

import (
	"cmp"
	"fmt"
	"math"
	"net"
	"slices"
	"strconv"

	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/scaffold/netplan"
	"callboard/player"
)

// Max is the largest number of instances.
const Max = 1000

// Name returns the name of the instance with an index from 0. With a hyphen, it is the prefix of its robots and world.
func Name(index int) string { return "i" + strconv.Itoa(index+1) }

// Config describes the folder to generate.
type Config struct {
	Source    *Source
	Folder    string
	Count     int              // of instances
	Robots    int              // in each instance
	FirstPort int              // of the first instance; 0: the first unused one from 6665
	Gateway   string           // HOST:PORT of the first robot; "": no gateway
	Network   *netplan.Network // New sets the Sources of its brokers
}

// Ports is a range of consecutive ports.
type Ports struct{ First, Count int }

// Last returns the highest port.
func (p Ports) Last() int { return p.First + p.Count - 1 }

func (p Ports) String() string {
	if p.Count == 1 {
		return fmt.Sprintf("port %d", p.First)
	}
	return fmt.Sprintf("ports %d to %d", p.First, p.Last())
}

func (p Ports) overlaps(other Ports) bool { return p.First <= other.Last() && other.First <= p.Last() }

// Instance is one copy of the source.
type Instance struct {
	Name  string
	Ports Ports
}

// Share is the part of the instances that one broker reads.
type Share struct {
	Instances []Instance
	Gateway   Ports // First is 0 if there is no gateway, or if it picks free ports
}

// Layout assigns ports and brokers to the instances.
type Layout struct {
	Instances []Instance
	Shares    []Share // by broker

	config      Config
	origin      origin
	gatewayHost string
	reserved    []reservation
}

// reservation is a range of ports that no instance may use.
type reservation struct {
	ports Ports
	owner string
}

// New lays out the instances. Each broker reads consecutive ones, so that the gateway's ports are in their order.
func New(c Config) (*Layout, error) {
	brokers := c.Network.Brokers
	if c.Count > Max {
		return nil, fmt.Errorf("--instances %d: expected at most %d", c.Count, Max)
	}
	if len(brokers) > c.Count {
		return nil, fmt.Errorf("--brokers %d: expected at most one for each instance", len(brokers))
	}
	from, err := locateOrigin(c.Source.folder(), c.Folder)
	if err != nil {
		return nil, err
	}
	l := &Layout{config: c, origin: from, Instances: make([]Instance, c.Count)}
	for i := range brokers {
		l.Shares = append(l.Shares, Share{Instances: l.Instances[i*c.Count/len(brokers) : (i+1)*c.Count/len(brokers)]})
	}
	for _, address := range c.Source.External() {
		if address.Local() {
			l.reserved = append(l.reserved, reservation{Ports{address.Port, 1}, "the server required at " + address.Pos.String()})
		}
	}
	if err := l.reserve(Ports{c.Network.FirstPort, c.Network.PortCount()}, "--listen"); err != nil {
		return nil, err
	}
	if err := l.placeGateways(); err != nil {
		return nil, err
	}
	if err := l.placeInstances(); err != nil {
		return nil, err
	}
	for i, share := range l.Shares {
		brokers[i].Sources = l.brokerTables(share)
	}
	return l, nil
}

func (l *Layout) findConflict(ports Ports) int {
	return slices.IndexFunc(l.reserved, func(r reservation) bool { return r.ports.overlaps(ports) })
}

func (l *Layout) reserve(ports Ports, flag string) error {
	if ports.Last() > math.MaxUint16 {
		return fmt.Errorf("%s: the ports would exceed 65535; choose a lower one, or fewer instances", flag)
	}
	if i := l.findConflict(ports); i >= 0 {
		return fmt.Errorf("%s needs %s, but %s uses %s; choose another port", flag, ports, l.reserved[i].owner, l.reserved[i].ports)
	}
	l.reserved = append(l.reserved, reservation{ports, flag})
	return nil
}

func (l *Layout) placeGateways() error {
	if l.config.Gateway == "" {
		return nil
	}
	host, portText, splitErr := net.SplitHostPort(l.config.Gateway)
	first, portErr := strconv.ParseUint(portText, 10, 16)
	if splitErr != nil || portErr != nil {
		return fmt.Errorf("--gateway %q, expected HOST:PORT", l.config.Gateway)
	}
	l.gatewayHost = host
	if first == 0 {
		return nil
	}
	all := Ports{First: int(first)}
	for i, share := range l.Shares {
		count := len(share.Instances) * l.config.Robots
		if count > config.MaxGatewayPorts {
			count = 1
		}
		l.Shares[i].Gateway = Ports{all.Last() + 1, count}
		all.Count += count
	}
	return l.reserve(all, "--gateway")
}

// placeInstances gives each instance consecutive ports, and skips the reserved ones.
func (l *Layout) placeInstances() error {
	ports := Ports{cmp.Or(l.config.FirstPort, player.DefaultPort), len(l.config.Source.ports)}
	for i := range l.Instances {
		isFixed := i == 0 && l.config.FirstPort != 0
		for !isFixed && l.findConflict(ports) >= 0 {
			ports.First++
		}
		if err := l.reserve(ports, "--player-port"); err != nil {
			return err
		}
		l.Instances[i] = Instance{Name: Name(i), Ports: ports}
		ports.First += ports.Count
	}
	return nil
}

func (l *Layout) brokerTables(share Share) string {
	var text []byte
	if l.config.Gateway != "" {
		address := net.JoinHostPort(l.gatewayHost, strconv.Itoa(share.Gateway.First))
		text = fmt.Appendf(text, "\n[gateway]   # for Player programs; the first robot's port\nlisten = %q\n", address)
	}
	for _, instance := range share.Instances {
		text = fmt.Appendf(text, "\n[[player]]   # %s\ncfg = %q\nprefix = %q\n", instance.Ports, instance.Name+".cfg", instance.Name+"-")
	}
	return string(text)
}

// PlayerFiles returns the Player configurations of all instances.
func (l *Layout) PlayerFiles() (files []netplan.File) {
	for _, instance := range l.Instances {
		files = append(files, l.config.Source.copyFor(instance, l.origin)...)
	}
	return files
}
