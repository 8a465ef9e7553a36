package worldfile

import "testing"

func FuzzDecodeOccupancy(f *testing.F) {
	f.Add([]byte("P2 3 2 255 0 128 255 255 255 5\n"), false)
	f.Add([]byte("P4 9 1 \xff\x00"), true)
	f.Fuzz(func(t *testing.T, data []byte, negate bool) {
		width, height, cells, err := DecodeOccupancy(data, negate)
		if err == nil && (len(cells) != width*height || len(cells) == 0) {
			t.Errorf("%d cells for %d x %d", len(cells), width, height)
		}
	})
}
