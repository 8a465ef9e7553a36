package layout

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"callboard/bridge/drive/planners"
	"callboard/player"
	"callboard/subscribe"
)

// Movable reports whether the motion owner controls the devices of an interface.
func Movable(i player.Interface) bool {
	_, body := planners.ZeroVelocity(i)
	return body != nil || i == player.InterfacePlanner
}

// Bare removes the host and port from an address.
func Bare(a player.Addr) player.Addr { return player.Addr{Interf: a.Interf, Index: a.Index} }

// Wanted reports whether patterns ask for a device. "*" stands for all that
// conditions know; what is named is opened whatever it is.
func Wanted(patterns []string, a player.Addr) bool {
	known := func() bool {
		return a.Interf == player.InterfaceTopic || slices.Contains(subscribe.Interfaces(), a.Interf.String())
	}
	if len(patterns) == 0 {
		return known()
	}
	for _, p := range patterns {
		whole, _ := path.Match(p, a.String())
		kind, _ := path.Match(p, a.Interf.String())
		if (whole || kind) && (p != "*" || known()) {
			return true
		}
	}
	return false
}

// ParseDevice is the inverse of player.Addr.String.
func ParseDevice(device string) (a player.Addr, ok bool) {
	name, number, _ := strings.Cut(device, ":")
	interf, ok := player.ParseInterface(name)
	index, err := strconv.ParseUint(number, 10, 16)
	return player.Addr{Interf: interf, Index: uint16(index)}, ok && err == nil
}
