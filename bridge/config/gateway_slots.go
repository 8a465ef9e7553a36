package config

import (
	"slices"

	"callboard/internal/sorting"
	"callboard/player/playercfg"
)

// GatewaySlots returns a robot's name for each gateway port, or "" for one that stays unused.
func (c *Config) GatewaySlots() (slots []string) {
	if names := c.RobotNames(); len(names) > MaxGatewayPorts { // they share one port
		return names
	}
	for _, p := range c.Players {
		slots = append(slots, p.slots()...)
	}
	return slots
}

func (p Player) slots() []string {
	if p.GatewaySlots != nil {
		return p.GatewaySlots
	}
	return p.Names()
}

// inGatewayOrder returns the Players of a file. Each share with a readable device counts for a
// gateway port, so a robot's port does not depend on which other shares form one robot.
func inGatewayOrder(byPort map[int]*Player, shares []playercfg.Share, robots []playercfg.Robot, prefix string) (players []Player) {
	var ports []int
	sharesAt := map[int][]playercfg.Share{}
	for _, s := range shares {
		if !slices.ContainsFunc(s.Devices, isReadable) {
			continue
		}
		if sharesAt[s.Port] == nil {
			ports = append(ports, s.Port)
		}
		sharesAt[s.Port] = append(sharesAt[s.Port], s)
	}
	for _, port := range sorting.Keys(byPort) {
		if sharesAt[port] == nil { // its robots have readable devices only elsewhere
			ports = append(ports, port)
		}
	}
	atHome := map[playercfg.Address]string{}
	for _, r := range robots {
		for _, a := range r.Devices {
			if a.Port == r.Port {
				atHome[a] = prefix + r.Name
			}
		}
	}
	var slots []string // since the previous Player
	for _, port := range ports {
		slots = append(slots, slotsOf(sharesAt[port], atHome)...)
		if p := byPort[port]; p != nil {
			p.setGatewaySlots(slots)
			players = append(players, *p)
			slots = nil
		}
	}
	if len(players) > 0 && len(slots) > 0 {
		last := &players[len(players)-1]
		last.GatewaySlots = append(last.slots(), slots...)
	}
	return players
}

// slotsOf returns the slots of one port's shares. atHome has the robots of the devices that are on their robot's port.
func slotsOf(shares []playercfg.Share, atHome map[playercfg.Address]string) (slots []string) {
	sorting.SortFunc(shares, func(a, b playercfg.Share) int { return byNumber(a.Name, b.Name) })
	isTaken := map[string]bool{}
	for _, s := range shares {
		slot := ""
		for _, a := range s.Devices {
			if robot := atHome[a]; slot == "" && !isTaken[robot] {
				slot = robot
			}
		}
		isTaken[slot] = true
		slots = append(slots, slot)
	}
	return slots
}

// setGatewaySlots also gives a slot to each robot that has none.
func (p *Player) setGatewaySlots(slots []string) {
	if slices.Equal(slots, p.Names()) {
		return
	}
	for _, name := range p.Names() {
		if !slices.Contains(slots, name) {
			slots = append(slots, name)
		}
	}
	p.GatewaySlots = slots
}
