package client

import (
	"time"

	"callboard/player"
	"callboard/player/checkpoint"
)

// ReviewConsumers makes the session ask Config.HasConsumer again, if a replay waits for that.
func (c *Client) ReviewConsumers() {
	if s, err := c.current(); err == nil && s.awaitingLog.Load() != nil {
		s.call()
	}
}

// ReplayAwaitsConsumer reports whether the server is our replay, and starts with the first consumer.
// It needs Config.Room.
func (c *Client) ReplayAwaitsConsumer() bool { return c.hasPace(checkpoint.AwaitsConsumer) }

// hasConsumer reports whether somebody takes the readings, from the handler or the relay.
func (c *Client) hasConsumer() bool {
	c.mu.Lock()
	isRelayed := len(c.demand) > 0
	c.mu.Unlock()
	return isRelayed || c.cfg.HasConsumer == nil || c.cfg.HasConsumer()
}

// reportNoConsumer asks a replay not to start for the devices that the session is about to open.
func (s *session) reportNoConsumer(log player.Addr) error {
	if s.client.hasConsumer() {
		return nil
	}
	s.awaitingLog.Store(&log)
	return s.own(time.Now(), log, checkpoint.NoConsumer, nil, func(a answer) error {
		if a.header.Type == player.Nack { // this replay does not wait
			s.awaitingLog.Store(nil)
		}
		return nil
	})
}

// reportConsumer follows each change of the consumers, until the first reading has come.
func (s *session) reportConsumer(now time.Time) error {
	log := s.awaitingLog.Load()
	if log == nil {
		return nil
	}
	if !s.heard.IsZero() {
		s.awaitingLog.Store(nil)
		return nil
	}
	if !s.client.hasConsumer() || s.pending.crowded(id(*log), checkpoint.NewConsumer) {
		return nil
	}
	return s.own(now, *log, checkpoint.NewConsumer, nil, func(answer) error { return nil })
}
