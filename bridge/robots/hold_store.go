package robots

import (
	"context"
	"errors"

	"callboard/subscribe/protocol"
)

// HoldStore durably records holds.
type HoldStore any

// storeHold records the robot's hold; nil clears it. Calls for one robot never overlap. After an
// error it is called again. caveat says why a stored hold may still not survive a takeover.
func (p *pilot) storeHold(ctx context.Context, hold *protocol.Hold) (caveat string, err error) {
	return "", errors.New("this broker has no store for holds")
}

// inheritedHold returns the hold that an earlier broker or session left, or nil. The pilot calls
// it once, when the broker is active and before it sends anything, and then stores the result again.
func (p *pilot) inheritedHold() *protocol.Hold { return nil }
