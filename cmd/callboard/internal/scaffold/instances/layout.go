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
	Variants  []Variant
	Folder    string
	Count     int              // of instances of each variant
	FirstPort int              // of the first instance; 0: the first unused one from 6665
	Gateway   string           // HOST:PORT of the first robot; "": no gateway
	Network   *netplan.Network // New sets the Sources of its brokers
}

// Variant is a configuration with one combination of values.
type Variant struct {
	Source *Source
	Robots int // in each instance
}

// CheckCount refuses too many instances: count of each of some variants.
func CheckCount(count, variants int) error {
	switch {
	case count > Max:
		return fmt.Errorf("--instances %d: expected at most %d", count, Max)
	case count*variants > Max:
		return fmt.Errorf("--instances %d of %d combinations are %d instances; expected at most %d", count, variants, count*variants, Max)
	}
	return nil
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

func (p Ports) list() (all []int) {
	for i := range p.Count {
		all = append(all, p.First+i)
	}
	return all
}

func (p Ports) overlaps(other Ports) bool { return p.First <= other.Last() && other.First <= p.Last() }

// Instance is one copy of a variant.
type Instance struct {
	Variant
	Name  string
	Ports Ports

	origin origin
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
	if err := CheckCount(c.Count, len(c.Variants)); err != nil {
		return nil, err
	}
	total := c.Count * len(c.Variants)
	if len(brokers) > total {
		return nil, fmt.Errorf("--brokers %d: expected at most one for each instance", len(brokers))
	}
	l := &Layout{config: c}
	for _, variant := range c.Variants {
		if err := l.addInstances(variant); err != nil {
			return nil, err
		}
	}
	for i := range brokers {
		l.Shares = append(l.Shares, Share{Instances: l.Instances[i*total/len(brokers) : (i+1)*total/len(brokers)]})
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

// addInstances adds those of a variant, without their ports.
func (l *Layout) addInstances(variant Variant) error {
	from, err := locateOrigin(variant.Source.Folder(), l.config.Folder)
	if err != nil {
		return err
	}
	for range l.config.Count {
		l.Instances = append(l.Instances, Instance{Variant: variant, Name: Name(len(l.Instances)), origin: from})
	}
	for _, address := range variant.Source.External() {
		if address.Local() {
			l.reserved = append(l.reserved, reservation{Ports{address.Port, 1}, "the server required at " + address.Pos.String()})
		}
	}
	return nil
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
		count := 0
		for _, instance := range share.Instances {
			count += instance.Robots
		}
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
	ports := Ports{First: cmp.Or(l.config.FirstPort, player.DefaultPort)}
	for i, instance := range l.Instances {
		ports.Count = len(instance.Source.ports)
		isFixed := i == 0 && l.config.FirstPort != 0
		for !isFixed && l.findConflict(ports) >= 0 {
			ports.First++
		}
		if err := l.reserve(ports, "--player-port"); err != nil {
			return err
		}
		l.Instances[i].Ports = ports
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

// PlayerFiles returns the Player configurations of all instances, and the worlds of those with parameters.
func (l *Layout) PlayerFiles() (files []netplan.File, err error) {
	for _, instance := range l.Instances {
		source := instance.Source
		if len(source.Parameters) == 0 {
			files = append(files, source.copyFor(instance.Name, instance.Ports.list(), instance.origin, "")...)
			continue
		}
		copies, err := source.copyWithWorld(instance.Name, instance.Ports.list(), l.config.Folder)
		if err != nil {
			return nil, err
		}
		files = append(files, copies...)
	}
	return files, nil
}
