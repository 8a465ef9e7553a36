package hosting

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"callboard/bridge/robots/published"
)

// Obstacle returns a remedy if an unreachable broker or a refused reading keeps a robot's published
// devices from counting, or else "".
func (s *Service) Obstacle(ctx context.Context, robot string) string {
	if s.reads(robot) || !s.network.IsLinked() {
		return s.localObstacle(ctx, robot)
	}
	claim := s.network.Claim(ctx, robot)
	if claim.Broker == "" {
		return ""
	}
	if slices.Contains(s.network.Reachable(ctx), claim.Broker) {
		ctx, cancel := context.WithTimeout(ctx, published.MaxLag/2)
		defer cancel()
		var remedy string
		body, err := s.network.Ask(ctx, claim.Broker, "", &Question{Obstacle: robot})
		if err != nil || json.Unmarshal(body, &remedy) != nil {
			return ""
		}
		return remedy
	}
	remedy := fmt.Sprintf("Broker %s has %s, and is unreachable. Start or reconnect that broker", claim.Broker, robot)
	if !claim.IsPublished {
		return remedy + "."
	}
	return remedy + ", or make the program publish again at another one."
}

func (s *Service) localObstacle(ctx context.Context, robot string) string {
	s.mu.Lock()
	isWatched := s.watched[robot]
	s.mu.Unlock()
	if !isWatched {
		return ""
	}
	unreachable, _ := s.network.Unreachable(ctx)
	h := s.lockHost(robot)
	defer s.unlockHost(h)
	for _, d := range h.statuses {
		last := h.events[d.Device]
		if last == nil || !d.LacksReading {
			continue
		}
		if !last.missedSince.IsZero() {
			return fmt.Sprintf("The latest reading for %s of %s was refused or lost. Make its program publish again.", d.Device, robot)
		}
		if last.isDoubted && s.isUpheld(h, last) && len(unreachable) > 0 {
			return fmt.Sprintf("The program that publishes %s of %s is running, but may have sent a later reading to an unreachable broker. Start or reconnect %s, or make the program publish again.",
				d.Device, robot, strings.Join(unreachable, ", "))
		}
	}
	return ""
}
