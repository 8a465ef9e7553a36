package side

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"
	"time"

	"callboard/bridge/link"
	"callboard/bridge/overlay/api"
)

// holderAnswerTime is how long the program on the links port gets to identify itself.
const holderAnswerTime = 2 * time.Second

// checkTakeoverPorts tries the ports that only the active side opens, and fails if one is taken.
// It only warns of a missing address or interface, which may appear before the takeover.
func (s *side) checkTakeoverPorts() error {
	for _, err := range []error{s.probeLinksPort(), s.env.Process.ProbeSegments()} {
		if errors.Is(err, syscall.EADDRINUSE) || errors.Is(err, syscall.EACCES) {
			return fmt.Errorf("this side could not take over: %w", err)
		}
		if err != nil {
			s.log.Warn("a takeover needs an address that this machine does not have now", "error", err)
		}
	}
	return nil
}

// probeLinksPort does not keep the port, because two sides on one host may share it.
func (s *side) probeLinksPort() error {
	c := s.env.Config
	if c.Broker.Links == "" {
		return nil
	}
	socket, err := s.env.Process.ListenForLinks()
	if errors.Is(err, syscall.EADDRINUSE) {
		if s.isLinksPortOurs() {
			return nil
		}
		socket, err = s.env.Process.ListenForLinks() // the other side may have stopped meanwhile
	}
	if err == nil {
		return socket.Close()
	}
	host, _, _ := net.SplitHostPort(c.Broker.Links) // validated with the configuration
	isVirtual := strings.HasPrefix(c.Standby.Address, host+"/")
	if isVirtual && errors.Is(err, syscall.EADDRNOTAVAIL) {
		return nil
	}
	return err
}

// isLinksPortOurs reports whether another process of this broker holds the links port.
// A broker names itself when it refuses a caller that is not its neighbour.
func (s *side) isLinksPortOurs() bool {
	c := s.env.Config
	ctx, cancel := context.WithTimeout(context.Background(), holderAnswerTime)
	defer cancel()
	caller := link.Config{Self: "a standby's port check", Transport: s.env.Transport}
	holder := link.Neighbour{ID: api.BrokerID(c.Broker.ID), Address: c.Broker.Links}
	call, err := link.Call(ctx, caller, holder, c.Standby.Side, 0)
	if err == nil {
		call.Close()
		return true
	}
	return strings.Contains(err.Error(), fmt.Sprintf("is not a neighbour of broker %q", c.Broker.ID))
}

// openLinksPort returns the links port of a side that takes over, or nil if it has none.
// The robots need the side even while the port is unavailable, so that is not an error.
func (s *side) openLinksPort() net.Listener {
	address := s.env.Config.Broker.Links
	if address == "" {
		return nil
	}
	socket, err := s.env.Process.ListenForLinks()
	if err == nil {
		return socket
	}
	s.log.Warn("this side is active, but neighbours cannot connect to it; retrying", "error", err)
	return &pendingListener{address: pendingAddress(address), open: func() (net.Listener, error) {
		socket, err := s.env.Process.ListenForLinks()
		if err == nil {
			s.log.Info("this side now listens for links", "address", address)
		}
		return socket, err
	}}
}
