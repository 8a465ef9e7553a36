package hosting

import (
	"context"
	"maps"
	"strconv"

	"callboard/bridge/node/poll"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/presses"
	"callboard/internal/deadline"
	"callboard/internal/sorting"
)

// handover is the spells of a robot that has moved away, until its new host has them. Its JSON is stored.
type handover struct {
	Robot  string      `json:"robot"`
	Spells presses.Log `json:"spells"`
}

// yield evicts a robot whose name belongs elsewhere, and keeps its spells for that broker.
func (s *Service) yield(h *host) {
	if len(h.spells) > 0 {
		now := s.config.Clock.Micro()
		next := &handover{Robot: h.robot, Spells: presses.Log(h.spells).Ended(now)}
		key := api.JoinKey(h.robot, strconv.FormatInt(now, 10))
		s.storeLater(api.SpaceHandovers, key, api.EncodeValue(next))
		s.keepHandover(key, next)
	}
	s.evict(h)
}

func (s *Service) keepHandover(key string, one *handover) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.handovers[key] = one
}

// runHandovers offers each handover to its robot's host, until ctx ends.
func (s *Service) runHandovers(ctx context.Context) {
	for deadline.Pause(ctx, s.config.Heartbeat) {
		s.offerHandovers(ctx)
		for s.network.IsLinked() && deadline.Pause(ctx, probeEach) {
			s.offerHandovers(ctx)
		}
	}
}

func (s *Service) offerHandovers(ctx context.Context) {
	s.mu.Lock()
	pending := maps.Clone(s.handovers)
	s.mu.Unlock()
	for _, key := range sorting.Keys(pending) {
		if !s.takeHandover(pending[key]) && !s.sendHandover(ctx, pending[key]) {
			continue
		}
		s.storeLater(api.SpaceHandovers, key, "")
		s.mu.Lock()
		delete(s.handovers, key)
		s.mu.Unlock()
	}
}

// sendHandover reports whether another broker has stored the spells.
func (s *Service) sendHandover(ctx context.Context, one *handover) bool {
	ctx, cancel := context.WithTimeout(ctx, poll.Timeout)
	defer cancel()
	answer, err := s.network.Ask(ctx, "", one.Robot, &Question{Handover: one})
	return err == nil && string(answer) == "true"
}

// takeHandover adds spells to their robot, and reports false if that is not here.
func (s *Service) takeHandover(one *handover) bool {
	h := s.lockHost(one.Robot)
	defer s.unlockHost(h)
	if !s.reads(one.Robot) {
		return false
	}
	s.robots.Publishers().MergeSpells(one.Robot, one.Spells)
	s.mirror(h)
	return true
}
