package view

import "testing"

func TestArcHasEachOfItsDegrees(t *testing.T) {
	for first := -180; first <= 180; first++ {
		var want Directions
		for width := range 361 {
			word, bit := degreeBit(first + width)
			want[word] |= bit
			var got Directions
			got.add(float64(first)*degree, float64(width)*degree)
			if got != want {
				t.Fatalf("%d° from %d°: got %x, want %x", width, first, got, want)
			}
		}
	}
}
