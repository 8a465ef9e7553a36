package gateway

import (
	"slices"

	"callboard/player"
	"callboard/player/client"
)

// chooseHost finds the robot whose port also serves the devices of the server's other robots,
// its guests. That is the first robot whose indexes all equal the server's, so that its port
// suits programs for that robot and programs for the whole server. own is indexed as r.robots.
func (r *remote) chooseHost(own [][]client.Device) {
	if r.host != nil || len(r.robots) < 2 || len(r.robots[0].port.robots) > 1 {
		return
	}
	for i, robot := range r.robots {
		robot.number(own[i])
		if slices.ContainsFunc(own[i], robot.owns) && robot.numbering.keepsIndexes() {
			robot.numbering.same = true // a device that appears later must not take a guest's index
			r.host = robot
			return
		}
	}
	isComplete := !slices.ContainsFunc(own, func(devices []client.Device) bool { return len(devices) == 0 })
	if isComplete && !r.warnedOfNoHost {
		r.warnedOfNoHost = true
		r.log.Warn("no gateway port has this Player server's indexes, so a program must use one port for each robot",
			"hint", "give one robot the lowest indexes of each interface")
	}
}

// keepsIndexes reports whether every device so far has the index that it would have with same set.
func (n *numbering) keepsIndexes() bool {
	unchanged := numbering{same: true, board: n.board}
	for there, here := range n.known {
		if want, _ := unchanged.local(player.Addr{Interf: there.interf, Index: there.index}); here != want {
			return false
		}
	}
	return true
}

// admitGuests returns the listed devices that belong to other robots, and notes their owners.
func (r *robot) admitGuests(listed []client.Device) []client.Device {
	var guests []client.Device
	for _, d := range listed {
		owners := r.remote.owners[deviceOf(d.Addr)]
		if len(owners) == 1 && r.remote.robots[owners[0]] != r {
			r.guests.Store(deviceOf(d.Addr), r.remote.robots[owners[0]])
			guests = append(guests, d)
		}
	}
	return guests
}

// ownerOf returns the robot whose rules and limits apply to a device of the Player server.
func (r *robot) ownerOf(there player.Addr) *robot {
	if owner, isGuest := r.guests.Load(deviceOf(there)); isGuest {
		return owner.(*robot)
	}
	return r
}

// Unlisted keeps guests out of the device list, because a client that opens every listed
// device, such as another broker, would take them for this robot's.
func (r *robot) Unlisted(a player.Addr) bool {
	there, ok := r.there(a)
	return ok && r.ownerOf(there) != r
}
