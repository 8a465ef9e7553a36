package side

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os/exec"
	"syscall"

	"callboard/bridge/extensions/standby/virtualip"
	"callboard/internal/metric"
)

// virtualAddress returns standby.address, and whether it is set.
func (s *side) virtualAddress() (virtualip.Config, bool) {
	c := s.env.Config.Standby
	address, err := netip.ParsePrefix(c.Address) // validated with the configuration
	return virtualip.Config{Address: address, Interface: c.Interface}, err == nil
}

// monitorAddress adds the address metric, and logs a problem before a takeover depends on it.
func (s *side) monitorAddress() {
	if c := s.env.Config.Standby; c.Address == "" && len(c.OnActive) == 0 {
		return
	}
	s.env.Metrics.Func("callboard_standby_address_ok", "0 if this side cannot hold the virtual address, or standby.on_active failed.",
		func() float64 { return metric.Bool(s.addressProblem() == "") })
	if problem := s.addressProblem(); problem != "" {
		s.log.Error("this side cannot hold the virtual address", "error", problem)
	}
}

// move holds the virtual address until ctx ends, and runs standby.on_active.
func (s *side) move(ctx context.Context) {
	c := s.env.Config.Standby
	if address, ok := s.virtualAddress(); ok {
		t := seconds(c.Heartbeat)
		s.moving.Go(func() { virtualip.Keep(ctx, address, s.recordAddress, t, 10*t) })
	}
	if len(c.OnActive) > 0 {
		s.moving.Go(func() {
			if out, err := exec.CommandContext(ctx, c.OnActive[0], c.OnActive[1:]...).CombinedOutput(); err != nil && ctx.Err() == nil {
				s.commandResult.Store(&err)
				s.log.Error("standby.on_active has failed", "command", c.OnActive, "error", err, "output", string(out))
			}
		})
	}
}

// recordAddress stores the result of an attempt to hold the address, and logs changes.
func (s *side) recordAddress(err error) {
	err = explainAddress(err)
	before := s.addressResult.Swap(&err)
	failedBefore := before != nil && *before != nil
	if err != nil && !failedBefore {
		s.log.Error("this side is active but could not acquire the virtual address", "error", err)
	} else if err == nil && failedBefore {
		s.log.Info("this side has acquired the virtual address")
	}
}

// Ready reports why the active side does not hold its virtual address.
func (s *side) Ready() error {
	if _, ok := s.virtualAddress(); !ok {
		return nil
	}
	if result := s.addressResult.Load(); result != nil {
		return *result
	}
	return errors.New("the virtual address is not assigned yet")
}

// addressProblem returns Standing.AddressError.
func (s *side) addressProblem() string {
	var err error
	if result := s.addressResult.Load(); result != nil {
		err = *result
	} else if address, ok := s.virtualAddress(); ok {
		err = explainAddress(virtualip.Check(address))
	}
	if err != nil {
		return err.Error()
	}
	if result := s.commandResult.Load(); result != nil {
		return fmt.Sprintf("standby.on_active: %v", *result)
	}
	return ""
}

// explainAddress adds the configuration key to an error, and the remedy if a permission is missing.
func explainAddress(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, syscall.EPERM), errors.Is(err, syscall.EAFNOSUPPORT):
		return fmt.Errorf("standby.address: %w; it needs CAP_NET_ADMIN, CAP_NET_RAW and packet sockets (systemd drop-in: /usr/share/callboard/standby-address.conf)", err)
	}
	return fmt.Errorf("standby.address: %w", err)
}
