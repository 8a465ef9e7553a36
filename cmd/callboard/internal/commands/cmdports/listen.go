package cmdports

import (
	"errors"
	"fmt"
	"net"
	"strconv"
	"syscall"

	"callboard/bridge"
	"callboard/bridge/gateway"
	"callboard/cmd/callboard/internal/commands/cmdutil"
)

// PrintGateway prints a line for each port where Player programs find robots.
func PrintGateway(env *cmdutil.Env, ports []gateway.Port) {
	for _, port := range ports {
		printPort(env, port.Address, port.Robots)
	}
}

// IsListenTaken reports whether it is the address of --listen that a new broker found in use.
func IsListenTaken(err error) bool {
	failed, ok := errors.AsType[*bridge.ListenError](err)
	return ok && errors.Is(failed, errInUse)
}

// ListenNext listens on the i-th port from an address on; port 0 takes free
// ones. A taken port is an error that names it, or, with other, replaced by a
// free one.
func ListenNext(bind cmdutil.BindFunc, address string, i int, other bool) (net.Listener, error) {
	host, text, err := net.SplitHostPort(address)
	if err != nil {
		return nil, cmdutil.Usagef("--listen %q: expected HOST:PORT", address)
	}
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return nil, cmdutil.Usagef("--listen %q: port %q, expected a number up to 65535", address, text)
	}
	if port != 0 {
		if port += uint64(i); port > 65535 {
			return nil, cmdutil.Usagef("--listen %q: there are not enough ports above it for all robots", address)
		}
	}
	at := net.JoinHostPort(host, strconv.FormatUint(port, 10))
	listener, err := bind.Listen(at)
	if err == nil {
		return listener, nil
	}
	if other && errors.Is(err, errInUse) {
		return bind.Listen(net.JoinHostPort(host, "0"))
	}
	return nil, ListenError(at, err)
}

// ListenError names the address that cannot be listened on.
func ListenError(address string, err error) error {
	if errors.Is(err, errInUse) {
		return &portInUseError{address: address, flag: "--listen"}
	}
	return fmt.Errorf("cannot listen on %s: %w", address, err)
}

// errInUse is the system's error for a taken address.
var errInUse error = syscall.EADDRINUSE
