package joined

import (
	"fmt"
	"slices"

	"callboard/player"
	"callboard/player/iface"
)

// home is the number of the home port.
const home = 0

// placed is a device with the number of its port.
type placed struct {
	port int
	Device
}

// router translates between the joined connection and its ports. It does no I/O.
type router struct {
	ports   int
	sources map[Device]placed // by alias
	aliases map[placed]Device
	lent    []Device
	missing []Device // aliases, which must not lead to a device of the home port

	addresses []string         // of the other ports
	commanded map[int]Borrowed // by port: the device of its latest command

	homeAddr player.Addr           // has the host and port that the home port's server puts into addresses
	awaited  map[uint8][]*exchange // by subtype, oldest first
}

// exchange is a request of the player interface that the client has no reply to yet.
type exchange struct {
	owing   []int // ports
	replies map[int]player.Message
}

func newRouter(p Ports) *router {
	addresses := p.Addresses()
	r := &router{ports: 1 + len(addresses), sources: map[Device]placed{}, aliases: map[placed]Device{}, lent: p.Lent, awaited: map[uint8][]*exchange{}}
	r.addresses = addresses
	r.commanded = map[int]Borrowed{}
	for _, b := range p.Borrowed {
		source := placed{1 + slices.Index(addresses, b.Address), b.Device}
		r.sources[b.AtHome()] = source
		r.aliases[source] = b.AtHome()
	}
	return r
}

// route readdresses a message of the client, and returns the ports that get it.
func (r *router) route(m *player.Message) (ports []int) {
	alias := subject(*m)
	if m.Interf != player.InterfacePlayer && slices.Contains(r.missing, alias) {
		return nil
	}
	ports = []int{home}
	if source, isBorrowed := r.sources[alias]; isBorrowed {
		if m.Type == player.Command {
			r.commanded[source.port] = Borrowed{Address: r.addresses[source.port-1], Device: source.Device, Alias: alias.Index}
		}
		setSubject(m, source.Addr())
		ports = []int{source.port}
	}
	if m.Interf != player.InterfacePlayer || m.Type != player.Request {
		return ports
	}
	if isForAll(m.Subtype) {
		for port := 1; port < r.ports; port++ {
			ports = append(ports, port)
		}
	}
	if isForAll(m.Subtype) || namesDevice(*m) {
		r.awaited[m.Subtype] = append(r.awaited[m.Subtype], &exchange{owing: slices.Clone(ports), replies: map[int]player.Message{}})
	}
	return ports
}

func isForAll(subtype uint8) bool {
	return subtype == player.PlayerDevlist || subtype == player.PlayerDatamode
}

// receive takes a port's message, and returns those that the client gets now.
func (r *router) receive(port int, m player.Message) ([]player.Message, error) {
	if alias, isBorrowed := r.aliases[placed{port, subject(m)}]; isBorrowed {
		setSubject(&m, r.atHome(alias))
	} else if port != home && m.Interf != player.InterfacePlayer {
		return nil, nil // nobody has opened it
	}
	if m.Interf == player.InterfacePlayer {
		for _, x := range r.awaited[m.Subtype] {
			if at := slices.Index(x.owing, port); at >= 0 {
				x.owing = slices.Delete(x.owing, at, at+1)
				x.replies[port] = m
				return r.takeAnswered(m.Subtype)
			}
		}
	}
	return []player.Message{m}, nil
}

func (r *router) atHome(d Device) player.Addr {
	return player.Addr{Host: r.homeAddr.Host, Robot: r.homeAddr.Robot, Interf: d.Interf, Index: d.Index}
}

// takeAnswered returns the replies of a subtype that wait for no earlier one.
func (r *router) takeAnswered(subtype uint8) (replies []player.Message, err error) {
	for len(r.awaited[subtype]) > 0 && len(r.awaited[subtype][0].owing) == 0 {
		reply, err := r.combine(r.awaited[subtype][0])
		if err != nil {
			return nil, err
		}
		replies = append(replies, reply)
		r.awaited[subtype] = r.awaited[subtype][1:]
	}
	return replies, nil
}

// combine returns the one reply of an exchange. It is a NACK if any port has sent one.
func (r *router) combine(x *exchange) (player.Message, error) {
	for _, reply := range x.replies {
		if reply.Type == player.Nack || len(x.replies) == 1 && !isForAll(reply.Subtype) {
			return reply, nil
		}
	}
	reply := x.replies[home]
	if reply.Subtype != player.PlayerDevlist {
		return reply, nil
	}
	var all iface.DeviceDevlist
	for port := range r.ports {
		var list iface.DeviceDevlist
		if err := iface.Decode(x.replies[port].Body, &list); err != nil {
			return reply, fmt.Errorf("device list: %w", err)
		}
		if port == home && len(list.Devices) > 0 {
			r.homeAddr = list.Devices[0]
		}
		all.Devices = append(all.Devices, r.visible(port, list.Devices)...)
	}
	body, err := iface.Append(nil, &all)
	reply.Body = body
	return reply, err
}

// visible returns the devices of a port as the client sees them.
func (r *router) visible(port int, listed []player.Addr) (all []player.Addr) {
	for _, a := range listed {
		d := deviceOf(a)
		_, isShadowed := r.sources[d]
		if alias, isBorrowed := r.aliases[placed{port, d}]; isBorrowed {
			all = append(all, r.atHome(alias))
		} else if port == home && !isShadowed && !slices.Contains(r.lent, d) && !slices.Contains(r.missing, d) {
			all = append(all, a)
		}
	}
	return all
}
