package robots

import (
	"runtime"
	"time"
)

// cpuTime keeps a client from paying for the time in which other work had the CPU.
type cpuTime struct {
	isRunning bool
	readAt    time.Duration // of the thread's clock
	unspent   time.Duration // used by the thread, and not charged yet
}

// start keeps the calling goroutine on its thread until stop.
func (c *cpuTime) start() {
	c.stop()
	runtime.LockOSThread()
	c.readAt, c.isRunning = threadTime()
	if !c.isRunning {
		runtime.UnlockOSThread()
	}
}

func (c *cpuTime) stop() {
	if c.isRunning {
		c.isRunning = false
		now, _ := threadTime()                                    // start has read it
		c.unspent += min(now-c.readAt, max(0, quantum-c.unspent)) // for the short laps that a later reading charges
		runtime.UnlockOSThread()
	}
}

// limit shortens a lap and the laps before it to the CPU time that the thread has used.
func (c *cpuTime) limit(lap, earlier time.Duration) (time.Duration, time.Duration) {
	const coarsestTick = 10 * time.Millisecond // a clock may report the time of many laps at once
	if !c.isRunning {
		return lap, earlier
	}
	now, _ := threadTime() // start has read it
	used := now - c.readAt
	c.readAt = now
	c.unspent += used
	earlier = min(earlier, c.unspent)
	lap = min(lap, c.unspent-earlier)
	c.unspent -= lap + earlier
	if used > 0 {
		c.unspent = min(c.unspent, used, coarsestTick)
	}
	return lap, earlier
}
