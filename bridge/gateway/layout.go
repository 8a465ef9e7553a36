package gateway

import (
	"context"
	"fmt"
	"net"
	"slices"
	"time"
)

// layout is an immutable snapshot of the robots and their ports.
type layout struct {
	players []*remote
	ports   []*port
	robots  map[string]*robot // by name
}

// AssignPorts returns each robot's offset from the first port. Robots in previous keep
// theirs. A new robot gets its position in names, or the next offset that is free.
// A name that is "" only fills a position.
func AssignPorts(names []string, previous map[string]int) map[string]int {
	offsets, taken := map[string]int{}, map[int]bool{}
	for _, name := range names {
		if offset, ok := previous[name]; ok {
			offsets[name], taken[offset] = offset, true
		}
	}
	for offset, name := range names {
		if _, ok := offsets[name]; ok || name == "" {
			continue
		}
		for taken[offset] {
			offset++
		}
		offsets[name], taken[offset] = offset, true
	}
	return offsets
}

// Reconfigure replaces Config.Players and Config.Offsets. kept maps the index of each
// unchanged Player server to its previous index; its programs stay connected. All other
// servers need a new Relay and Attach. Servers that share a port must be kept or replaced
// together. After an error nothing has changed. A stopped gateway returns net.ErrClosed.
func (g *Gateway) Reconfigure(players []Player, offsets map[string]int, kept map[int]int) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return net.ErrClosed
	}
	old, next := g.layout.Load(), &layout{robots: map[string]*robot{}}
	var all []*robot
	for i, p := range players {
		r, err := g.newRemote(p)
		if err != nil {
			return err
		}
		if previous, ok := kept[i]; ok {
			r = old.players[previous]
		}
		for _, one := range r.robots {
			next.robots[one.name] = one
		}
		all, next.players = append(all, r.robots...), append(next.players, r)
	}
	if err := g.openPorts(next, all, offsets); err != nil {
		next.release(old)
		return err
	}
	old.release(next)
	g.layout.Store(next)
	for _, p := range next.ports {
		if g.group != nil && p.stop == nil {
			g.start(p)
		}
	}
	return nil
}

func (g *Gateway) newRemote(p Player) (*remote, error) {
	r := &remote{gateway: g, address: p.Address, log: g.log.With("player", p.Address)}
	for _, one := range p.Robots {
		if err := checkPatterns(one); err != nil {
			return nil, err
		}
		r.robots = append(r.robots, &robot{name: one.Name, patterns: one.Devices, remote: r, commanded: map[device]time.Time{}})
	}
	return r, nil
}

// openPorts adds the ports of all robots to next, reusing the sockets that are open.
func (g *Gateway) openPorts(next *layout, all []*robot, offsets map[string]int) error {
	groups := [][]*robot{all}
	if len(all) <= maxPorts {
		groups = slices.Collect(slices.Chunk(all, 1))
	}
	for offset, group := range groups {
		if assigned, ok := offsets[group[0].name]; ok {
			offset = assigned
		}
		p := group[0].port
		if p == nil {
			var err error
			if p, err = g.openPort(offset, group); err != nil {
				return err
			}
		}
		next.ports = append(next.ports, p)
	}
	return nil
}

func (g *Gateway) openPort(offset int, group []*robot) (*port, error) {
	if old := g.layout.Load().at(offset); old != nil {
		return g.newPort(&lease{deadlineListener: old.listener.deadlineListener}, offset, group)
	}
	socket, err := g.listen(g.config.Listen, offset)
	if err != nil {
		return nil, err
	}
	interruptible, ok := socket.(deadlineListener)
	if !ok {
		socket.Close()
		return nil, fmt.Errorf("gateway: the listener on %s has no method SetDeadline", socket.Addr())
	}
	p, err := g.newPort(&lease{deadlineListener: interruptible}, offset, group)
	if err != nil {
		socket.Close()
	}
	return p, err
}

// at returns the port with an offset, or nil.
func (l *layout) at(offset int) *port {
	if i := slices.IndexFunc(l.ports, func(p *port) bool { return p.offset == offset }); i >= 0 {
		return l.ports[i]
	}
	return nil
}

// release stops the ports and closes the sockets that keep does not use.
func (l *layout) release(keep *layout) {
	for _, p := range l.ports {
		successor := keep.at(p.offset)
		if successor == p {
			continue
		}
		p.listener.passed.Store(successor != nil)
		if p.stop != nil {
			p.stop()
		} else if successor == nil {
			p.listener.Close()
		}
	}
}

// start runs a port. g.mu is held.
func (g *Gateway) start(p *port) {
	ctx, cancel := context.WithCancel(g.stop)
	done := make(chan struct{})
	p.stop = func() { cancel(); <-done }
	_ = p.listener.SetDeadline(time.Time{}) // Accept reports a closed socket
	g.group.Go(func() error {
		defer close(done)
		return p.server.Run(ctx)
	})
}
