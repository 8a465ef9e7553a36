package proximity

// Times in µs that decide whether a clock runs in real time.
const (
	bucketSpan = 300_000   // the least lag of this long is taken to be free of queueing
	maxWobble  = 100_000   // of that least lag, for a clock in real time
	maxGain    = 1_000_000 // on the arrival times within a bucket, beyond which a clock is fast
	unixTimes  = 1e14      // later timestamps count from 1970, earlier ones from some start
)

// clock compares one robot's timestamps with their arrival times. All times are in µs.
// A lag is an arrival time minus its timestamp.
type clock struct {
	timed          bool  // it has a sample
	stamp, arrived int64 // of the latest sample

	openStamp, opened int64 // of the sample that closed the previous bucket
	span              int64 // of that bucket
	least             int64 // lag in the open bucket
	fast              bool  // it ran well ahead of real time in the latest bucket

	// From the arrival time since until opened, the buckets' lags stayed in this range.
	since, lag, maxLag int64
}

// observe takes a sample, and reports whether it has closed a bucket.
func (c *clock) observe(stamp, arrived int64) bool {
	lag, span, progress := arrived-stamp, arrived-c.opened, stamp-c.openStamp
	c.stamp, c.arrived, c.least = stamp, arrived, min(c.least, lag)
	if c.timed && span >= 0 && span < bucketSpan && progress-span < maxGain {
		return false
	}
	c.fast = c.timed && progress > span+span/2
	low, high := min(c.lag, c.least), max(c.maxLag, c.least)
	switch {
	case !c.timed || c.fast || span < 0 || progress < span/2:
		c.since, c.lag, c.maxLag = arrived, lag, lag
	case high-low > maxWobble:
		c.since, c.lag, c.maxLag = arrived, c.least, c.least
	default:
		c.lag, c.maxLag = low, high
	}
	if c.timed {
		c.span = max(span, 0)
	}
	c.timed, c.openStamp, c.opened, c.least = true, stamp, arrived, -Never
	return true
}

// steady reports whether the clock has been seen to run in real time.
func (c *clock) steady() bool { return c.opened > c.since }

// current reports whether the clock is steady and has not fallen silent by an arrival time.
func (c *clock) current(arrived int64) bool {
	return c.steady() && arrived-c.arrived <= 3*c.span+proofRunning
}

// overlap returns for how long both clocks were seen to run in real time together.
func (c *clock) overlap(o *clock) int64 { return min(c.opened, o.opened) - max(c.since, o.since) }

func abs(v int64) int64 { return max(v, -v) }
