package toplayer

import (
	"encoding/binary"
	"math"
)

const multiEchoScan = "sensor_msgs/MultiEchoLaserScan"

// nearestEchoes reads the ranges and intensities of a MultiEchoLaserScan, and
// returns those of each beam's nearest valid echo, in the form of floats. A beam
// with only invalid echoes keeps its first, and one without echoes is NaN.
func (w *wire) nearestEchoes(minRange float32) (ranges, intensities []byte) {
	n := w.Count(4)
	if n > maxBeams {
		w.Fail("the scan has %d ranges, expected at most %d", n, maxBeams)
		return nil, nil
	}
	valid := func(r float32) bool { return r >= minRange || math.IsInf(float64(r), -1) } // -Inf is too close to measure
	chosen := make([]int, n)
	ranges = make([]byte, 0, 4*n)
	for beam := range chosen {
		echoes, best := w.floats(), 0
		for i := 1; i < len(echoes)/4; i++ {
			if r, nearest := element(echoes, i), element(echoes, best); valid(r) && (!valid(nearest) || r < nearest) {
				best = i
			}
		}
		chosen[beam], ranges = best, appendEcho(ranges, echoes, best)
	}
	levels := w.Count(4)
	for beam := range levels {
		if echoes := w.floats(); levels == n {
			intensities = appendEcho(intensities, echoes, chosen[beam])
		}
	}
	return ranges, intensities
}

// appendEcho appends echo i, or NaN if there is none.
func appendEcho(out, echoes []byte, i int) []byte {
	v := float32(math.NaN())
	if i < len(echoes)/4 {
		v = element(echoes, i)
	}
	return binary.LittleEndian.AppendUint32(out, math.Float32bits(v))
}
