package recording

import (
	"cmp"
	"math"
	"slices"
)

// Times are in s.
const (
	// regularGap is the longest time between the messages of a regular device, and the greatest change of their delay.
	regularGap = 0.25
	// runUp is enough for a reader to learn the rate and the clock of a regular device.
	runUp = 4
	// runOut is how long after a time a regular recording may still complete its readings.
	runOut = 2
)

// Chunk describes the messages in one chunk of an MCAP file.
type Chunk struct {
	Offset   int64   `json:"at"`
	Least    float64 `json:"from"` // s, of their stamps
	Greatest float64 `json:"to"`
	// IsIrregular says that a reader could learn something from them that it does not learn from any others.
	IsIrregular bool `json:"irregular,omitzero"`
	HasStart    bool `json:"start,omitzero"` // one is the first of a device, or of a session
}

// Skips reports whether the messages of the chunk at an offset are left out.
type Skips func(offset int64) bool

// skipping returns nil for no chunks.
func skipping(chunks []Chunk) Skips {
	if len(chunks) == 0 {
		return nil
	}
	return func(offset int64) bool {
		_, isFound := slices.BinarySearchFunc(chunks, offset, func(c Chunk, offset int64) int { return cmp.Compare(c.Offset, offset) })
		return isFound
	}
}

// SkipsOutside is for a search whose results between two stamps, in s, need no history. It leaves out the time before
// them, and the time after them, if that is regular: all devices send evenly, with one clock and a steady delay.
func (s *Survey) SkipsOutside(from, to float64) Skips {
	if s.Problems > 0 || s.Backwards > 0 {
		return nil
	}
	from = min(from, s.Last)
	to = max(to, s.First)
	skipsStart := !slices.ContainsFunc(s.Chunks, func(c Chunk) bool { return c.IsIrregular && !(c.Least > from) })
	skipsEnd := !slices.ContainsFunc(s.Chunks, func(c Chunk) bool { return c.IsIrregular && !(c.Greatest < to) })
	var skipped []Chunk
	for _, c := range s.Chunks {
		if skipsStart && c.Greatest < from-runUp || skipsEnd && c.Least > to+runOut {
			skipped = append(skipped, c)
		}
	}
	return skipping(skipped)
}

// SkipsBefore is for a replay that begins at a time of its timeline, in s. It keeps the beginnings of sessions and devices.
func (s *Survey) SkipsBefore(from float64) Skips {
	if s.Backwards > 0 || s.HasLag { // the timeline could take a skip for a change of a robot's clock
		return nil
	}
	leastOffset := 0.0
	for _, offset := range s.ClockOffsets {
		leastOffset = min(leastOffset, offset)
	}
	var skipped []Chunk
	for _, c := range s.Chunks {
		if !c.HasStart && c.Greatest-leastOffset < from-runOut {
			skipped = append(skipped, c)
		}
	}
	return skipping(skipped)
}

// rhythm is how a device has sent so far.
type rhythm struct {
	lag                 float64 // s from the stamp of its first message to its arrival
	pose                [4]float64
	hasSpeed, hasTurned bool // its velocity has shown that
}

// noteChunk takes a message of an MCAP file, before its sender does. isFirst says that it is the first of its device.
func (s *Surveyor) noteChunk(rec *Record, from *sender, isFirst bool) {
	stamp := rec.Header.Timestamp
	if count := len(s.out.Chunks); count == 0 || s.out.Chunks[count-1].Offset != rec.Offset {
		s.endChunk()
		s.out.Chunks = append(s.out.Chunks, Chunk{Offset: rec.Offset, Least: stamp, Greatest: stamp})
	}
	c := &s.out.Chunks[len(s.out.Chunks)-1]
	c.Least = min(c.Least, stamp)
	c.Greatest = max(c.Greatest, stamp)
	c.HasStart = c.HasStart || isFirst || from.robot.isStarting
	from.robot.isStarting = false
	previous := from.time
	if isFirst {
		previous = s.out.Opening
	}
	isEven := math.Abs(stamp-previous) <= regularGap && s.out.Last-stamp <= regularGap
	isSteady := from.keepsLag(rec, isFirst)
	isExplained := from.explainsMotion(rec, isFirst)
	c.IsIrregular = c.IsIrregular || !isEven || !isSteady || !isExplained || rec.Device.Annotation.Resetting
}

// endChunk notices the devices that have fallen silent.
func (s *Surveyor) endChunk() {
	if len(s.out.Chunks) == 0 {
		return
	}
	c := &s.out.Chunks[len(s.out.Chunks)-1]
	isSilent := func(d *sender) bool { return c.Greatest-d.time > regularGap }
	c.IsIrregular = c.IsIrregular || slices.ContainsFunc(s.senders, isSilent)
}

// keepsLag reports whether a message has its device's first delay. Arrival times on another clock show none.
func (r *rhythm) keepsLag(rec *Record, isFirst bool) bool {
	lag := float64(rec.Logged.UnixMicro())/1e6 - rec.Header.Timestamp
	if isFirst {
		r.lag = lag
	}
	return math.Abs(lag-r.lag) <= regularGap || min(math.Abs(lag), math.Abs(r.lag)) > otherClock
}

// explainsMotion is false if a base moves although it has never reported such a velocity, which a query must notice.
func (r *rhythm) explainsMotion(rec *Record, isFirst bool) bool {
	now, isFromBase := odometryOf(rec)
	if !isFromBase {
		return true
	}
	before := r.pose
	r.pose = now.pose
	r.hasSpeed = r.hasSpeed || now.speed > 0
	r.hasTurned = r.hasTurned || now.isTurning
	hasMoved := [3]float64(now.pose[:3]) != [3]float64(before[:3])
	return isFirst || (r.hasSpeed || !hasMoved) && (r.hasTurned || now.pose[3] == before[3])
}
