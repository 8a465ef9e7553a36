package lan

import (
	"errors"
	"fmt"
	"net"
	"runtime"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// The devices by which peers reach each other.
const (
	tunDevice = "lan0"
	loopback  = "lo"
)

// addressOf returns a machine's address on a device.
func addressOf(device string, machine int) net.IP {
	if device == loopback {
		return net.IPv4(127, 0, 0, 1)
	}
	return net.IPv4(10, 214, 0, byte(machine+1))
}

// inNamespace calls do in a new network namespace, which lasts as long as what do opens
// or starts there.
func inNamespace(do func() error) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // and never unlocked: the thread ends with the goroutine
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			done <- fmt.Errorf("%w: %w", ErrUnavailable, err)
			return
		}
		done <- do()
	}()
	return <-done
}

// openTUN makes this namespace's tunDevice, and returns its other end.
func openTUN() (fd int, err error) {
	if fd, err = unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0); err != nil {
		return 0, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	request, _ := unix.NewIfreq(tunDevice) // the name is short enough
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		unix.Close(fd)
		return 0, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return fd, nil
}

// bringUp gives a device of this namespace its address, and the route to the group.
func bringUp(device string, machine int) error {
	l, err := netlink.LinkByName(device)
	if err != nil {
		return err
	}
	address := addressOf(device, machine)
	return errors.Join(
		netlink.LinkSetUp(l),
		netlink.AddrReplace(l, &netlink.Addr{IPNet: &net.IPNet{IP: address, Mask: address.DefaultMask()}}),
		netlink.RouteAdd(&netlink.Route{LinkIndex: l.Attrs().Index, Dst: netlink.NewIPNet(group.Addr().AsSlice()), Src: address, Scope: netlink.SCOPE_LINK}),
	)
}
