package ledger

import (
	"slices"
	"strings"

	"callboard/bridge/robots/layout"
	"callboard/player"
)

// heirs are the robots that can inherit stops or holds.
type heirs struct {
	byAddress map[string][]*Server
	byBridge  map[string][]*Server // those whose address is "BRIDGE#NAME"
	byName    map[string]Robot
	borrowers map[string][]borrower // by the address of the device
	digests   map[*Server]string    // of the layouts that ofHold has compared
}

// borrower is a robot, and a device that it has on another port than its server's.
type borrower struct {
	robot  Robot
	device player.Addr
}

func newHeirs() heirs {
	return heirs{
		byAddress: map[string][]*Server{}, byBridge: map[string][]*Server{}, byName: map[string]Robot{},
		borrowers: map[string][]borrower{}, digests: map[*Server]string{},
	}
}

func (h heirs) add(s *Server) {
	h.byAddress[s.Address] = append(h.byAddress[s.Address], s)
	if bridge, _, hasName := strings.Cut(s.Address, "#"); hasName {
		h.byBridge[bridge] = append(h.byBridge[bridge], s)
	}
	for _, r := range s.robots() {
		h.byName[r.name()] = r
	}
	for _, b := range s.Borrowed {
		if index, ok := s.Layout.Stopper(b.AtHome().Addr()); ok {
			h.borrowers[b.Address] = append(h.borrowers[b.Address], borrower{Robot{s, index}, b.Addr()})
		}
	}
}

// borrowersOf returns the robots that borrow a device at an address which matches the patterns, each once.
func (h heirs) borrowersOf(address, patterns string) (robots []Robot) {
	for _, b := range h.borrowers[address] {
		if layout.Wanted(strings.Fields(patterns), b.device) && !slices.Contains(robots, b.robot) {
			robots = append(robots, b.robot)
		}
	}
	return robots
}

// ofStop returns the robots that must send a stop. sure is false if they may not have the device.
func (h heirs) ofStop(stop Stop) (robots []Robot, sure bool) {
	device, known := layout.ParseDevice(stop.Device)
	namesake, named := h.byName[stop.Robot]
	if !known && named && (stop.Address == "" || stop.Address == namesake.Server.Address) {
		return []Robot{namesake}, true
	}
	robots = h.borrowersOf(stop.Address, stop.Device)
	for _, s := range h.byAddress[stop.Address] {
		if !known { // any device of the server
			robots = append(robots, s.robots()...)
		} else if index, ok := s.Layout.Stopper(device); ok {
			robots = append(robots, Robot{s, index})
		}
	}
	if len(robots) == 0 && named { // its address may be spelt differently, or have changed
		return []Robot{namesake}, false
	}
	return robots, true
}

// ofHold returns the robots that may be a held one: those that may have its devices, and its
// namesake. inDoubt reports that one of them may be another robot.
func (h heirs) ofHold(hold Place) (robots []Robot, inDoubt bool) {
	namesake, named := h.byName[hold.Robot]
	if named && namesake.Server.Address == hold.Address && h.digest(namesake.Server) == hold.Layout {
		return []Robot{namesake}, false
	}
	borrowers := h.borrowersOf(hold.Address, hold.Devices)
	robots = slices.Clone(borrowers)
	for _, s := range h.serversAt(hold.Address) {
		for _, index := range s.Layout.Stoppers(strings.Fields(hold.Devices)) {
			robots = append(robots, Robot{s, index})
		}
	}
	if named && !slices.Contains(robots, namesake) {
		return append(robots, namesake), len(robots) > 0
	}
	hasNothingInCommon := func(r Robot) bool {
		return r.Server.Address != hold.Address && r.name() != hold.Robot && !slices.Contains(borrowers, r)
	}
	return robots, slices.ContainsFunc(robots, hasNothingInCommon)
}

// serversAt returns the servers at an address. A robot of a ROS bridge has the address
// "BRIDGE#NAME", or "BRIDGE" if the configuration names it, so each form stands for the other.
func (h heirs) serversAt(address string) []*Server {
	bridge, _, hasName := strings.Cut(address, "#")
	if hasName {
		return slices.Concat(h.byAddress[address], h.byAddress[bridge])
	}
	return slices.Concat(h.byAddress[address], h.byBridge[address])
}

func (h heirs) digest(s *Server) string {
	if h.digests[s] == "" {
		h.digests[s] = s.Layout.Digest()
	}
	return h.digests[s]
}
