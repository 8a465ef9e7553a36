package config

import (
	"net"
	"slices"
	"strconv"

	"callboard/internal/problem"
	"callboard/player/playercfg"
)

// foreignBase is a base that a driver requires from another Player process.
type foreignBase struct {
	driver  string
	address string // of that process's port
	pos     problem.Place
}

// foreignBases returns the bases that a file on a host requires, but does not provide.
func foreignBases(file *playercfg.File, host string) (all []foreignBase) {
	isOwnPort := map[int]bool{}
	for _, d := range file.Drivers {
		for _, a := range d.Provides {
			isOwnPort[a.Port] = true
		}
	}
	for _, d := range file.Drivers {
		for _, a := range d.Requires {
			if a.Interface != "position2d" || a.Local() && isOwnPort[a.Port] {
				continue
			}
			if a.Local() {
				a.Host = host
			}
			all = append(all, foreignBase{driver: d.Name, address: net.JoinHostPort(a.Host, strconv.Itoa(a.Port)), pos: a.Pos})
		}
	}
	return all
}

// warnOfForeignBases warns once for each server that is read, and whose base another process drives.
func warnOfForeignBases(all []foreignBase, servers []Player) (warnings problem.List) {
	isWarned := map[string]bool{}
	for _, base := range all {
		isRead := slices.ContainsFunc(servers, func(p Player) bool { return canonicalAddress(p.Address) == canonicalAddress(base.address) })
		if isRead && !isWarned[base.address] {
			isWarned[base.address] = true
			warnings.Warnf(base.pos, "%s requires the base at %s, which another Player serves, so one robot counts as two, and may be its own nearest robot; "+
				"expected the driver in that Player's file, or only one of the two files", base.driver, base.address)
		}
	}
	return warnings
}
