package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"callboard/player"
	"callboard/player/joined"
)

// ErrPortSilent is in the error of a Sync that only the home port has answered.
var ErrPortSilent = errors.New("not confirmed")

// syncOtherPorts follows the home port's Sync, by which all earlier commands have been routed.
// A port that stays silent is dropped, because later replies would wait for it.
func (c *Client) syncOtherPorts(ctx context.Context, s *session) error {
	several, ok := s.conn.(*joined.Conn)
	if !ok {
		return nil
	}
	for _, b := range several.Commanded() {
		answered := make(chan error, 1)
		go func() {
			err := c.syncPortOf(context.WithoutCancel(ctx), b.AtHome().Addr())
			if err != nil {
				several.Drop(b.Address)
			}
			answered <- err
		}()
		var err error
		select {
		case err = <-answered:
		case <-ctx.Done():
			err = ctx.Err()
		}
		if err != nil {
			return fmt.Errorf("%w by %s at %s: %w", ErrPortSilent, b.AtHome().Addr(), b.Address, err)
		}
	}
	return nil
}

func (s *session) bannerWaitOfDial() time.Duration {
	if several, ok := s.conn.(*joined.Conn); ok {
		return several.BannerWait()
	}
	return 0
}

// Missing returns the devices of Config.Ports whose ports did not answer when the session began.
func (c *Client) Missing() []player.Addr {
	s, err := c.current()
	if err != nil {
		return nil
	}
	return s.missing()
}

func (s *session) missing() (all []player.Addr) {
	if several, ok := s.conn.(*joined.Conn); ok {
		for _, b := range several.Missing() {
			all = append(all, b.AtHome().Addr())
		}
	}
	return all
}

func (s *session) warnOfMissingPorts() {
	if several, ok := s.conn.(*joined.Conn); ok {
		for address, err := range several.Unreachable() {
			s.log.Warn("a port of the robot is unreachable, so its devices are neither read nor stopped; retrying", "port", address, "err", err)
		}
	}
}
