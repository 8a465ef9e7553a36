package iface

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"

	"callboard/player"
)

// Version selects the message layouts of a Player release. The structs of this package
// and Append have those of 3.1; Decode reads both. The zero Version translates nothing.
type Version string

// The releases whose layouts differ.
const (
	Version30 Version = "3.0"
	Version31 Version = "3.1"
)

// ParseVersion reads a version that a user gave.
func ParseVersion(text string) (Version, error) {
	if v := Version(text); v == Version30 || v == Version31 {
		return v, nil
	}
	return "", fmt.Errorf("unknown Player version %q; expected %q or %q", text, Version30, Version31)
}

// BannerVersion returns the layouts of a server whose banner names a release, such as "3.0.2".
func BannerVersion(release string) Version {
	if strings.HasPrefix(release, "3.0.") {
		return Version30
	}
	return Version31
}

// Translate returns the body of the message h in the layout of v. It never modifies body,
// and returns body itself if that has the layout already or fits neither. The only error
// is a map tile whose cells must be rescaled and cannot be read.
func (v Version) Translate(h player.Header, body []byte) ([]byte, error) {
	if v == "" {
		return body, nil
	}
	m, known := Lookup(h.Interf, h.Type, h.Subtype)
	if !known || m.added == nil {
		return body, nil
	}
	if v == Version31 {
		return m.added.insert(body), nil
	}
	if m.added == addedToTile {
		var err error
		if body, err = withUnitCells(body); err != nil {
			return nil, err
		}
	}
	return m.added.remove(body), nil
}

// addition describes the adjacent fields that Player 3.1 added to a message.
// Sizes and offsets are in bytes, in the layout of 3.0.
type addition struct {
	fixedSize   int    // of the body without its array's elements
	elementSize int    // 0: there is no array
	countsAt    [2]int // the array's count occurs twice
	at          int    // where the fields go
	perElement  bool   // each element has the fields, and at is the place in the first
	filler      []byte // their value in a message from 3.0
}

var (
	// Cells of 3.0 range from -1 to 1 by definition.
	addedToTile      = &addition{fixedSize: 24, elementSize: 1, countsAt: [2]int{16, 20}, at: 20, filler: []byte{0, 0, 0, 1}}
	addedToWaypoints = &addition{fixedSize: 8, elementSize: 24, countsAt: [2]int{0, 4}, at: 0, filler: unreported(1)}
	addedToHypoths   = &addition{fixedSize: 20, elementSize: 56, countsAt: [2]int{12, 16}, at: 68, perElement: true, filler: unreported(3)}
	addedToGPS       = &addition{fixedSize: 68, at: 20, filler: unreported(2)}
	// The request of 3.0 means a diagonal matrix, and NaN would corrupt amcl's filter.
	addedToSetPose = &addition{fixedSize: 48, at: 48, filler: make([]byte, 24)}
)

// unreported encodes n NaNs.
func unreported(n int) []byte {
	return slices.Repeat(binary.BigEndian.AppendUint64(nil, math.Float64bits(math.NaN())), n)
}

// additionTo returns nil for a payload that has one layout.
func additionTo(payload any) *addition {
	switch payload.(type) {
	case *MapData:
		return addedToTile
	case *PlannerWaypointsReq:
		return addedToWaypoints
	case *LocalizeData:
		return addedToHypoths
	case *GPSData:
		return addedToGPS
	case *LocalizeSetPose:
		return addedToSetPose
	}
	return nil
}

// places returns how many places body has for the fields, if each takes width bytes.
// It returns 0 unless the counts and the length fit that layout exactly.
func (a *addition) places(body []byte, width int) int {
	fixedSize := a.fixedSize
	elementSize := a.elementSize
	if a.perElement {
		elementSize += width
	} else {
		fixedSize += width
	}
	if len(body) < fixedSize {
		return 0
	}
	var counts [2]uint64
	if elementSize > 0 {
		for i, at := range a.countsAt {
			if at >= a.at {
				at += width
			}
			counts[i] = uint64(binary.BigEndian.Uint32(body[at:]))
		}
	}
	paddedSize := (counts[0]*uint64(elementSize) + 3) &^ 3
	if counts[0] != counts[1] || paddedSize != uint64(len(body)-fixedSize) {
		return 0
	}
	if a.perElement {
		return int(counts[0])
	}
	return 1
}

// insert converts a body of 3.0 to 3.1, and returns any other as it is. a may be nil.
func (a *addition) insert(body []byte) []byte {
	if a == nil {
		return body
	}
	return a.replace(body, 0, a.filler)
}

// remove converts a body of 3.1 to 3.0, and returns any other as it is.
func (a *addition) remove(body []byte) []byte { return a.replace(body, len(a.filler), nil) }

// replace substitutes fields for the width bytes at each place.
func (a *addition) replace(body []byte, width int, fields []byte) []byte {
	places := a.places(body, width)
	if places == 0 {
		return body
	}
	out := make([]byte, 0, len(body)+places*(len(fields)-width))
	copied := 0
	for i := range places {
		at := a.at + i*(a.elementSize+width)
		out = append(out, body[copied:at]...)
		out = append(out, fields...)
		copied = at + width
	}
	return append(out, body[copied:]...)
}

// withUnitCells reduces each cell of a tile to its sign, because programs for 3.0 take
// only 1 for occupied.
func withUnitCells(body []byte) ([]byte, error) {
	var tile MapData
	if Decode(body, &tile) != nil || tile.DataRange == 1 || len(tile.Data) == 0 {
		return body, nil
	}
	cells, err := tile.Cells(nil)
	if err != nil {
		return nil, err
	}
	for i, cell := range cells {
		cells[i] = max(-1, min(cell, 1))
	}
	if err := tile.SetCells(cells); err != nil {
		return nil, err
	}
	tile.DataRange = 1
	return Append(nil, &tile)
}
