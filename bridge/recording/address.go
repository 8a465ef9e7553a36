package recording

import (
	"net"
	"strconv"
)

// ServerPort returns the TCP port in Record.Player. Published, ROS and simulated robots may have none.
func ServerPort(address string) (port uint32, found bool) {
	_, text, err := net.SplitHostPort(address)
	if err != nil {
		return 0, false
	}
	number, err := strconv.ParseUint(text, 10, 16)
	return uint32(number), err == nil && number > 0
}
