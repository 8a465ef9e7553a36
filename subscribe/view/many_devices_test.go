package view

import (
	"slices"
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
)

// manyLasers returns the last arrival of a robot with n lasers. The scans face left, and leave
// some of that sector to the others. Laser 0 has the nearest return, at 1 m.
func manyLasers(n int) (*Robot, *Arrival) {
	var devices []*player.Device
	for i := range n {
		devices = append(devices, dev(player.InterfaceLaser, uint16(n-1-i)))
	}
	r := NewRobot(func(*Arrival) {})
	r.Up(devices)
	for _, d := range slices.Backward(devices) {
		distance := 1 + float32(d.Index)/1000
		scan := &iface.LaserData{MinAngle: 0.7, MaxAngle: 0.9, MaxRange: 8, Ranges: []float32{distance, distance, distance}}
		r.Arrive(player.Reading{Device: d, Subtype: iface.DataLaserScan, Time: 1, Payload: scan})
	}
	r.Flush()
	return r, r.Last(devices[0].Addr)
}

func TestCombineDoesNotVisitEveryScanner(t *testing.T) {
	visits := func(n int) (count int) {
		_, a := manyLasers(n)
		now, prev := a.Now, a.Prev
		new(Scanners).Combine(a, &now, &prev, func(_, _ string) bool {
			count++
			return true
		})
		return count
	}
	if few, many := visits(20), visits(200); many != few {
		t.Errorf("visited %d of 20 scanners, but %d of 200", few, many)
	}
}

func TestCombinedSectorsAreDerivedWhenRead(t *testing.T) {
	_, a := manyLasers(20)
	combined := func() *State {
		now, prev := a.Now, a.Prev
		new(Scanners).Combine(a, &now, &prev, nil)
		return &now
	}
	fields := KindLaser.Fields()
	left := fields[slices.IndexFunc(fields, func(f Field) bool { return f.Name == "left" })]
	if got := left.Float(combined()); got != 1 {
		t.Errorf("left is %v, want 1", got)
	}
	if got := string(AppendText(nil, combined().Laser)); !strings.Contains(got, `"left":1,`) {
		t.Errorf("got %s, want a left of 1", got)
	}
}

func TestSubstituteFindsEachOfManyDevices(t *testing.T) {
	const lasers = 3 * fewDevices
	r, a := manyLasers(lasers)
	for index := range uint16(lasers) {
		name := dev(player.InterfaceLaser, index).Addr.String()
		other := *a
		r.Substitute(&other, KindLaser, name)
		if got := r.NameOf(&other.Now, KindLaser); got != name {
			t.Errorf("substituted %s, got %s", name, got)
		}
	}
}
