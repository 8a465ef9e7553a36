package cmdports

import (
	"errors"
	"fmt"
	"math"
	"net"
	"strconv"
	"strings"

	"callboard/cmd/callboard/internal/commands/cmdutil"

	"github.com/urfave/cli/v2"
)

// PlayerPortFlag returns --player-port. note ends its help text.
func PlayerPortFlag(note string) cli.Flag {
	value := &cmdutil.FlagValue[int]{Parse: func(text string) (int, error) {
		port, err := strconv.ParseUint(text, 10, 16)
		if err != nil {
			return 0, errors.New("expected a port number up to 65535")
		}
		return int(port), nil
	}}
	return &cli.GenericFlag{Name: "player-port", Value: value, Usage: "first Player `PORT`; the others follow" + note}
}

// PlayerPort returns the value of --player-port, and whether it was given.
func PlayerPort(c *cli.Context) (port int, given bool) {
	value, ok := c.Generic("player-port").(*cmdutil.FlagValue[int])
	if !ok {
		return 0, false
	}
	return value.Value, value.Given
}

// WithPlayerPort returns HOST or HOST:PORT with the port of --player-port, if that was given.
func WithPlayerPort(c *cli.Context, address string) string {
	port, given := PlayerPort(c)
	if !given {
		return address
	}
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		host = strings.Trim(address, "[]")
	}
	return net.JoinHostPort(host, strconv.Itoa(port))
}

// portInUseError reports a taken address, and the flag that moves it.
type portInUseError struct{ address, flag string }

func (e *portInUseError) Error() string {
	return fmt.Sprintf("port %s is in use; choose another with %s, or 0 for a free one", e.address, e.flag)
}

// ListenSimulated is ListenNext for the Player servers of sim and demo.
func ListenSimulated(bind cmdutil.BindFunc, first string, offset int, other bool) (net.Listener, error) {
	if port := PortOfAddress(first); port <= math.MaxUint16 && port+offset > math.MaxUint16 {
		return nil, cmdutil.Usagef("there are not enough ports above %d for all robots; choose a lower one with --player-port", port)
	}
	socket, err := ListenNext(bind, first, offset, other)
	if taken, ok := errors.AsType[*portInUseError](err); ok {
		taken.flag = "--player-port"
	}
	return socket, err
}

// PortOfAddress returns the port of HOST:PORT, or 0 if it has none. ListenNext reports invalid addresses.
func PortOfAddress(address string) int {
	_, text, _ := net.SplitHostPort(address)
	port, _ := strconv.Atoi(text)
	return port
}
