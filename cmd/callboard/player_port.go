package main

import (
	"errors"
	"fmt"
	"math"
	"net"
	"strconv"
	"strings"

	"callboard/cmd/callboard/internal/cmdutil"

	"github.com/urfave/cli/v2"
)

// playerPortFlag returns --player-port. note ends its help text.
func playerPortFlag(note string) cli.Flag {
	value := &cmdutil.FlagValue[int]{Parse: func(text string) (int, error) {
		port, err := strconv.ParseUint(text, 10, 16)
		if err != nil {
			return 0, errors.New("expected a port number up to 65535")
		}
		return int(port), nil
	}}
	return &cli.GenericFlag{Name: "player-port", Value: value, Usage: "first Player `PORT`; the others follow" + note}
}

// playerPort returns the value of --player-port, and whether it was given.
func playerPort(c *cli.Context) (port int, given bool) {
	value, ok := c.Generic("player-port").(*cmdutil.FlagValue[int])
	if !ok {
		return 0, false
	}
	return value.Value, value.Given
}

// withPlayerPort returns HOST or HOST:PORT with the port of --player-port, if that was given.
func withPlayerPort(c *cli.Context, address string) string {
	port, given := playerPort(c)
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

// listenSimulated is ListenNext for the Player servers of sim and demo.
func listenSimulated(bind cmdutil.BindFunc, first string, offset int, other bool) (net.Listener, error) {
	if port := portOfAddress(first); port <= math.MaxUint16 && port+offset > math.MaxUint16 {
		return nil, cmdutil.Usagef("there are not enough ports above %d for all robots; choose a lower one with --player-port", port)
	}
	socket, err := listenNext(bind, first, offset, other)
	if taken, ok := errors.AsType[*portInUseError](err); ok {
		taken.flag = "--player-port"
	}
	return socket, err
}

// portOfAddress returns the port of HOST:PORT, or 0 if it has none. ListenNext reports invalid addresses.
func portOfAddress(address string) int {
	_, text, _ := net.SplitHostPort(address)
	port, _ := strconv.Atoi(text)
	return port
}
