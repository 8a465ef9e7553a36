package experiment

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"slices"

	"callboard/player"
	"callboard/player/iface"
)

// digest is a 64-bit checksum of readings. It joins the two CRC-32 polynomials that
// CPUs accelerate, because a cryptographic hash would cost as much as the simulation.
type digest struct {
	ieee, castagnoli uint32
	pending          []byte
}

// digestBlock is the number of bytes summed at once. They stay in the L1 cache.
const digestBlock = 4 << 10

func (d *digest) add(robot int, r player.Reading) (err error) {
	b := binary.LittleEndian.AppendUint64(d.pending, uint64(robot)<<40|uint64(r.Device.Interf)<<24|uint64(r.Device.Index)<<8|uint64(r.Subtype))
	b = binary.LittleEndian.AppendUint64(b, math.Float64bits(r.Time))
	switch p := r.Payload.(type) {
	case *iface.RangerDataRange:
		b = appendFloats(b, p.Ranges)
	case *iface.RangerDataIntns:
		b = appendFloats(b, p.Intensities)
	case *iface.Position2DData:
		c := r.Device.Annotation.Correction // odometry alone does not say where the robot is
		b = appendFloats(b, []float64{p.Pos.Px, p.Pos.Py, p.Pos.Pa, p.Vel.Px, p.Vel.Py, p.Vel.Pa, float64(p.Stall), c.X, c.Y, c.Yaw})
	default:
		b, err = iface.Append(b, p)
	}
	if d.pending = b; len(b) >= digestBlock {
		d.flush()
	}
	return err
}

func appendFloats(b []byte, values []float64) []byte {
	start := len(b)
	b = slices.Grow(b, 8*len(values))[:start+8*len(values)]
	out := b[start:]
	for ; len(values) >= 4 && len(out) >= 32; values, out = values[4:], out[32:] {
		binary.LittleEndian.PutUint64(out[0:8], math.Float64bits(values[0]))
		binary.LittleEndian.PutUint64(out[8:16], math.Float64bits(values[1]))
		binary.LittleEndian.PutUint64(out[16:24], math.Float64bits(values[2]))
		binary.LittleEndian.PutUint64(out[24:32], math.Float64bits(values[3]))
	}
	for i, v := range values {
		binary.LittleEndian.PutUint64(out[8*i:], math.Float64bits(v))
	}
	return b
}

func (d *digest) flush() {
	d.ieee = crc32.Update(d.ieee, crc32.IEEETable, d.pending)
	d.castagnoli = crc32.Update(d.castagnoli, crc32.MakeTable(crc32.Castagnoli), d.pending)
	d.pending = d.pending[:0]
}

func (d *digest) sum() string {
	d.flush()
	return fmt.Sprintf("%08x%08x", d.ieee, d.castagnoli)
}
