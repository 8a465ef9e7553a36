package pilot

import (
	"sync"
	"time"

	"callboard/player"
)

const maxClockDrift = 1e-3 // s per s by which a robot's clock may lose on the broker's

// armClocks dates the readings of actarrays by their stamps. It is safe for concurrent use.
type armClocks struct {
	mu       sync.Mutex
	byDevice map[player.Addr]armClock
}

type armClock struct {
	stamp   float64 // of the latest reading
	takenAt time.Time
}

// date returns when a reading would have arrived with the least delay that its device has shown.
func (c *armClocks) date(device player.Addr, stamp float64, arrivedAt time.Time) (takenAt time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	takenAt = arrivedAt
	last, isKnown := c.byDevice[device]
	elapsed := (stamp - last.stamp) * (1 + maxClockDrift)
	if isKnown && elapsed >= 0 && elapsed < arrivedAt.Sub(last.takenAt).Seconds() {
		takenAt = last.takenAt.Add(time.Duration(elapsed * float64(time.Second)))
	}
	if c.byDevice == nil {
		c.byDevice = map[player.Addr]armClock{}
	}
	c.byDevice[device] = armClock{stamp, takenAt}
	return takenAt
}

func (c *armClocks) reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.byDevice)
}
